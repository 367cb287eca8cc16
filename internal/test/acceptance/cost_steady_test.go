package acceptance

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/util/annotations"
)

// A pattern gives the samples of a series at all times.
type pattern struct {
	every  time.Duration
	value  float64 // at origin
	origin int64   // milliseconds
	slope  float64 // for each second: 1 for a clock, and the rate of a counter
}

func (p pattern) at(milli int64) float64 {
	return p.value + math.Round(p.slope*float64(milli-p.origin)/1000)
}

// A steadySeries is a series of a cluster in which nothing happens.
type steadySeries struct {
	labels labels.Labels
	pattern
}

func (s steadySeries) equal(other steadySeries) bool {
	sameValue := math.Float64bits(s.value) == math.Float64bits(other.value) // also NaN
	return sameValue && s.slope == other.slope && labels.Equal(s.labels, other.labels)
}

func byLabels(a, b steadySeries) int { return labels.Compare(a.labels, b.labels) }

func labelsOf(metric model.Metric) labels.Labels {
	names := map[string]string{}
	for name, value := range metric {
		names[string(name)] = string(value)
	}
	return labels.FromMap(names)
}

// A steadyState has the series that a pager stores if its cluster has been healthy for a long time. Each has a sample at now.
type steadyState struct {
	now      time.Time
	scraped  map[string][]steadySeries // by name
	recorded map[*pagerRule][]steadySeries
}

// series returns the series of the metrics that a selector can select, in order.
func (s *steadyState) series(matchers ...*labels.Matcher) (all []steadySeries) {
	for name, series := range s.scraped {
		if selectsName(matchers, name) {
			all = append(all, series...)
		}
	}
	for rule, series := range s.recorded {
		if selectsName(matchers, rule.Record) {
			all = append(all, series...)
		}
	}

	slices.SortFunc(all, byLabels)
	return slices.CompactFunc(all, func(a, b steadySeries) bool { return byLabels(a, b) == 0 })
}

// record evaluates the recording rules until their results no longer change. Each result is taken to have always been there. So
// also those series exist that a real Prometheus records only after hours or days.
func (s *steadyState) record(t *testing.T, rules []*pagerRule) {
	const maxRounds = 20
	engine := promql.NewEngine(promql.EngineOpts{
		MaxSamples: math.MaxInt32, Timeout: time.Minute, LookbackDelta: lookback, EnableAtModifier: true,
		NoStepSubqueryIntervalFn: func(int64) int64 { return scrapeInterval.Milliseconds() },
	})

	order := inputsFirst(rules)
	due := map[*pagerRule]bool{}
	for _, r := range order {
		due[r] = true
	}

	for range maxRounds {
		for _, r := range order {
			if !due[r] {
				continue
			}
			delete(due, r)

			result := s.resultOf(t, engine, r)
			if slices.EqualFunc(result, s.recorded[r], steadySeries.equal) {
				continue
			}
			s.recorded[r] = result
			for _, reader := range order {
				if reader.reach(r.Record) > 0 {
					due[reader] = true
				}
			}
		}
	}
	for r := range due {
		fmt.Printf("  %s: %s still changes after %d rounds: the made-up month has its last result\n", t.Name(), r.Record, maxRounds)
	}
}

// inputsFirst returns the recording rules, each after those that it reads, unless they read each other.
func inputsFirst(rules []*pagerRule) (order []*pagerRule) {
	seen := map[*pagerRule]bool{}
	var add func(*pagerRule)
	add = func(r *pagerRule) {
		if seen[r] || r.Record == "" {
			return
		}
		seen[r] = true

		for _, input := range rules {
			if r.reach(input.Record) > 0 {
				add(input)
			}
		}
		order = append(order, r)
	}

	for _, r := range rules {
		add(r)
	}
	return order
}

