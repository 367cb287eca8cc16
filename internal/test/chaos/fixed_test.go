package chaos

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	firstFixedSeed = 900001
	fixedSeeds     = 100
	sampledSeeds   = 3
	baselineFile   = "testdata/baseline.txt"
)

// compareSeed returns the violations of a sequence that the baseline lacks, and the lines of its seed that no longer occur.
// A fault of the test is always new.
func compareSeed(r result, baseline []string) (added, gone []string) {
	var found []string
	for _, v := range r.violations {
		line := listLine(r.plan, v)
		isNew := v.class() == testFault || !slices.Contains(baseline, line)
		if isNew && !slices.Contains(added, line) {
			added = append(added, line)
		}
		found = append(found, line)
	}

	for _, line := range baseline {
		if strings.HasPrefix(line, fmt.Sprintf("seed %d: ", r.plan.seed)) && !slices.Contains(found, line) {
			gone = append(gone, line)
		}
	}
	return added, gone
}

// Each seed must have exactly its violations of the baseline. `make seeds` plays all seeds.
func TestFixedSeedsGetNoWorse(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	plans := plansFrom(firstFixedSeed, fixedSeeds)
	if !testkit.InReleaseCheck() && !*update {
		plans = testkit.Sample(t, plans, sampledSeeds)
	}

	baseline := readLines(t, baselineFile)
	results := explorer{}.playAll(t, plans)
	if *listFile != "" {
		writeList(t, *listFile, results)
	}

	for _, r := range results {
		added, gone := compareSeed(r, baseline)
		if added != nil {
			t.Errorf("new violations; `%s` explains them:\n%s", replayCommand(r.plan), strings.Join(added, "\n"))
		}
		if gone != nil && !*update {
			t.Errorf("these violations are gone; store that with `make seeds UPDATE=1`:\n%s", strings.Join(gone, "\n"))
		}
	}

	if *update && !t.Failed() {
		writeList(t, baselineFile, results)
	}
}

// These sequences had harm: messages omitted guests or told old knowledge as new, or an alert ended too early.
func TestFixedSeedsThatWereRepairedHaveNoHarm(t *testing.T) {
	testkit.ReleaseOnly(t)

	var plans []plan
	for _, seed := range []uint64{
		930033, 1040017, 1040027, 1170037, 7100031, 7100046, 7100078, 7100098, 7100127, 7312028, 9100064, 9100087, 9100094, 10100038,
	} {
		plans = append(plans, plansFrom(seed, 1)...)
	}
	results := explorer{}.playAll(t, plans)
	for _, r := range results {
		for _, v := range r.violations {
			if v.class() == harm {
				t.Error(listLine(r.plan, v))
			}
		}
	}
}
