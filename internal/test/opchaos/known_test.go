package opchaos

import "testing"

func TestEachKnownViolationStillHappens(t *testing.T) {
	for _, k := range knownViolations() {
		t.Run(k.sort, func(t *testing.T) {
			if _, found := playPlan(t, newPlan(k.seed)).violation(k.sort); !found {
				t.Errorf("seed %d no longer has this violation: remove it from knownViolations, and add the seed to the fixed sample", k.seed)
			}
		})
	}
}
