package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
)

func TestFullIn(t *testing.T) {
	day := (24 * time.Hour).Seconds()
	line := func(days int, start, daily float64) (times, used []float64) {
		for d := range days {
			times, used = append(times, float64(d)*day), append(used, start+float64(d)*daily)
		}
		return times, used
	}
	for name, tt := range map[string]struct {
		days         int
		start, daily float64
		want         float64 // days; -1: not known
	}{
		"grows":         {29, 100, 10, 42},
		"full":          {29, 900, 0, 0},
		"constant":      {29, 100, 0, -1},
		"shrinks":       {29, 500, -10, -1},
		"short history": {5, 100, 100, -1},
		"no history":    {0, 0, 0, -1},
	} {
		times, used := line(tt.days, tt.start, tt.daily)
		got, ok := fullIn(times, used, 800)
		if days := got.Seconds() / day; ok != (tt.want >= 0) || ok && (days < tt.want-.1 || days > tt.want+.1) {
			t.Errorf("%s: %.1f days, known: %v, want %.0f", name, days, ok, tt.want)
		}
	}
}

func TestTheGrowthOfOtherPoolsCountsForAStorageOnCeph(t *testing.T) {
	for name, tt := range map[string]struct {
		own, others float64 // bytes a day
		newOSD      float64 // bytes, on day 14
		want        string
	}{
		"no pool grows":                 {},
		"the storage grows":             {own: 9, want: "in 55d"},
		"another pool grows":            {others: 20, want: "in 16d"},
		"it grows, and an OSD is added": {own: 9, newOSD: 200, want: "in 74d"},
	} {
		g := cluster.Growth{Storage: "vms"}
		for day := range 29 {
			size := 1000 - float64(day)*tt.others
			if day >= 14 {
				size += tt.newOSD
			}
			g.Times = append(g.Times, float64(day)*(24*time.Hour).Seconds())
			g.Used = append(g.Used, 100+float64(day)*tt.own)
			g.Sizes = append(g.Sizes, size)
		}

		got := ""
		for _, risk := range growthRisks(g) {
			got = risk.Text
		}
		if !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
