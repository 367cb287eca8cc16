package history

import (
	"context"
	"fmt"
	"time"
)

// inLastScrape returns a query for those series of a selector that were part of the latest scrape of their target. It drops a series whose
// sample is older than that of the metric up. A plain selector would not do, because it repeats a series for 5 minutes if the series ended
// while Prometheus restarted.
//
// Use it only in queries of at most blockSteps steps. It calls timestamp(), for which Prometheus 2.42 reads each series from its start
// again at each step.
func inLastScrape(selector string) string {
	return fmt.Sprintf(`%s unless (timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up)))`, selector)
}

// runsInLastScrape gives the same result as a query of exprOf(inLastScrape(selector)), but is faster. It first runs the query mayBeOld,
// which finds the times at which a series can be outdated. It uses the slow inLastScrape only for these times, and reads all other steps
// with exprOf(selector).
func (r reader) runsInLastScrape(ctx context.Context, selector, mayBeOld string, exprOf func(series string) string) ([]span, error) {
	doubts, err := r.timesOf(ctx, mayBeOld)
	if err != nil {
		return nil, err
	}

	var all []span
	read := func(part reader, series string) error {
		runs, err := part.runs(ctx, exprOf(series))
		all = append(all, runs...)
		return err
	}

	rest := r
	for _, doubt := range doubts {
		if err := read(r.between(rest.from, doubt.from), selector); err != nil {
			return nil, err
		}
		exact := r.between(doubt.from, doubt.to)
		exact.stepsPerQuery = blockSteps
		if err := read(exact, inLastScrape(selector)); err != nil {
			return nil, err
		}
		rest.from = doubt.to
	}
	err = read(rest, selector)
	return all, err
}

// timesOf returns the times in which an expression has any result. Times that are less than a block apart are merged, to save queries.
func (r reader) timesOf(ctx context.Context, expr string) ([]span, error) {
	runs, err := r.runs(ctx, "group("+expr+")")
	return bridgePauses(runs, func(pause span) bool { return pause.length() < blockSteps*r.step }), err
}

// between returns a reader for the steps that begin at from and end one step before to.
func (r reader) between(from, to time.Time) reader {
	r.from = from
	r.to = to.Add(-r.step)
	return r
}
