package provisionproof

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

func TestADrainEndsAlthoughCRUSHGivesUp(t *testing.T) {
	const planned, found = "continue with one copy less", "Ceph found no OSD for a copy of 2 placement groups"
	for name, dead := range map[string]bool{"alive": false, "dead": true} {
		t.Run("osd replace, "+name, func(t *testing.T) {
			w := smallCluster(t, 3, twoOSDs)
			w.Fake.MakeHostsUnequal()
			if dead {
				must(t, w.Fake.CrashOSD(0, true))
			}
			expect(t, w, replace(0, ""), operation.ExitOK, planned, found, "a copy of 2 placement groups is missing")
			expect(t, w, replace(0, "S00103"), operation.ExitOK)
		})
		t.Run("node remove, "+name, func(t *testing.T) {
			w := smallCluster(t, 4, oneOSD)
			w.Fake.MakeHostsUnequal()
			staysOff := ""
			if dead {
				powerOff(t, w, 3)
				staysOff = "pve3"
			}
			expect(t, w, removeNode("pve3", staysOff), operation.ExitOK, planned, found+" before the removal")
		})
	}
}

func TestAWorkingCopyStaysWhileItsNewPlaceMayBeDown(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	w.Fake.MakeHostsUnequal()
	must(t, w.Fake.CrashOSD(5, false))
	w.Fake.Advance(time.Minute)
	expect(t, w, replace(0, ""), operation.ExitPartial, "some data of osd.0 has no other place while osd.5 is down", "run `ceph osd in 0`")
	if old := osdOn(t, w, "S00101"); !old.Up {
		t.Errorf("the old OSD is %+v", old)
	}
}

func TestAnInterruptedDrainSaysHowToGiveUp(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	start(t.Context(), t, w, replace(0, ""), func(what string, _ bool) error {
		if strings.Contains(what, "safe-to-destroy") {
			return operation.ErrInterrupted
		}
		return nil
	}).must(t, operation.ExitInterrupted, "to give up, run `ceph osd in 0`; no CRUSH weight was changed")
}

func TestRoomIsCheckedForOSDsThatAreOutAlready(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	w.Fake.FillCeph(0.6)
	must(t, w.Fake.CrashOSD(0, true))
	output(t, w, 1, "ceph osd out 0")
	expect(t, w, replace(0, ""), operation.ExitOK, "the data cannot move first: other OSDs would be")

	w = smallCluster(t, 4, oneOSD)
	w.Fake.FillCeph(0.8)
	output(t, w, 1, "ceph osd out 2")
	refused(t, w, removeNode("pve3", ""), "the data of its OSDs cannot move: other OSDs would be")
}

func TestRoomIsCheckedForADeadOSD(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	w.Fake.FillCeph(0.6)
	must(t, w.Fake.CrashOSD(0, true))
	w.Fake.Advance(time.Minute)
	expect(t, w, replace(0, ""), operation.ExitOK, "the data cannot move first: other OSDs would be 122 % full") // osd.0 also has the pool .mgr
}

func TestADrainKeepsAllCopiesIfTheNewDiskIsThere(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	w.Fake.MakeHostsUnequal()
	o := start(t.Context(), t, w, replace(0, "S00103"), func(what string, _ bool) error {
		if strings.Contains(what, "systemctl stop") {
			if code, _, why := w.Fake.RunCommand(1, "ceph osd safe-to-destroy 0", ""); code != 0 {
				t.Errorf("a working copy is given up: %s", why)
			}
		}
		return nil
	})
	o.must(t, operation.ExitOK, "Ceph found no OSD for a copy of 2 placement groups", "another ID")
	if strings.Contains(o.said, "one copy less") || len(w.Fake.OSDs()) != 6 {
		t.Errorf("OSDs: %+v\n%s", w.Fake.OSDs(), o.said)
	}
}

func TestADrainOfAPoolWithoutASpareCopyNeedsTheNewDisk(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	byHand(t, w, "PUT /nodes/pve1/ceph/pool/vms size=2 min_size=1")
	w.Fake.MakeHostsUnequal()
	expect(t, w, replace(0, ""), operation.ExitPartial, "has 1 of the 2 complete copies", "`quorate runbook CephPGsUndersized`", "run `ceph osd in 0`")
	expect(t, w, replace(0, "S00103"), operation.ExitOK, "another ID")
}

func TestADrainNamesAFlagThatIsSetLater(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	start(t.Context(), t, w, replace(0, ""), func(what string, _ bool) error {
		if strings.Contains(what, "osd out") {
			byHand(t, w, "PUT /cluster/ceph/flags/norebalance value=1")
		}
		return nil
	}).must(t, operation.ExitPartial, "are not active and clean; Ceph has the flag norebalance")
}

// A planKeeper is a provision.JobRunner that only keeps the plan.
type planKeeper struct{ plan *engine.Plan }

func (k *planKeeper) Prepare(_ context.Context, p *engine.Plan)            { k.plan = p }
func (*planKeeper) Run(context.Context, provision.PlannedJob) (int, error) { return 0, nil }

func TestADrainIsPartOfTheConfirmedPlan(t *testing.T) {
	for name, run := range map[string]command{"osd replace": replace(2, ""), "node remove": removeNode("pve3", "pve3")} {
		t.Run(name, func(t *testing.T) {
			w := smallCluster(t, 4, oneOSD)
			if name == "node remove" {
				powerOff(t, w, 3)
			}
			output(t, w, 1, "ceph osd out 2")
			plan := func(says string) *engine.Plan {
				var k planKeeper
				expect(t, w, func(ctx context.Context, s *provision.Session) (int, error) {
					s.Runner = &k
					return run(ctx, s)
				}, operation.ExitOK, says)
				return k.plan
			}
			confirmed := plan("when Ceph has moved")
			w.Fake.FillCeph(0.8)
			if plan("other OSDs would be").Matches(confirmed) {
				t.Error("a unit would not wait for the data, although the user has confirmed that")
			}
		})
	}
}
