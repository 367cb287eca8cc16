package shutdown

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A shutdown can be undone until a node goes off, and a node can stay on. So none of its commands may remove a mount. Those for mounts
// run here in a mount namespace, with a real mount of the type of a CephFS.
func TestShutdownLeavesOwnMountsInPlace(t *testing.T) {
	testkit.Slow(t)
	dir := t.TempDir()
	const mount = `mount -i -c -t fuse.ceph-fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 nas "$0" 3<>/dev/fuse`
	inNamespace := func(script string) ([]byte, error) {
		sh := exec.CommandContext(t.Context(), "unshare", "--mount", "sh", "-c", script, t.TempDir())
		sh.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
		return sh.CombinedOutput()
	}
	if out, err := inNamespace(mount + ` && test "$(findmnt -n -t ceph,fuse.ceph-fuse,nfs,nfs4,cifs | wc -l)" = 1`); err != nil {
		t.Skipf("needs root and FUSE, and a machine without network mounts: %v %s", err, out)
	}
	for name, text := range map[string]string{"systemctl": "test $1 != is-active", "systemd-run": "echo unit started"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	l := newShutdownLab(t, pvesim.V93)
	if _, err := Run(t.Context(), l.Cluster, Shutdown{}); err != nil {
		t.Fatal(err)
	}
	script := mount + "\n"
	for _, write := range l.Writes() {
		if command, ok := strings.CutPrefix(write, "SSH "); ok && strings.Contains(command, "nfs") {
			script += command + "\n"
		}
	}
	out, err := inNamespace(script + "grep -q fuse.ceph-fuse /proc/self/mounts")
	if err != nil {
		t.Errorf("the mount is gone: %v %s", err, out)
	}
	if n := strings.Count(string(out), "unit started"); n != 3 {
		t.Errorf("%d of 3 nodes would unmount it when they go off: %s", n, out)
	}
}
