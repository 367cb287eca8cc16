package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

const (
	// scrapeInterval is the scrape interval in the configurations that Quorate ships. A shorter step would show no more detail.
	scrapeInterval = 15 * time.Second
	// maxSteps limits the number of steps in a period. It covers eight days at scrapeInterval; a longer period gets a longer step.
	maxSteps = 50000
	// maxStepsPerQuery limits one range query, because Prometheus holds all steps of all series of a query in memory.
	maxStepsPerQuery = 2000
)

// A reader runs range queries over one period. Each segment of the period can be read from another pager.
type reader struct {
	segments      []segment // oldest first
	from, to      time.Time
	step          time.Duration
	cluster       string // the cluster whose guests are read
	stepsPerQuery int
	steady        []period // periods in which the queried series did not change, oldest first
}

func newReader(prometheus v1.API, from, to time.Time) reader {
	step := scrapeInterval
	for to.Sub(from)/step > maxSteps {
		step += scrapeInterval
	}
	return reader{segments: []segment{{api: prometheus}}, from: from.Truncate(step), to: to.Truncate(step), step: step, stepsPerQuery: maxStepsPerQuery}
}

// A span is an uninterrupted time in which one series of an expression had a value. It includes from, and excludes to.
type span struct {
	labels        model.Metric
	from, to      time.Time
	value         float64 // the value at the start
	startedBefore bool    // the span includes the first step of the period
	lasts         bool    // the span includes the last step of the period
	pager         int     // index of the pager that has the data; only queryEach sets it
}

func (s span) label(name string) string { return string(s.labels[model.LabelName(name)]) }

func (s span) length() time.Duration { return s.to.Sub(s.from) }

// startsNear returns whether s began at most d before or after t.
func (s span) startsNear(t time.Time, d time.Duration) bool { return s.from.Sub(t).Abs() <= d }

func (s span) overlaps(t span) bool { return s.from.Before(t.to) && t.from.Before(s.to) }

// typedResult converts the result of a query to the expected type, and adds context to its error.
func typedResult[T model.Value](value model.Value, err error) (T, error) {
	v, ok := value.(T)
	if err == nil && !ok {
		err = fmt.Errorf("the answer is a %T", value)
	}
	if err != nil {
		err = fmt.Errorf("query Prometheus: %w", err)
	}
	return v, err
}

// eachSeries runs an expression over the period in several range queries, oldest first, and calls f for each series of each result. If
// Prometheus refuses a query as too large, the number of steps in a query is halved.
func (r reader) eachSeries(ctx context.Context, expr string, f func(*model.SampleStream)) error {
	for from := r.from; !from.After(r.to); {
		// One query has at most r.stepsPerQuery steps, all in the same segment.
		api, segmentEnd := r.segmentAt(from)
		furtherSteps := min(r.stepsPerQuery-1, int(segmentEnd.Sub(from)/r.step))
		to := from.Add(time.Duration(furtherSteps) * r.step)
		value, _, _, err := api.QueryRange(ctx, expr, v1.Range{Start: from, End: to, Step: r.step})
		if isTooLarge(err) && to.After(from) {
			r.stepsPerQuery = max(furtherSteps/2, 1)
			continue
		}

		part, err := typedResult[model.Matrix](value, err)
		if err != nil {
			return err
		}
		for _, series := range part {
			f(series)
		}
		from = to.Add(r.step)
	}
	return nil
}

// isTooLarge reports whether Prometheus has aborted a query because of its limit for samples or for time.
func isTooLarge(err error) bool {
	if err == nil {
		return false
	}
	return strings.Contains(err.Error(), "too many samples") || strings.Contains(err.Error(), "query timed out in expression")
}

// runs returns the runs of an expression: the spans in which a series had one constant value. The runs of each series are sorted by their
// start.
func (r reader) runs(ctx context.Context, expr string) ([]span, error) {
	var all []span
	last := map[model.Fingerprint]int{} // index in all
	add := func(series *model.SampleStream) {
		key := series.Metric.Fingerprint()
		i, known := last[key]
		for _, v := range series.Values {
			at := v.Timestamp.Time()
			if !known || at.After(all[i].to) || all[i].value != float64(v.Value) {
				all = append(all, span{labels: series.Metric, from: at, value: float64(v.Value)})
				i = len(all) - 1
				known = true
				last[key] = i
			}
			all[i].to = at.Add(r.step)
		}
	}

	// Nothing changes within a steady period, so read only its first step. Then extend the runs that include this step to the end of the
	// steady period.
	rest := r
	for _, same := range r.sameSteps() {
		before := rest
		before.to = same.from
		if err := before.eachSeries(ctx, expr, add); err != nil {
			return all, err
		}
		for _, i := range last {
			if all[i].to.After(same.from) {
				all[i].to = same.to.Add(r.step)
			}
		}
		rest.from = same.to.Add(r.step)
	}
	err := rest.eachSeries(ctx, expr, add)
	return all, err
}

// join merges the spans of each series that touch or overlap, whatever their values, and sorts the result by start. It also sets the fields
// startedBefore and lasts.
func (r reader) join(parts []span) []span {
	slices.SortStableFunc(parts, func(a, b span) int { return a.from.Compare(b.from) })
	var all []span
	last := map[model.Fingerprint]int{} // index in all
	for _, p := range parts {
		key := p.labels.Fingerprint()
		i, known := last[key]
		if !known || p.from.After(all[i].to) {
			p.startedBefore = !p.from.After(r.from)
			all = append(all, p)
			i = len(all) - 1
			last[key] = i
		}
		if p.to.After(all[i].to) {
			all[i].to = p.to
		}
		all[i].lasts = all[i].to.After(r.to)
	}
	return all
}

// An occurrence is a moment at which a counter rose, or the time in a timestamp metric.
type occurrence struct {
	labels       model.Metric
	at           time.Time
	maybeEarlier bool // the counter had no value for over a minute before, so it can have risen earlier
}

// counterIncreases returns the moments at which counters rose, from the runs of these counters. The reset of a counter is ignored.
func counterIncreases(runs []span) (all []occurrence) {
	last := map[model.Fingerprint]span{}
	for _, run := range runs {
		key := run.labels.Fingerprint()
		if before, known := last[key]; known && run.value > before.value {
			all = append(all, occurrence{labels: run.labels, at: run.from, maybeEarlier: run.from.Sub(before.to) > time.Minute})
		}
		last[key] = run
	}
	return all
}

// timestampsInPeriod takes the spans of a metric whose values are Unix times. It returns these times, except those before the period.
func (r reader) timestampsInPeriod(runs []span) (all []occurrence) {
	for _, run := range runs {
		if at := time.Unix(int64(run.value), 0); !at.Before(r.from) {
			all = append(all, occurrence{labels: run.labels, at: at})
		}
	}
	return all
}

// vector returns the results of an expression at a time.
func (r reader) vector(ctx context.Context, expr string, at time.Time) (model.Vector, error) {
	api, _ := r.segmentAt(at)
	value, _, _, err := api.Query(ctx, expr, at)
	return typedResult[model.Vector](value, err)
}
