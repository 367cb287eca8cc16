package chaos

import (
	"slices"
	"testing"
)

// The list can only shrink: a kind that its seed no longer shows must go.
func TestEachKnownViolationStillOccurs(t *testing.T) {
	if testing.Short() {
		t.Skip("it plays a sequence for each kind")
	}
	var seeds []uint64
	for _, k := range knownViolations() {
		seeds = append(seeds, k.seed)
	}
	slices.Sort(seeds)
	var plans []plan
	for _, seed := range slices.Compact(seeds) {
		plans = append(plans, newPlan(seed))
	}
	f := explore(t, plans, options{}, isNew)
	for _, k := range knownViolations() {
		if !slices.Contains(f.known[k.effect], k.seed) {
			t.Errorf("seed %d no longer shows this; if it is repaired, remove it from known.go: %s", k.seed, k.effect)
		}
	}
}

func TestTheListOfKnownViolationsDoesNotGrow(t *testing.T) {
	const most = 20 // lower it with each repair
	if kinds := len(knownViolations()); kinds > most {
		t.Errorf("known.go has %d kinds, and had %d: repair the violation instead of listing it", kinds, most)
	}
}
