package acceptance

import (
	"fmt"
	"math"
	"os"
	"slices"
	"testing"
)

// coreRules compares the checkout's two sets of rules. It sends both as queries, because the core needs less CPU time
// than that of a scraping Prometheus varies.
func (b *bench) coreRules(size clusterSize) func(*testing.T) {
	return func(t *testing.T) {
		const path = "../../../alerts/core.yaml"
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		core := parseRuleFiles(t, map[string][]byte{path: text})

		p := newAgedPager(t, b.releases.now, size)
		end := p.writeMonth(t, p.state, slices.Concat(p.rules, core))
		p.clearConfig(t)
		prometheus := p.start(t, "quorate-prometheus", true, noCompaction)
		awaitResult(t, p.prometheus(), "count(up)")
		p.checkData(t, end)
		stopIfFailed(t)

		const rounds = 10 // so that the core causes garbage collections of its own
		coreCosts := p.queryRules(t, prometheus, slices.Repeat(core, rounds), end)
		ofCore := sumOfCores(coreCosts) / rounds
		ofFull := sumOfCores(p.queryRules(t, prometheus, p.rules, end))

		unmeasured := math.NaN()
		what := fmt.Sprintf("core rules, %d guests: share of the full set", size.guests)
		costRow{what, "%.1f %%", unmeasured, 100 * ofCore / ofFull}.printAtMost(5)
		costRow{fmt.Sprintf("  %d core rules as queries", len(core)), "%.4f cores", unmeasured, ofCore}.print()
		costRow{fmt.Sprintf("  %d rules of a pager as queries", len(p.rules)), "%.4f cores", unmeasured, ofFull}.print()
		if b.profile {
			printProfile(t, coreCosts[:len(core)])
		}
	}
}

func sumOfCores(costs []ruleCost) (cores float64) {
	for _, c := range costs {
		cores += c.mean()
	}
	return cores
}
