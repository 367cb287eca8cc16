package history

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"
)

// The core records no marks for steady periods. So a first pass finds the hours in which a series has begun, ended, changed or lacked
// samples. It reads each sample, but evaluates only one step an hour.
const (
	// hourOverlap is the time that two hours of the first pass share. A change at the edge of one hour is well inside the other.
	hourOverlap = 10 * time.Minute
	hourRange   = "[70m]"
	// missedScrapes is the number of samples that a series may lack in a steady hour.
	missedScrapes = 3
	// minQuietTime is the shortest steady period that is skipped, because skipping costs a further query.
	minQuietTime = 3 * time.Hour
)

// hourly returns the runs of an expression at each full hour before the end of the period.
func (r reader) hourly(ctx context.Context, expr string) ([]span, error) {
	r.step = time.Hour
	r.from = r.to.Add(-r.to.Sub(r.from).Truncate(time.Hour))
	r.steady = nil
	return r.runs(ctx, expr)
}

// readFullHour returns the number of samples from which a series counts as present for a whole hour. scraped selects series that each
// scrape has. The result is infinite if Prometheus has not run long enough to show its scrape interval.
func (r reader) readFullHour(ctx context.Context, scraped []string) (float64, error) {
	counts, err := r.hourly(ctx, "max"+forEach(scraped, "count_over_time(SERIES"+hourRange+")"))
	if err != nil {
		return 0, err
	}

	most := 0.0
	for _, c := range counts {
		most = max(most, c.value)
	}
	if !slices.ContainsFunc(r.join(counts), func(s span) bool { return s.length() > minQuietTime }) {
		return math.Inf(1), nil
	}
	return most - missedScrapes, nil
}

// readBusyTimes returns the times in which a series of the selectors may have changed. fullHour is the result of readFullHour.
func (r reader) readBusyTimes(ctx context.Context, fullHour float64, selectors ...string) (busy []period, err error) {
	changed := fmt.Sprintf("group(count_over_time(SERIES%s) < %g or changes(SERIES%[1]s) > 0)", hourRange, fullHour)
	hours, err := r.hourly(ctx, forEach(selectors, changed))
	for _, h := range hours {
		lastHour := h.to.Add(-time.Hour)
		busy = append(busy, period{from: h.from.Add(-time.Hour - hourOverlap), to: lastHour.Add(hourOverlap)})
	}
	return busy, err
}

// onlyDuring returns a reader that takes all other times as steady, except for the last minutes of the period.
func (r reader) onlyDuring(busy []period) reader {
	busy = append(slices.Clone(busy), period{from: r.to.Add(-hourOverlap), to: r.to})
	slices.SortFunc(busy, func(a, b period) int { return a.from.Compare(b.from) })

	r.steady = nil
	quietFrom := r.from
	for _, p := range busy {
		if p.from.Sub(quietFrom) >= minQuietTime {
			r.steady = append(r.steady, period{from: quietFrom, to: p.from})
		}
		quietFrom = later(quietFrom, p.to)
	}
	return r
}
