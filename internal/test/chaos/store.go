package chaos

import (
	"context"
	"maps"
	"math"
	"slices"
	"sort"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/util/annotations"
)

// Times in the store are in milliseconds since 1970, as in Prometheus.
const (
	lookback = 5 * 60 * 1000
	forever  = math.MaxInt64
)

// A run is a row of samples at equal distances. Their value is constant, or goes with the clock, as an uptime does.
type run struct {
	from, to int64 // times of the first and the last sample; to is forever while the run continues
	value    float64
	clock    bool
}

func (r run) at(t int64) float64 {
	if r.clock {
		return r.value + float64(t-r.from)/1000
	}
	return r.value
}

// A series has its samples as runs. The last run continues until something else is written, also into the future. So nobody needs to
// write a sample that is as expected, and a rule can be evaluated in advance.
type series struct {
	labels     labels.Labels
	interval   int64
	runs       []run
	selections []*selection
	written    int64 // time of the last write
}

func (s *series) continues() bool { return len(s.runs) > 0 && s.runs[len(s.runs)-1].to == forever }

func (s *series) goesWithClock() bool { return s.continues() && s.runs[len(s.runs)-1].clock }

// lastSample returns the time of the last value until t, or 0.
func (s *series) lastSample(t int64) int64 {
	for i := sort.Search(len(s.runs), func(i int) bool { return s.runs[i].from > t }) - 1; i >= 0; i-- {
		if r := s.runs[i]; !value.IsStaleNaN(r.value) {
			return r.from + (min(t, r.to)-r.from)/s.interval*s.interval
		}
	}
	return 0
}

// A selection has the series that match a selector.
type selection struct {
	matchers  []*labels.Matcher
	series    []*series
	changes   int   // number of unexpected samples
	changedAt int64 // after this time, the selector returns the same series at each time
	live      int   // series that continue
	clocks    int   // those of them that go with the clock
}

func (s *selection) matches(l labels.Labels) bool {
	for _, m := range s.matchers {
		if !m.Matches(l.Get(m.Name)) {
			return false
		}
	}
	return true
}

// A store is the database of Prometheus, in memory.
type store struct {
	plain      bool // each sample is a run of its own
	byLabels   map[string]*series
	byName     map[string][]*series
	selections map[string][]*selection // by metric name
	watched    map[*labels.Matcher]*selection
	changes    int
	key        []byte
}

func newStore(plain bool) *store {
	return &store{
		plain:      plain,
		byLabels:   map[string]*series{},
		byName:     map[string][]*series{},
		selections: map[string][]*selection{},
		watched:    map[*labels.Matcher]*selection{},
	}
}

func metricName(matchers []*labels.Matcher) string {
	for _, m := range matchers {
		if m.Name == prommodel.MetricNameLabel && m.Type == labels.MatchEqual {
			return m.Value
		}
	}
	return ""
}

// candidates returns the series that can match. A selector without an exact name can match all.
func (s *store) candidates(matchers []*labels.Matcher) (all []*series) {
	if name := metricName(matchers); name != "" {
		return s.byName[name]
	}
	for _, name := range slices.Sorted(maps.Keys(s.byName)) {
		all = append(all, s.byName[name]...)
	}
	return all
}

// watch returns a selection that the store keeps current. It must be called before the first write.
func (s *store) watch(matchers []*labels.Matcher) *selection {
	sel := &selection{matchers: matchers}
	name := metricName(matchers)
	s.selections[name] = append(s.selections[name], sel)
	s.watched[matchers[0]] = sel
	return sel
}

// get returns the series with these labels, and creates it if needed.
func (s *store) get(l labels.Labels, interval int64) *series {
	s.key = l.Bytes(s.key)
	if found := s.byLabels[string(s.key)]; found != nil {
		return found
	}
	created := &series{labels: l, interval: interval}
	name := l.Get(prommodel.MetricNameLabel)
	s.byLabels[string(s.key)] = created
	s.byName[name] = append(s.byName[name], created)
	for _, sel := range s.selections[name] {
		if sel.matches(l) {
			sel.series = append(sel.series, created)
			created.selections = append(created.selections, sel)
		}
	}
	return created
}

// write adds a sample.
func (s *store) write(to *series, t int64, v float64) {
	to.written = t
	next := run{from: t, to: forever, value: v}
	if to.continues() {
		last := to.runs[len(to.runs)-1]
		if !s.plain && math.Float64bits(last.at(t)) == math.Float64bits(v) {
			return
		}
		next.clock = !s.plain && v-last.at(t-to.interval) == float64(to.interval)/1000
		s.interrupt(to, t, t)
	}
	to.runs = append(to.runs, next)
	s.count(to, next, 1, t)
}

