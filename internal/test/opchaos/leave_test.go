package opchaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// fullCluster has a large guest on each node, two of them under HA. pve2 also has a guest that can move, and one that cannot.
func fullCluster(version string) shape {
	guests := []guestShape{
		{home: 1, large: true, ha: true, onBoot: true},
		{home: 2, large: true, ha: true, order: 1},
		{home: 3, large: true},
		{home: 2, ha: true},
		{home: 2, passthrough: true, order: 2},
	}
	for i := range guests {
		guests[i].storage = cephStorage
		guests[i].stopTime = 20 * time.Second
		guests[i].migrationTime = 5 * time.Second
	}
	bootTimes := []time.Duration{time.Minute, time.Minute, time.Minute}
	return shape{nodes: 3, version: version, policy: "conditional", ceph: true, upsNode: 1, bootTimes: bootTimes, guests: guests}
}

func TestWorkOnFullNodesConvergesAfterAKillAtAnyWrite(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		operation, version string
		killsInCI          int
	}{{opMaintenance, version8, 15}, {opRolling, version9, 6}} {
		p := plan{shape: fullCluster(tt.version), work: work{operation: tt.operation, node: 2, knowsLeave: true}}
		writes := []int{0}
		for i := range playPlan(t, p).writes {
			writes = append(writes, i+1)
		}

		for _, p.work.killedAt = range testkit.Sample(t, writes, max(tt.killsInCI, *runs)) {
			w := playPlan(t, p)
			story := w.story(len(w.diary))
			isAway := func(g *guest) bool { return g.node.id != g.home }
			hasWorked := strings.Contains(story, "vm:101 has shut down") && (tt.operation != opRolling || w.nodes[2].updates == nil)
			if len(w.violations) > 0 || len(w.guestsOff()) > 0 || slices.ContainsFunc(w.guests, isAway) || !hasWorked {
				t.Fatalf("%s, killed after write %d of %d:\n%s", tt.operation, p.work.killedAt, len(writes)-1, story)
			}
		}
	}
}

func TestASampleOfSequencesWithFullNodesHasNoViolation(t *testing.T) {
	testkit.Slow(t)
	var seeds []uint64
	for seed := uint64(1); len(seeds) < 15; seed++ {
		if slices.ContainsFunc(newPlan(seed).shape.guests, func(g guestShape) bool { return g.large }) {
			seeds = append(seeds, seed)
		}
	}
	explore(t, seeds, newPlan, func(violation) bool { return true })
}
