package chaos

import (
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
)

func TestATokenWithAWrongClockCountsAFailover(t *testing.T) {
	hasCounted := func(r *tokenRun) {
		if r.now != warmUp+tokenCaseLasts {
			return
		}

		families, _ := r.exporter.Scrape(r.t.Context(), collector.Filter{}).Gather() // never fails
		if got := collector.NewMetricSet(families).Sum("pve_ha_failover_total"); got != 1 {
			r.t.Errorf("%v failovers are counted, want 1", got)
		}
	}

	dies := func(r *tokenRun) { r.cutPower(r.faultyNode(), never) }
	playTokenCases(t, []tokenCase{
		{name: "it is ahead", clockAhead: 10 * time.Minute, begin: dies, look: hasCounted, want: []string{nodeIsDown}},
		{name: "it is behind", clockAhead: -10 * time.Minute, begin: dies, look: hasCounted, want: []string{nodeIsDown}},
	})
}
