package opchaos

import (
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