// markStale ends a series, as Prometheus does if a scrape or a rule no longer returns it.
func (s *store) markStale(of *series, t int64) {
	if of.continues() {
		s.interrupt(of, t, t)
		of.runs = append(of.runs, run{from: t, to: t, value: math.Float64frombits(value.StaleNaN)})
	}
}

// stop ends all series without a mark, as the end of Prometheus does. Queries find their last values for 5 more minutes.
func (s *store) stop(t int64) {
	for _, one := range s.byLabels {
		if one.continues() {
			s.interrupt(one, t, t+lookback)
		}
	}
}

// interrupt ends the last run of a series before t.
func (s *store) interrupt(of *series, t, visibleUntil int64) {
	last := &of.runs[len(of.runs)-1]
	last.to = last.from + (t-1-last.from)/of.interval*of.interval
	s.count(of, *last, -1, visibleUntil)
}

func (s *store) count(of *series, r run, n int, at int64) {
	s.changes++
	for _, sel := range of.selections {
		sel.changes++
		sel.changedAt = max(sel.changedAt, at)
		sel.live += n
		if r.clock {
			sel.clocks += n
		}
	}
}

// Querier implements storage.Queryable.
func (s *store) Querier(_, _ int64) (storage.Querier, error) {
	return querier{storage.NoopQuerier(), s}, nil
}

type querier struct {
	storage.Querier // for the names and values of labels, which the engine does not ask for
	store           *store
}

func (q querier) Select(_ context.Context, _ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	sel := q.store.watched[matchers[0]]
	if sel == nil {
		sel = &selection{matchers: matchers}
		for _, one := range q.store.candidates(matchers) {
			if sel.matches(one.labels) {
				sel.series = append(sel.series, one)
			}
		}
	}
	set := &seriesSet{all: make([]window, 0, len(sel.series))}
	for _, one := range sel.series {
		from := hints.Start
		switch { // the engine would step through samples that it does not use
		case q.store.plain:
		case hints.Range == 0:
			from = max(from, one.lastSample(from+lookback-1))
		case hints.Func == "last_over_time", hints.Func == "present_over_time":
			from = max(from, one.lastSample(from+hints.Range-1))
		}
		first := sort.Search(len(one.runs), func(i int) bool { return one.runs[i].to >= from })
		if first < len(one.runs) && one.runs[first].from <= hints.End {
			set.all = append(set.all, window{series: one, from: from, to: hints.End, run: first})
		}
	}
	return set
}

type seriesSet struct {
	all  []window
	next int
}

func (s *seriesSet) Next() bool {
	s.next++
	return s.next <= len(s.all)
}

func (s *seriesSet) At() storage.Series              { return &s.all[s.next-1] }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }

// A window is a part of a series, and an iterator over its samples.
type window struct {
	series   *series
	from, to int64
	run      int
	t        int64 // of the current sample, 0 before the first
}

func (w *window) Labels() labels.Labels { return w.series.labels }

func (w *window) Iterator(reuse chunkenc.Iterator) chunkenc.Iterator {
	it, ok := reuse.(*window)
	if !ok {
		it = new(window)
	}
	*it = *w
	return it
}

func (w *window) Next() chunkenc.ValueType { return w.Seek(w.t + 1) }

// milliseconds has its own name, because go vet takes each Seek(int64) for that of io.Seeker.
type milliseconds = int64

func (w *window) Seek(t milliseconds) chunkenc.ValueType {
	t = max(t, w.t, w.from)
	for interval := w.series.interval; w.run < len(w.series.runs); w.run++ {
		r := w.series.runs[w.run]
		if r.to < t {
			continue
		}
		w.t = r.from + (max(t-r.from, 0)+interval-1)/interval*interval
		if w.t > w.to {
			break
		}
		return chunkenc.ValFloat
	}
	return chunkenc.ValNone
}

func (w *window) At() (int64, float64) { return w.t, w.series.runs[w.run].at(w.t) }
func (w *window) AtT() int64           { return w.t }
func (*window) AtST() int64            { return 0 }
func (*window) Err() error             { return nil }

func (*window) AtHistogram(*histogram.Histogram) (int64, *histogram.Histogram) { return 0, nil }

func (*window) AtFloatHistogram(*histogram.FloatHistogram) (int64, *histogram.FloatHistogram) {
	return 0, nil
}