// resultOf returns the series that a rule records. A value is a clock if it is near the time, and follows the time.
func (s *steadyState) resultOf(t *testing.T, engine *promql.Engine, r *pagerRule) (all []steadySeries) {
	now := float64(s.now.Unix())
	nearNow := func(sample promql.Sample) bool { return math.Abs(sample.F-now) < time.Hour.Seconds() }
	result := s.evaluate(t, engine, r, s.now)

	later := map[uint64]float64{}
	if slices.ContainsFunc(result, nearNow) {
		for _, sample := range s.evaluate(t, engine, r, s.now.Add(time.Hour)) {
			later[sample.Metric.Hash()] = sample.F
		}
	}

	for _, sample := range result {
		p := pattern{every: r.interval, value: sample.F, origin: s.now.UnixMilli()}
		if nearNow(sample) && later[sample.Metric.Hash()] > sample.F {
			p.slope = 1
		}

		names := labels.NewBuilder(sample.Metric).Set(model.MetricNameLabel, r.Record)
		for name, value := range r.Labels {
			names.Set(name, value)
		}
		all = append(all, steadySeries{names.Labels(), p})
	}
	slices.SortFunc(all, byLabels)
	return all
}

func (s *steadyState) evaluate(t *testing.T, engine *promql.Engine, r *pagerRule, at time.Time) promql.Vector {
	query, err := engine.NewInstantQuery(t.Context(), s, nil, r.Expr, at)
	if err != nil {
		t.Fatalf("%s: %v", r.Record, err)
	}
	defer query.Close()

	result, err := query.Exec(t.Context()).Vector()
	if err != nil {
		t.Fatalf("%s: %v", r.Record, err)
	}
	return slices.Clone(result)
}

func (s *steadyState) Querier(_, _ int64) (storage.Querier, error) {
	return steadyQuerier{storage.NoopQuerier(), s}, nil
}

type steadyQuerier struct {
	storage.Querier
	state *steadyState
}

// Select returns only some samples of a long range, unless their number matters.
func (q steadyQuerier) Select(_ context.Context, _ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	const enough = 10
	counts := hints.Func == "count_over_time" || hints.Func == "sum_over_time"

	set := &seriesList{}
	for _, s := range q.state.series(matchers...) {
		if slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.labels.Get(m.Name)) }) {
			continue
		}

		step := s.every.Milliseconds()
		if !counts {
			step *= max(1, hints.Range/step/enough)
		}
		first := q.state.now.UnixMilli() - (q.state.now.UnixMilli()-hints.Start)/step*step
		set.rest = append(set.rest, &storage.SeriesEntry{Lset: s.labels, SampleIteratorFn: func(chunkenc.Iterator) chunkenc.Iterator {
			return &patternIterator{Iterator: chunkenc.NewNopIterator(), pattern: s.pattern, milli: first - 2*step, step: step}
		}})
	}
	return set
}

type seriesList struct {
	current storage.Series
	rest    []storage.Series
}

func (l *seriesList) Next() bool {
	if len(l.rest) == 0 {
		return false
	}
	l.current, l.rest = l.rest[0], l.rest[1:]
	return true
}

func (l *seriesList) At() storage.Series                { return l.current }
func (l *seriesList) Err() error                        { return nil }
func (l *seriesList) Warnings() annotations.Annotations { return nil }

// A patternIterator has no last sample.
type patternIterator struct {
	chunkenc.Iterator // for histograms
	pattern
	milli, step int64
}

func (i *patternIterator) Next() chunkenc.ValueType {
	i.milli += i.step
	return chunkenc.ValFloat
}

// milliseconds has its own name, because go vet takes each Seek(int64) for that of io.Seeker.
type milliseconds = int64

func (i *patternIterator) Seek(milli milliseconds) chunkenc.ValueType {
	i.milli += max(0, (milli-i.milli+i.step-1)/i.step*i.step)
	return chunkenc.ValFloat
}

func (i *patternIterator) At() (int64, float64) { return i.milli, i.at(i.milli) }
func (i *patternIterator) AtT() int64           { return i.milli }
