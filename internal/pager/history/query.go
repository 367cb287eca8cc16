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
	// scrapeInterval is that of the configurations that Quorate ships. A step below it finds nothing more.
	scrapeInterval = 15 * time.Second
	// maxSteps is the number of steps in a period. It covers eight days with the shortest step.
	maxSteps = 50000
	// maxStepsPerQuery is the number of steps in one query. Prometheus holds all steps of all series of a query in memory.
	maxStepsPerQuery = 2000
)

// A reader reads a period from Prometheus.
type reader struct {
	segments      []segment // oldest first
	from, to      time.Time
	step          time.Duration
	cluster       string   // whose guests it reads
	stepsPerQuery int      // steps in one query
	steady        []period // in which the series that it reads did not change, oldest first
}

func newReader(prometheus v1.API, from, to time.Time) reader {
	step := scrapeInterval
	for to.Sub(from)/step > maxSteps {
		step += scrapeInterval
	}
	return reader{segments: []segment{{api: prometheus}}, from: from.Truncate(step), to: to.Truncate(step), step: step, stepsPerQuery: maxStepsPerQuery}
}

// A span is a time without interruption in which an expression had a value.
type span struct {
	labels        model.Metric
	from, to      time.Time
	value         float64 // the first one
	startedBefore bool    // it began before the period
	lasts         bool
	pager         int // whose data it is, only from queryEach
}

func (s span) label(name string) string { return string(s.labels[model.LabelName(name)]) }

func (s span) length() time.Duration { return s.to.Sub(s.from) }

// startsNear returns whether s began at most d before or after t.
func (s span) startsNear(t time.Time, d time.Duration) bool { return s.from.Sub(t).Abs() <= d }

func (s span) overlaps(t span) bool { return s.from.Before(t.to) && t.from.Before(s.to) }

// typedResult returns an answer of Prometheus as its type.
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

// eachSeries reads the period in parts, oldest first, and calls f for each series of each part. If Prometheus refuses a part as too
// large, the parts become shorter.
func (r reader) eachSeries(ctx context.Context, expr string, f func(*model.SampleStream)) error {
	for from := r.from; !from.After(r.to); {
		// One query has at most r.part steps, all in the same segment.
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

// isTooLarge reports whether Prometheus has ended a query at one of its limits.
func isTooLarge(err error) bool {
	if err == nil {
		return false
	}
	return strings.Contains(err.Error(), "too many samples") || strings.Contains(err.Error(), "query timed out in expression")
}

// runs returns the spans in which the value of a series did not change. Those of one series are in the order of their start.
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

	// Of each steady period, read only the first step. The runs that include this step last until the end of the period.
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

// join returns the spans without interruption that parts of series form, ordered by their start.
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

// A occurrence is an increase of a counter.
type occurrence struct {
	labels       model.Metric
	at           time.Time
	maybeEarlier bool // the counter was not read for some time before
}

// counterIncreases returns the increases in the runs of counters, without those of a restart.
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

// timestampsInPeriod returns the values in the runs of timestamps, as far as they are in the period.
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
