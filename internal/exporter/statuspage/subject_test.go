package statuspage

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/history"
)

func TestOneDayOfDataIsNotAMonthWithoutOutages(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC)
	month := history.Last30Days(now)
	past := history.Past{NoData: 89 * day, Periods: []history.Share{
		{Period: month, Record: history.Total([]history.Record{{RanSeconds: 86400}}), NoData: 29 * day},
		{Period: month, NoData: 29 * day},
	}}

	var s subjectView
	s.addPast(address{guest: "100"}, past, nil, now)
	for _, c := range []struct{ got, want string }{
		{s.Figures[0].Note, "in the last 30 days; no data for 29d 0h"},
		{s.Panels[0].Facts[1].Value.Note, "no data for 29d 0h"},
		{s.Panels[1].Note, "None is known. No data for 89d 0h."},
	} {
		if c.got != c.want {
			t.Errorf("the page has %q, want %q", c.got, c.want)
		}
	}
}

func TestANewPoolHasNoTrendAlthoughOldStoragesHaveOne(t *testing.T) {
	now := time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC)
	metrics, known := sample{nodes: 3, guests: 3}.full(now)
	for want, pools := range map[string]map[string]float64{"unknown": {"old": 1}, "no forecast": {"rbd": 1}} {
		known.latest.PoolsWithTrend = pools
		if got := viewOf(told(t, metrics), now, known).judged.poolView("rbd").Figures[2].Text; got != want {
			t.Errorf("with a trend of %v, the pool is full on %q, want %q", pools, got, want)
		}
	}
}
