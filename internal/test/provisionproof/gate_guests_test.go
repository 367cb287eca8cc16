package provisionproof

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// failing returns a hook for start that fails each call with a text in it.
func failing(text string) func(string, bool) error {
	return func(what string, _ bool) error {
		if strings.Contains(what, text) {
			return errors.New("the answer is damaged")
		}
		return nil
	}
}

func TestAGuestWithoutAStatusCountsAsRunning(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	output(t, w, 1, "systemctl stop pvestatd")
	w.Fake.Advance(10 * time.Minute)

	w.Spec = busyFile(t, "state: started", "state: stopped")
	expect(t, w, showPlan, operation.ExitOK, "vm:100 stops")
	w.Spec = busyFile(t, "pve1: 2, pve2: 1", "pve1: 1, pve2: 2", "net: [{bridge: vmbr0}]", "net: [{bridge: vmbr0, vlan: 30}]")
	expect(t, w, showPlan, operation.ExitOK, "vm:100 moves from pve1 to pve2", "vm:100 can lose its connections")

	must(t, w.Fake.SetHAState("vm:100", "stopped"))
	w.Fake.Advance(2 * time.Minute)
	w.Spec = busyFile(t)
	expect(t, w, showPlan, operation.ExitOK, "vm:100 is off, and starts")
}

func TestHADoesNotMoveARunningVMToACPUThatLacksItsInstructions(t *testing.T) {
	testkit.Slow(t)
	hostCPU := []string{"memory: 2048", "memory: 2048, cpu: {type: host}"}
	w, err := NewWorld(busyFile(t, hostCPU...), pvesim.V93, func(o *pvesim.Options) {
		o.Real = 0
		for i := range o.Machines {
			o.Machines[i].CPUFlags = "sse4_2 avx avx2"
		}
		o.Machines[1].CPUModel = "Older CPU"
		o.Machines[1].CPUFlags = "sse4_2 avx"
	})
	must(t, err)
	t.Cleanup(w.Fake.Close)
	apply(t, w)
	w.Fake.Advance(time.Minute)

	w.Spec = busyFile(t, append(hostCPU, "pve1: 2, pve2: 1, pve3: 1", "pve1: 1, pve2: 1, pve3: 2")...)
	expect(t, w, showPlan, operation.ExitOK, "vm:100 (db) moves from pve1 to pve3")

	w.Spec = busyFile(t, append(hostCPU, "pve1: 2, pve2: 1", "pve1: 1, pve2: 2")...)
	refusedFor(t, w, "", "OtherCPU", "vm:100 (db) has the CPU type host, and can crash on pve2, whose CPU has no avx2")
	var run command = applyYes("")
	advice.Follow(t, "has the CPU type host, and can crash on", attempt(t, w, &run), func(r advice.Reason) { run = applyYes("--accept " + r.Accept()[0]) })
}

func TestThePlanNamesAGuestThatMovesToANodeThatJoins(t *testing.T) {
	testkit.Slow(t)
	grown := busyFile(t, "pve3: 1}", "pve3: 1, pve4: 3}", "  ceph: {", "    - {name: pve4, management: 10.0.10.14, "+
		"nics: {mgmt: {address: 10.0.10.14, port: eno1}, storage: {address: 10.0.20.14, port: eno2}}, osds: [{byId: ata-FAKE_SSD_S00401}]}\n  ceph: {")
	w := machinesFor(t, grown, pvesim.V93)
	w.Spec = busyFile(t)
	apply(t, w)
	w.Fake.Advance(time.Minute)

	w.Spec = grown
	expect(t, w, applyYes(""), operation.ExitOK, "vm:100 (db) moves from pve1 to pve4, and keeps running")
}

func TestRacksThatOnlyChangeInTheWrongOrderGetAdviceThatWorks(t *testing.T) {
	w := busyWorld(t, pvesim.V93, inRacks()...)
	w.Fake.WatchOutages()
	racks := func(of1, of2 string) {
		edits := inRacks()
		edits[1] = "name: pve1, rack: " + of1 + ","
		edits[3] = "name: pve2, rack: " + of2 + ","
		w.Spec = busyFile(t, edits...)
	}

	racks("b", "a")
	refusedFor(t, w, "", "NoPlaceForCopies", "pve1: cannot change the rack from a to b", "move single nodes with --nodes, if necessary first into a rack with a new name")
	racks("spare", "a")
	expect(t, w, applyYes("--nodes pve1"), operation.ExitOK)
	w.Fake.Advance(10 * time.Minute)
	racks("b", "a")
	for _, node := range []string{"pve2", "pve1"} {
		expect(t, w, applyYes("--nodes "+node), operation.ExitOK)
		w.Fake.Advance(10 * time.Minute)
	}
	wantNoOutage(t, w)
}
