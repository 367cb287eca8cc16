package verdict

import (
	"testing"
	"time"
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
