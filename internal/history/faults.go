package history

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
)

// A fault describes the query for a faulty state that a node reports about itself, such as a port that is down.
type fault struct {
	selector string
	value    int    // the value that the selector has during the fault
	by       string // the labels to keep in the result, separated by commas
}

// readFault returns the times in which a fault was present according to any pager. A fault counts only while its exporter answers, and
// reported it in the latest scrape.
func (b *builder) readFault(f fault) ([]span, error) {
	found, err := parallel.Map(b.pagers, func(r reader) ([]span, error) {
		r.steady = nil
		return r.faultRuns(b.ctx, f, len(b.pagers) > 1)
	})
	if err != nil {
		return nil, prom.OneLine(err)
	}
	return b.join(slices.Concat(found...)), nil
}

// faultRuns returns the runs of a fault on one pager.
func (r reader) faultRuns(ctx context.Context, f fault, onlyWhileRunning bool) ([]span, error) {
	exprOf := func(series string) string {
		// Ignore a target unless it was scraped in the last 75 s, with success. Otherwise, right after Prometheus starts, the query would
		// read the target's samples from before Prometheus stopped.
		expr := fmt.Sprintf(`group by (%s) ((%s) == %d unless on (cluster, job, instance) (up unless last_over_time(up[75s]) == 1))`, f.by, series, f.value)
		if onlyWhileRunning {
			return r.whileRunning(expr)
		}
		return expr
	}

	// mayBeOld selects the series that can have an outdated value. Those were missing from a scrape, so in the last 5 minutes they have
	// fewer samples than the metric up of their target.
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
