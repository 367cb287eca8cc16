package opchaos

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func TestEachKnownViolationStillHappens(t *testing.T) {
	testkit.Slow(t)
	for _, k := range knownViolations() {
		t.Run(k.sort, func(t *testing.T) {
			if _, found := playPlan(t, newPlanWithRoom(k.seed)).violation(k.sort); !found {
				t.Errorf("seed %d no longer has this violation: remove it from knownViolations, and add the seed to the fixed sample", k.seed)
			}
		})
	}
}

func TestARateHasALimitForEachSizeOfARun(t *testing.T) {
	for sequences, want := range map[int]int{1: 1, 100: 3, 1000: 14, 2000: 23} {
		if got := waitRate.limit(sequences); got != want {
			t.Errorf("%d sequences: the limit is %d, want %d", sequences, got, want)
		}
	}
}

// These faults of the product are not repaired. They are not in knownViolations, because other causes give violations of the same
// sorts, and those have to fail a run.
func TestEachKnownSequenceHasItsViolationsAndNoOther(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		fault string
		plan  plan
		sorts []string
	}{
		{
			fault: "a shutdown begins on the node of the UPS as an update reboots it, and the other nodes take over late",
			plan:  newPlanWithRoom(7200177),
			sorts: []string{"idle: a node is going off", "idle: no cause", "order: after idle time", "killed: after idle time"},
		},
		{
			fault: "only the start names a guest that cannot start, and the result of the next operation replaces that",
			plan:  newPlan(5148),
			sorts: []string{"not named: after a shutdown"},
		},
	} {
		var sorts []string
		for _, v := range playPlan(t, tt.plan).violations {
			sorts = append(sorts, v.sort())
		}
		if !slices.Equal(sorts, tt.sorts) {
			t.Errorf("seed %d (%s) has %q, want %q; remove it here if it is repaired", tt.plan.seed, tt.fault, sorts, tt.sorts)
		}
	}
}
