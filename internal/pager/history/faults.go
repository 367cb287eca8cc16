package history

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/parallel"
)

// A fault is a state that a node reports about itself.
type fault struct {
	selector string
	value    int    // of the selector during the fault
	by       string // the labels of the result
}

// readFault returns the times in which any pager had a fault in the last scrape of a target that answered.
func (b *builder) readFault(f fault) []span {
	if b.err != nil {
		return nil
	}
	found, err := parallel.Map(b.pagers, func(r reader) ([]span, error) {
		r.steady = nil
		return r.faultRuns(b.ctx, f, len(b.pagers) > 1)
	})
	b.err = client.OneLine(err)
	return b.join(slices.Concat(found...))
}

// faultRuns returns the runs of a fault on one pager. It uses the slow inLastScrape only where a series with the fault has fewer
// samples than its target has scrapes. No other series can have an old value.
func (r reader) faultRuns(ctx context.Context, f fault, onlyWhileRunning bool) ([]span, error) {
	var all []span
	read := func(part reader, series string) error {
		// Right after a restart, the last scrape is one from before it.
		expr := fmt.Sprintf(`group by (%s) ((%s) == %d unless on (cluster, job, instance) (up unless last_over_time(up[75s]) == 1))`, f.by, series, f.value)
		if onlyWhileRunning {
			expr = r.whileRunning(expr)
		}
		runs, err := part.runs(ctx, expr)
		all = append(all, runs...)
		return err
	}
	faulty, err := r.timesOf(ctx, fmt.Sprintf(`%s == %d`, f.selector, f.value))
	if err != nil {
		return nil, err
	}
	for _, s := range faulty {
		incomplete, err := r.between(s.from, s.to).timesOf(ctx, fmt.Sprintf(`%s == %d unless count_over_time(%[1]s[5m])
			>= on (cluster, job, instance) group_left () sum by (cluster, job, instance) (count_over_time(up[5m]))`, f.selector, f.value))
		if err != nil {
			return nil, err
		}
		next := s.from
		for _, doubt := range incomplete {
			if err := read(r.between(next, doubt.from), f.selector); err != nil {
				return nil, err
			}
			exact := r.between(doubt.from, doubt.to)
			exact.part = blockSteps
			if err := read(exact, inLastScrape(f.selector)); err != nil {
				return nil, err
			}
			next = doubt.to
		}
		if err := read(r.between(next, s.to), f.selector); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// timesOf returns the times in which an expression has any result. They include pauses that are not worth a further query.
func (r reader) timesOf(ctx context.Context, expr string) ([]span, error) {
	runs, err := r.runs(ctx, "group("+expr+")")
	return bridged(runs, func(pause span) bool { return pause.length() < blockSteps*r.step }), err
}

// between returns a reader for the steps from one step until right before another.
func (r reader) between(from, to time.Time) reader {
	r.from, r.to = from, to.Add(-r.step)
	return r
}
