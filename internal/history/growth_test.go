package history

import (
	"math"
	"testing"
)

func TestAForecastFollowsTheLastingGrowth(t *testing.T) {
	for name, c := range map[string]struct {
		fills []fill
		days  float64 // 0 for no forecast
	}{
		"steady":             {[]fill{{0, .5}, {1, .49}, {2, .48}}, 50},
		"one day of data":    {[]fill{{0, .5}, {1, .4}}, 0},
		"one import":         {[]fill{{0, .5}, {1, .2}, {2, .2}, {7, .2}, {14, .2}}, 0},
		"a weekend":          {[]fill{{0, .5}, {1, .5}, {2, .5}, {7, .43}, {14, .36}}, 50},
		"a day without data": {[]fill{{0, .5}, {2, .48}, {3, .47}}, 50},
		"much faster lately": {[]fill{{0, .5}, {1, .4}, {2, .3}, {7, .29}, {14, .28}}, 5},
		"shrinks":            {[]fill{{0, .5}, {1, .6}, {2, .7}}, 0},
		"years away":         {[]fill{{0, .5}, {1, .4999}, {2, .4998}}, 0},
	} {
		if days := forecasts(map[string][]fill{"": c.fills})[""] / 86400; math.Abs(days-c.days) > 0.01 {
			t.Errorf("%s: full in %.2f days, want %g", name, days, c.days)
		}
	}
}
