package drill

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/wait"
)

// If pvestatd reports a VM while it is created, the list of resources calls it "VM 102" until the next round, 10 s later.
func TestTestVMIsRemovedIfItsDiskCannotBeReadAfterItsCreation(t *testing.T) {
	testkit.Slow(t)
	for delay := time.Duration(0); delay < 10*time.Second; delay += time.Second {
		w, _ := newDrillLab(t, pvesim.V93, 3*time.Minute)
		w.Fake.Advance(delay)
		w.Fake.Inject(pvesim.Rule{Command: "rbd diff", Status: 5, Reason: "Input/output error"})

		_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{VM: true}))
		if err == nil {
			t.Fatal("the drill has passed")
		}

		wantTexts(t, err.Error(), "no node was taken down, and the test VM was removed", "cannot read image")
		if node, _ := w.Fake.GuestNode(102); node != "" {
			t.Errorf("after a delay of %s, the test VM is still on %s", delay, node)
		}
	}
}

// The list of resources has no name for a guest that pvestatd has not reported yet.
func TestAGuestThatTakesTheIDOfTheTestVMIsKept(t *testing.T) {
	for delay := time.Duration(0); delay < 10*time.Second; delay += 3 * time.Second {
		w, _ := newDrillLab(t, pvesim.V93, 3*time.Minute)
		w.Fake.Advance(delay)
		w.OnEvent("create the test VM", func() {
			params := pve.Params{"vmid": 102, "name": "theirs"}
			if err := w.Cluster.Nodes.API("pve1").Do(t.Context(), "POST", "/nodes/pve1/qemu", params, nil); err != nil {
				t.Error(err)
			}
			w.Fake.Advance(3 * time.Second) // the task ends
		})

		_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{VM: true}))
		if node, _ := w.Fake.GuestNode(102); err == nil || node != "pve1" {
			t.Errorf("after a delay of %s, the other VM is on %q, and the drill has returned: %v", delay, node, err)
		}
	}
}

func TestTestVMUsesTheNamespaceOfItsStorage(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, 4*time.Minute)
	storage := pve.Params{"storage": "a-shared", "type": "rbd", "pool": "vm-storage", "namespace": "clusterA", "content": "images"}
	if err := w.Cluster.Nodes.API("pve1").Do(t.Context(), "POST", "/storage", storage, nil); err != nil {
		t.Fatal(err)
	}
	r := w.runDrill(t, NodeDown{VM: true})
	if !r.OK() || r.Image != "vm-storage/clusterA/vm-102-disk-0" || r.Same == nil || !*r.Same {
		t.Errorf("image %s\n%s", r.Image, r.Text())
	}
}

// An imageWriterClock writes to the disk of the test VM as soon as it exists.
type imageWriterClock struct {
	wait.Clock
	fake    *pvesim.Cluster
	written bool
}

func (c *imageWriterClock) Sleep(ctx context.Context, d time.Duration) error {
	err := c.Clock.Sleep(ctx, d)
	if !c.written {
		exit, _, _ := c.fake.RunCommand(1, "rbd import-diff --no-progress - vm-storage/vm-102-disk-0", "rbd diff v1\nwdatae")
		c.written = exit == 0
	}
	return err
}

func TestDrillDoesNotWriteToAnImageWithData(t *testing.T) {
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	w.Cluster.Clock = &imageWriterClock{Clock: w.Cluster.Clock, fake: w.Fake}
	_, err := RunNodeDown(t.Context(), w.Cluster, drillPve3(NodeDown{VM: true}))
	if err == nil || !strings.Contains(err.Error(), "image vm-storage/vm-102-disk-0 already has data") {
		t.Errorf("got %v", err)
	}
	if writes := strings.Join(w.Writes(), "\n"); strings.Contains(writes, "import-diff") || strings.Contains(writes, "sysrq") {
		t.Errorf("the drill has sent\n%s", writes)
	}
}

func TestTheDrillDoesNotWaitForAShutdownOfItsTestVM(t *testing.T) {
	testkit.Slow(t)
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	w.Fake.IgnoreShutdown(102)
	var began time.Time
	w.OnEvent("remove the test VM", func() { began = w.Fake.Now() })

	r := w.runDrill(t, NodeDown{VM: true})
	if node, _ := w.Fake.GuestNode(102); node != "" || !r.OK() {
		t.Errorf("the test VM is on %q:\n%s", node, r.Text())
	}
	if took := w.Fake.Now().Sub(began); took >= time.Minute {
		t.Errorf("the removal took %s", took)
	}
}
