package provisionproof

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
)

// inMaintenance is `quorate maintenance enable NODE` or `disable`, without --accept.
func inMaintenance(node string, change func(context.Context, *operation.Cluster, maintenance.Request) (*maintenance.Report, error)) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		c := operation.NewCluster(s.Spec.Metadata.Name, s.Spec.NodeNames(), s.Nodes, s.Clock)
		c.OnEvent = func(ui.Event) {}
		if _, err := change(ctx, c, maintenance.Request{Node: node}); err != nil {
			return operation.ExitError, err
		}
		return operation.ExitOK, nil
	}
}

// swapDisk switches node i off for half an hour, and puts a larger disk into the bay of its OSD.
func swapDisk(t *testing.T, w *World, i int) (serial string) {
	t.Helper()
	serial = fmt.Sprint("LARGE", i)
	powerOff(t, w, i)
	must(t, w.Fake.PullDisk(i, fmt.Sprintf("S00%d01", i)))
	w.Fake.AddDisk(i, pvesim.Disk{Dev: "/dev/sdb", Serial: serial, Bytes: 4000e9})
	w.Fake.Advance(30 * time.Minute)
	must(t, w.Fake.SetNodeDown(i, false))
	w.Fake.Advance(5 * time.Minute)
	return serial
}

func TestEachNodeGetsALargerDiskInTheSameBayByTheGuide(t *testing.T) {
	w := smallCluster(t, 3, "{dev: /dev/sdb}")
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 100, Node: 1, Storage: "vms", DiskBytes: gib}))
	must(t, w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:100"}))
	w.Fake.Advance(time.Minute)
	w.Fake.WatchOutages()

	for i := 1; i <= 3; i++ {
		node, id := fmt.Sprint("pve", i), i-1
		expect(t, w, inMaintenance(node, maintenance.Enable), operation.ExitOK)
		expect(t, w, replace(id, ""), operation.ExitOK)
		serial := swapDisk(t, w, i)
		expect(t, w, replace(id, serial), operation.ExitOK)
		expect(t, w, inMaintenance(node, maintenance.Disable), operation.ExitOK)
		w.Fake.Advance(time.Minute)

		want := pvesim.OSD{ID: id, Node: node, Class: "ssd", Serial: serial, Up: true, In: true}
		if got := osdOn(t, w, serial); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
	}

	expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")
	for outage := range w.Fake.Outages() {
		if outage.Kind != pvesim.NodeReset && outage.Kind != pvesim.GuestMoves { // the test switches the nodes off
			t.Error(outage)
		}
	}
}

func TestMaintenanceDoesNotSayToWaitForADestroyedOSD(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	expect(t, w, replace(0, ""), operation.ExitOK)
	w.Fake.Advance(time.Minute)
	expect(t, w, inMaintenance("pve1", maintenance.Enable), operation.ExitError, "start or replace osd.0").mustNotSay(t, "wait until")
}

func TestApplyCreatesNoOSDBetweenTheTwoRunsOfAReplacement(t *testing.T) {
	w := smallCluster(t, 3, "{dev: /dev/sdb}")
	expect(t, w, replace(0, ""), operation.ExitOK)
	const advice = "finish it with `quorate osd replace 0 --disk SERIAL`"
	refused(t, w, applyChecked, advice) // the erased disk is still there
	serial := swapDisk(t, w, 1)
	refused(t, w, applyChecked, advice)

	expect(t, w, replace(0, serial), operation.ExitOK)
	expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")
}

func TestARepairDoesNotWaitForARecoveryThatNooutPrevents(t *testing.T) {
	// offInMaintenance returns a cluster whose pve3 has been off for longer than Ceph needs to mark an OSD out.
	offInMaintenance := func(t *testing.T, count int) *World {
		w := smallCluster(t, count, oneOSD)
		output(t, w, 1, "ceph osd set-group noout pve3")
		powerOff(t, w, 3)
		w.Fake.Advance(20 * time.Minute)
		return w
	}

	t.Run("the node itself is removed", func(t *testing.T) {
		w := offInMaintenance(t, 4)
		expect(t, w, removeNode("pve3", "pve3"), operation.ExitOK, "mark osd.2 out")
		w.Fake.Advance(time.Minute)
		if health := output(t, w, 1, "pvesh get /nodes/pve1/ceph/status"); !strings.Contains(health, "HEALTH_OK") {
			t.Error(health)
		}
	})
	t.Run("no other node can take the copies", func(t *testing.T) {
		said := "Ceph makes no new copies of the data of osd.2, because noout is set"
		expect(t, offInMaintenance(t, 3), replace(0, ""), operation.ExitError, said).mustNotSay(t, "wait for the recovery")
	})
	t.Run("other nodes can take the copies", func(t *testing.T) {
		w := offInMaintenance(t, 5)
		began := w.Fake.Now()
		expect(t, w, replace(0, ""), operation.ExitOK, "osd.2 is still down")
		if took := w.Fake.Now().Sub(began); took > 3*time.Minute {
			t.Errorf("the command took %s", took)
		}
	})
}
