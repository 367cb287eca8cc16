package provisionproof

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// enableAndLeave is `quorate maintenance enable NODE --leave ...`.
func enableAndLeave(node string, vmids ...int) command {
	return inMaintenance(node, func(ctx context.Context, c *operation.Cluster, m maintenance.Request) (*maintenance.Report, error) {
		m.Leave = vmids
		return maintenance.Enable(ctx, c, m)
	})
}

// disableAsAdvised runs the `quorate maintenance disable` of a reason.
func disableAsAdvised(t *testing.T, w *World, force bool) func(advice.Reason) {
	return func(r advice.Reason) {
		disable := func(ctx context.Context, c *operation.Cluster, m maintenance.Request) (*maintenance.Report, error) {
			m.Force = force && r.Names("--force")
			return maintenance.Disable(ctx, c, m)
		}
		expect(t, w, inMaintenance(r.Value("quorate maintenance disable"), disable), operation.ExitOK)
	}
}

func wantStartedByHA(t *testing.T, w *World, sid string) {
	t.Helper()
	w.Fake.Advance(2 * time.Minute)
	if state, _ := w.Fake.ServiceState(sid); state != "started" {
		t.Errorf("the HA state of %s is %q", sid, state)
	}
}

func TestNodeRemoveLeavesNothingOfAMaintenance(t *testing.T) {
	inMaintenanceWith := func(t *testing.T, leave ...int) *World {
		w := busyCluster(t, pvesim.V93, 4, 4, "")
		expect(t, w, enableAndLeave("pve3", leave...), operation.ExitOK)
		return w
	}
	remove := removeNode("pve3", "pve3")

	t.Run("an empty node", func(t *testing.T) {
		w := inMaintenanceWith(t)
		expect(t, w, remove, operation.ExitOK)
		endsAs(t, w, withoutPVE3)
	})
	t.Run("a stopped guest", func(t *testing.T) {
		w := inMaintenanceWith(t, 101)
		advice.Follow(t, "would stay off or without HA", attempt(t, w, &remove), disableAsAdvised(t, w, false))
		endsAs(t, w, withoutPVE3)
	})
	t.Run("an HA guest on a dead node", func(t *testing.T) {
		w := inMaintenanceWith(t, 100, 101)
		powerOff(t, w, 3)
		advice.Follow(t, "would stay off or without HA", attempt(t, w, &remove), disableAsAdvised(t, w, true))
		wantStartedByHA(t, w, "vm:100")
		endsAs(t, w, withoutPVE3)
	})
	t.Run("an HA guest on a node that was deleted by hand", func(t *testing.T) {
		w := inMaintenanceWith(t, 100)
		powerOff(t, w, 3)
		output(t, w, 1, "pvesh delete /cluster/config/nodes/pve3")
		for _, file := range []string{"qemu-server/100.conf", "qemu-server/103.conf"} {
			output(t, w, 1, "mv -f /etc/pve/nodes/pve3/"+file+" /etc/pve/nodes/pve1/"+file)
		}
		w.Fake.Advance(time.Minute)
		expect(t, w, remove, operation.ExitOK, "set the HA state of vm:100 (ha) to started")
	})
}

func TestNodeAddNamesTheMaintenanceOfAReinstalledNode(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 3, 3, "")
	expect(t, w, enableAndLeave("pve3", 100), operation.ExitOK)
	powerOff(t, w, 3)
	must(t, w.Fake.Reinstall(3))
	w.Fake.Advance(5 * time.Minute)

	expect(t, w, addNode(3, 3, "pve3"), operation.ExitOK, "run `quorate maintenance disable pve3`")
	expect(t, w, inMaintenance("pve3", maintenance.Disable), operation.ExitOK)
	wantStartedByHA(t, w, "vm:100")
	endsAs(t, w, "records [], qdevice false, monitors pve1 pve2 pve3, pagers pve1 pve2 pve3, OSDs pve1:true pve2:true pve3:true, running 100 101 102, HEALTH_OK")
}

func TestApplyDoesNotReturnALeftGuestToHA(t *testing.T) {
	const guest = "  guests: [{vmid: 200, name: mail, node: pve3, ha: {maxRestart: 1"
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, guest+"}}, {vmid: 201, name: web, node: pve1, ha: {state: started}}]\n"), pvesim.V93)
	apply(t, w)
	expect(t, w, enableAndLeave("pve3", 200), operation.ExitOK)
	expect(t, w, plainApply, operation.ExitOK, "Nothing to change")

	w.Spec = smallFile(t, pvesim.V93, 3, oneOSD, guest+", state: started}}]\n")
	var run command = applyYes("")
	advice.Follow(t, "so HA would move", attempt(t, w, &run), disableAsAdvised(t, w, false))
	wantStartedByHA(t, w, "vm:200")
	if node, _ := w.Fake.GuestNode(200); node != "pve3" {
		t.Errorf("the guest is on %s", node)
	}
}

func TestOnlyTheNooutOfAMaintenancePassesTheChecksOfApply(t *testing.T) {
	for guests, endByHand := range map[string]string{
		"": "rm -f /etc/pve/priv/quorate-without-ha.json",
		"  guests: [{vmid: 200, name: mail, node: pve1, ha: {state: started}}]\n": "ha-manager crm-command node-maintenance disable pve3",
	} {
		w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, guests), pvesim.V93)
		apply(t, w)
		expect(t, w, inMaintenance("pve3", maintenance.Enable), operation.ExitOK)
		expect(t, w, plainApply, operation.ExitOK, "HEALTH_WARN OSD_FLAGS")

		output(t, w, 1, endByHand)
		w.Fake.Advance(2 * time.Minute)
		if o := start(t.Context(), t, w, plainApply, nil); !strings.Contains(o.said, "FAIL ceph-health") {
			t.Errorf("the flag passes after %s:\n%s", endByHand, o.said)
		}
	}
}
