package rolling

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func newLabWithPausedVM(t *testing.T) *lab {
	t.Helper()
	l := newRollingLab(t, pvesim.V93)
	if err := l.Fake.AddVM(pvesim.Guest{VMID: 150, Node: 2, Name: "desk", DiskBytes: 8 << 30, Storage: "vm-storage"}); err != nil {
		t.Fatal(err)
	}
	l.Fake.Halt(150, "paused")
	l.Fake.Advance(time.Minute)

	return l
}

func TestAnUpdateKeepsTheMemoryOfAPausedVM(t *testing.T) {
	testkit.Slow(t)
	l := newLabWithPausedVM(t)
	if _, err := Run(t.Context(), l.Cluster, Update{Reboot: RebootAlways, Nodes: []string{"pve2"}}); err != nil {
		t.Fatal(err)
	}

	if g, _ := l.State().Guest(150); g.Status != "paused" {
		t.Errorf("the VM is %s on %s", g.Status, g.Node)
	}
}

func TestThePlanNamesAPausedVMThatStaysOnItsNode(t *testing.T) {
	l := newLabWithPausedVM(t)
	plan, err := Plan(t.Context(), l.Cluster, Update{Reboot: RebootAlways, Leave: []int{150}})
	if err != nil {
		t.Fatal(err)
	}

	operatelab.WantWords(t, plan.Text(), "vm:150 (desk) is paused; it is resumed for its shutdown")
}
