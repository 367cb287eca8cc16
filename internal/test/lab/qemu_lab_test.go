package lab

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const testVM = 120

func TestLabVMDisksAreInCeph(t *testing.T) {
	testkit.Need(t, VMRequirements())
	if !qemuHasRBD() {
		testkit.Need(t, errors.New("QEMU knows no RBD (apt install qemu-block-extra)"))
	}
	t.Parallel()
	l := startLab(t, Options{Nodes: 2, Ceph: true})
	if err := l.StartVM(t.Context(), 1, VMOptions{ID: testVM}); err != nil {
		t.Fatal(err)
	}
	out, err := l.cephTool(t.Context(), "rbd", "status", "rbd/vm-120-disk-0")
	if err != nil || !strings.Contains(out, l.Addr(1, Storage).String()) {
		t.Errorf("nobody on pve1 watches the image: %s %v", out, err)
	}
	for _, to := range []int{2, 1} {
		r, err := l.Migrate(t.Context(), testVM, to, MigrateOptions{})
		if err != nil || !r.OK() {
			t.Fatalf("%s: %v\n%s", r, err, strings.Join(r.Log, "\n"))
		}
		t.Log(r)
	}
}
