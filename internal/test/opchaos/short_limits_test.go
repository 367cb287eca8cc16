package opchaos

import (
	"slices"
	"testing"
	"time"
)

// routerPlan is a shutdown of three HA guests, and of one without HA that has to stop last. pve1 is the HA master.
func routerPlan(policy string, within time.Duration, events ...event) plan {
	const s = time.Second
	return plan{
		seed: 1,
		shape: shape{
			nodes: 3, version: version9, policy: policy, ceph: true, upsNode: 1, bootTimes: []time.Duration{40 * s, 40 * s, 40 * s},
			guests: []guestShape{
				{home: 1, storage: cephStorage, order: 1, stopTime: 3 * s},
				{home: 2, storage: cephStorage, order: 2, ha: true, stopTime: 10 * s},
				{home: 3, storage: cephStorage, order: 2, ha: true, container: true, stopTime: 10 * s},
				{home: 1, storage: cephStorage, order: 2, ha: true, stopTime: 10 * s},
			},
		},
		work:   work{operation: opShutdown, within: within, pause: time.Minute},
		events: events,
	}
}

func TestNoGuestOvertakesAnHAGuestThatWaitsForTheDisarm(t *testing.T) {
	for _, version := range []string{version8, version9} {
		for _, within := range []time.Duration{time.Minute, 90 * time.Second, 2 * time.Minute} {
			p := routerPlan("conditional", within)
			p.shape.version = version

			if w := playPlan(t, p); len(w.violations) > 0 || w.exempted["the time is over"] > 0 {
				t.Errorf("within %s:\n%s", within, w.story(len(w.diary)))
			}
		}
	}
}

// The next master comes 2 minutes after the crash, when the time of the guests is over.
func TestNoNodeHangsIfHACanBeDisarmedWithinTheLimit(t *testing.T) {
	for _, policy := range []string{"freeze", "migrate"} {
		w := playPlan(t, routerPlan(policy, 3*time.Minute, event{action: "node-crashes", at: time.Second, lasts: 70 * time.Second}))

		undone := w.person.undone // because a node has not gone off
		if undone || slices.ContainsFunc(w.violations, func(v violation) bool { return !v.isKnown() }) {
			t.Errorf("%s:\n%s", policy, w.story(len(w.diary)))
		}
	}
}

// The limit ends before the next master comes, so pve2 and pve3 hang in their power-off. They would go off when HA is armed.
func TestTheStartDoesNotArmHAWhileTheQuorumNeedsANodeThatGoesOff(t *testing.T) {
	w := playPlan(t, routerPlan("migrate", 140*time.Second, event{action: "node-crashes", at: time.Second, lasts: 3 * time.Minute}))

	_, reset := w.violation("killed: watchdog")
	if !w.person.undone || reset || w.exempted["a crash has ended the quorum"] > 0 || !w.guest(firstVMID).running {
		t.Error(w.story(len(w.diary)))
	}
}
