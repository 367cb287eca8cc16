package provisionproof

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

// pairWithHA has two machines without Ceph, of which the first ones are a cluster. vm:100 is under HA on pve1.
func pairWithHA(t *testing.T, v pvesim.Version, members int, more string) *World {
	t.Helper()
	file := func(count int) *spec.Cluster {
		c := smallFile(t, v, count, "", more)
		c.Spec.Ceph = spec.Ceph{}
		c.Spec.Storage = nil
		return c
	}
	w := machinesFor(t, file(2), v)
	w.Spec = file(members)
	apply(t, w)
	w.Spec = file(2)
	must(t, w.Fake.AddVM(pvesim.Guest{VMID: 100, Name: "ha", Node: 1, DiskBytes: 1 << 30}))
	must(t, w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:100"}))
	w.Fake.Advance(time.Minute)
	return w
}

const (
	joinWouldReset = "the watchdog of HA would reset pve1"
	stopHA         = "`systemctl stop pve-ha-lrm`"
	startHA        = "`systemctl start pve-ha-crm pve-ha-lrm`"
)

func TestApplyDoesNotJoinASingleNodeWithActiveHA(t *testing.T) {
	for _, v := range testkit.Sample(t, versions, 1) {
		w := pairWithHA(t, v, 1, "")
		refused(t, w, plainApply, joinWouldReset, stopHA, startHA)
		output(t, w, 1, "systemctl stop pve-ha-lrm")
		refused(t, w, plainApply, joinWouldReset) // the CRM has a watchdog too
		output(t, w, 1, "systemctl stop pve-ha-crm")
		expect(t, w, plainApply, operation.ExitOK, "join the cluster", startHA)
		if !w.Fake.Hears(1, 2) {
			t.Error("pve2 has not joined")
		}
	}
}

// Only a CRM freezes the guests. Until then, an LRM that has to stop keeps its watchdog.
func TestApplyDoesNotJoinWhileTheLRMWaitsForAStoppedCRM(t *testing.T) {
	const startCRM = "`systemctl start --job-mode=ignore-dependencies pve-ha-crm`"
	w := pairWithHA(t, pvesim.V93, 1, "")
	output(t, w, 1, "systemctl stop pve-ha-crm")
	refused(t, w, plainApply, joinWouldReset, startCRM, stopHA)
	w.Fake.Inject(pvesim.Rule{Command: "is-active pve-ha-lrm", Status: 3, Body: "deactivating\n"})
	refused(t, w, plainApply, joinWouldReset, startCRM, stopHA)
}

func TestAReinstalledNodeOfTwoDoesNotJoinWithActiveHA(t *testing.T) {
	for _, v := range testkit.Sample(t, versions, 1) {
		w := pairWithHA(t, v, 2, "  corosync: {qdevice: 10.0.10.5}\n")
		powerOff(t, w, 2)
		w.Fake.Advance(10 * time.Minute)
		must(t, w.Fake.Reinstall(2))
		w.Fake.Advance(time.Minute)
		refused(t, w, addNode(2, 2, "pve2"), joinWouldReset, stopHA, startHA)
		output(t, w, 1, "systemctl stop pve-ha-lrm pve-ha-crm")
		expect(t, w, addNode(2, 2, "pve2"), operation.ExitOK, "add the quorum device", startHA+" on pve1: HA is stopped there")
	}
}

func TestASingleNodeWithDisarmedHATakesAJoin(t *testing.T) {
	w := pairWithHA(t, pvesim.V93, 1, "")
	output(t, w, 1, "pvesh create /cluster/ha/status/disarm-ha --resource-mode freeze")
	w.Fake.Advance(time.Minute)
	expect(t, w, addNode(2, 1, ""), operation.ExitOK, "join the cluster")
}
