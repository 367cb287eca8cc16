package statuspage

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
)

// A tick is a label of an axis.
type tick struct {
	Text    string
	Percent float64 // the distance from the start of the axis
}

// A timeAxis is the horizontal axis of some charts.
type timeAxis struct{ history.Charts }

// percentAt returns the position of a time.
func (a timeAxis) percentAt(t time.Time) float64 {
	share := t.Sub(a.From).Seconds() / max(a.To.Sub(a.From).Seconds(), 1)
	return math.Round(1e4*min(max(share, 0), 1)) / 100
}

// maxTicks is the number of labels that fit on a phone. The days of a week are narrower, and all get one.
const maxTicks = 5

// ticks returns labels at round times of the local zone.
func (a timeAxis) ticks() (all []tick) {
	const day = 24 * time.Hour
	length, from := a.To.Sub(a.From), a.From.Local()
	at := func(days int, clock time.Duration) time.Time {
		return time.Date(from.Year(), from.Month(), from.Day()+days, 0, int(clock.Minutes()), 0, 0, time.Local)
	}

	var next func(n int) time.Time
	layout := "15:04"
	switch {
	case length > 8*day:
		days := int(length/day)/maxTicks + 1
		layout = "2 Jan"
		next = func(n int) time.Time { return at(1+n*days, 0) }
	case length > maxTicks*12*time.Hour:
		layout = "Mon 2"
		next = func(n int) time.Time { return at(n, 0) }
	default:
		interval := clockInterval(length)
		next = func(n int) time.Time { return at(0, time.Duration(n)*interval) }
	}

	for n := 0; !next(n).After(a.To); n++ {
		t := next(n)
		text := t.Format(layout)
		if text == "00:00" {
			text = t.Format("Mon 2")
		}
		if !t.Before(a.From) {
			all = append(all, tick{Text: text, Percent: a.percentAt(t)})
		}
	}
	return all
}

// clockInterval returns the distance of the labels on an axis of a few days or less.
func clockInterval(length time.Duration) time.Duration {
	const m, h = time.Minute, time.Hour
	for _, interval := range []time.Duration{m, 2 * m, 5 * m, 10 * m, 15 * m, 30 * m, h, 2 * h, 3 * h, 6 * h} {
		if length <= maxTicks*interval {
			return interval
		}
	}
	return 12 * h
}

// roundTop returns a round top of the vertical axis, whose half is round too. It has a minimum, so that noise stays flat.
func roundTop(unit history.Unit, highest float64) float64 {
	scale, factors, base := 1.0, []float64{1, 2, 4, 6, 8}, 10.0
	switch unit {
	case history.Ratio:
		scale = 0.1
	case history.Bytes, history.BytesPerSecond:
		scale, factors, base = 4096, []float64{1, 1.5}, 2
	}

	for ; ; scale *= base {
		for _, f := range factors {
			if highest <= f*scale {
				return f * scale
			}
		}
	}
}

func valueText(unit history.Unit, v float64) string {
	switch {
	case unit == history.Ratio && v < 0.0995:
		return fmt.Sprintf("%.1f %%", 100*v)
	case unit == history.Ratio:
		return fmt.Sprintf("%.0f %%", 100*v)
	case unit == history.Bytes:
		return human.Size(v)
	case unit == history.BytesPerSecond:
		return human.Size(v) + "/s"
	}
	return strconv.FormatFloat(math.Round(100*v)/100, 'f', -1, 64)
}

// axisText is valueText without a zero after the point.
func axisText(unit history.Unit, v float64) string {
	return strings.Replace(valueText(unit, v), ".0 ", " ", 1)
}
