package chaos

import (
	"slices"
	"strings"
	"testing"
)

const knownViolations = "testdata/known.txt"

// checkKnown checks written or stored sequences. Unlike random ones, these fail for a violation of any class that knownViolations does not
// list, except a repeat that "at least once" allows. If they are played with all their timings, they also fail for a line that is outdated.
func checkKnown(t *testing.T, results []result, hasAllTimings bool) {
	t.Helper()
	known := readLines(t, knownViolations)

	var names, found []string
	for _, r := range results {
		names = append(names, r.plan.name)
		for _, v := range where(r.violations, func(v violation) bool { return v.effect != allowedRepeat }) {
			// The circumstance changes with the timing.
			plain := v
			plain.by = ""
			line := r.plan.name + " | " + plain.sort()

			if !slices.Contains(known, line) && !slices.Contains(found, line) {
				t.Errorf("new with timing %d: %s\n%s", r.plan.timing, line, r.stories[v.sort()])
			}
			found = append(found, line)
		}
	}

	for _, line := range known {
		name, _, _ := strings.Cut(line, " | ")
		if hasAllTimings && slices.Contains(names, name) && !slices.Contains(found, line) {
			t.Errorf("repaired, so remove it from %s: %s", knownViolations, line)
		}
	}
}

// reportViolations is checkKnown for the only sequence of a test.
func reportViolations(t *testing.T, s *sequence) {
	t.Helper()
	r := resultOf(s)
	r.plan.name = t.Name()
	checkKnown(t, []result{r}, true)
}

func TestNoFaultOfTheTestIsListedAsKnown(t *testing.T) {
	for _, line := range readLines(t, knownViolations) {
		if _, sort, _ := strings.Cut(line, " | "); sort == "" || strings.HasPrefix(sort, string(testFault)) {
			t.Errorf("%s: repair the test, or write NAME | CLASS: EFFECT: CODE", line)
		}
	}
}
