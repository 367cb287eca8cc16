package history

import (
	"context"
	"fmt"
	"slices"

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
func (b *builder) readFault(f fault) ([]span, error) {
	found, err := parallel.Map(b.pagers, func(r reader) ([]span, error) {
		r.steady = nil
		return r.faultRuns(b.ctx, f, len(b.pagers) > 1)
	})
	if err != nil {
		return nil, client.OneLine(err)
	}
	return b.join(slices.Concat(found...)), nil
}

// faultRuns returns the runs of a fault on one pager.
func (r reader) faultRuns(ctx context.Context, f fault, onlyWhileRunning bool) ([]span, error) {
	exprOf := func(series string) string {
		// Right after a restart, the last scrape is one from before it.
		expr := fmt.Sprintf(`group by (%s) ((%s) == %d unless on (cluster, job, instance) (up unless last_over_time(up[75s]) == 1))`, f.by, series, f.value)
		if onlyWhileRunning {
			return r.whileRunning(expr)
		}
		return expr
	}

	// Only a series with fewer samples than its target has scrapes can have an old value.
	mayBeOld := fmt.Sprintf(`%s == %d unless count_over_time(%[1]s[5m])
		>= on (cluster, job, instance) group_left () sum by (cluster, job, instance) (count_over_time(up[5m]))`, f.selector, f.value)
	faulty, err := r.timesOf(ctx, fmt.Sprintf(`%s == %d`, f.selector, f.value))
	if err != nil {
		return nil, err
	}

	var all []span
	for _, s := range faulty {
		runs, err := r.between(s.from, s.to).runsInLastScrape(ctx, f.selector, mayBeOld, exprOf)
		if err != nil {
			return nil, err
		}
		all = append(all, runs...)
	}
	return all, nil
}
