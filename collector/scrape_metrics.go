package collector

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source/boot/bootwatch"
)

// A Family describes a metric: its name, help text, type and label names.
type Family struct {
	Name   string
	Help   string
	Kind   Kind
	Labels []string
}

// A Kind is the Prometheus type of a metric.
type Kind string

// The types of a metric.
const (
	Gauge     Kind = "gauge"
	Counter   Kind = "counter"
	Histogram Kind = "histogram"
	Untyped   Kind = "untyped" // for metrics that Ceph's manager module exports as untyped
)

// NewGauge returns the description of a gauge.
func NewGauge(name, help string, labels ...string) *Family {
	return &Family{name, help, Gauge, labels}
}

func newCounter(name, help string, labels ...string) *Family {
	return &Family{name, help, Counter, labels}
}

func newHistogram(name, help string, labels ...string) *Family {
	return &Family{name, help, Histogram, labels}
}

func newUntyped(name, help string, labels ...string) *Family {
	return &Family{name, help, Untyped, labels}
}

// Metrics collects the samples of a collector or a scrape. The zero value is empty and ready to use.
type Metrics struct {
	families MetricSet // the series are in the order in which they were added
	// onDemand has functions that add series only when the metrics are gathered. Several scrapes can share one result of a collector, and
	// each then builds only the series that its Reduction keeps.
	onDemand []func(*Metrics, demand)

	// Data that a collector passes on to the derived metrics, because its own metrics do not contain it.
	failover        *pve.Failover        // of the collector forecast; with a token, of pve
	ring            *ring                // of the collector corosync
	ha              *pve.HA              // of the collector ha
	tasks           *watch.TaskCounts    // of the collector tasks
	onBoot          map[pve.GuestID]bool // of the collector pve-node
	onBootOfOffline map[pve.GuestID]bool // of the collector pve-node
	remote          *remoteFacts         // of the collector pve

	processes map[pve.GuestID]bool // of the collector pve-node
	daemons   []bootwatch.Daemon   // of the collector boot
	silent    faults.SilentNodes   // of the collector pve
	resources []pve.Resource       // of the collector pve; nil unless all were read
	osdUpFrom map[string]float64   // of the collector ceph

	replications map[string][]pve.ReplicationJob // of the collector pve-node or pve; it has each node whose jobs are known
	schedules    *[]watch.GuestSchedule          // of the collector schedules
	withoutJob   *[]pve.UncoveredGuest           // of the collector pve

	shutdownSigns map[string]pve.ShutdownSigns // of the collector faults

	// Most samples of a large cluster are states with the value 0 or 1. To save memory, they share these values and label pairs.
	zeroAndOne [2]*dto.Gauge
	states     map[stateLabel]*dto.LabelPair

	series   block[dto.Metric]
	gauges   block[dto.Gauge]
	counters block[dto.Counter]
	values   block[float64]
}

// merge adds the result of a collector.
func (m *Metrics) merge(other Metrics) {
	for name, f := range other.families {
		if m.families[name] == nil {
			m.addFamily(&dto.MetricFamily{Name: f.Name, Help: f.Help, Type: f.Type})
		}
		m.families[name].Metric = append(m.families[name].Metric, f.Metric...)
	}
	m.onDemand = append(m.onDemand, other.onDemand...)
	m.failover = cmp.Or(m.failover, other.failover)
	m.ha = cmp.Or(m.ha, other.ha)
	m.remote = cmp.Or(m.remote, other.remote)
	m.tasks = cmp.Or(m.tasks, other.tasks)
	m.schedules = cmp.Or(m.schedules, other.schedules)
	m.withoutJob = cmp.Or(m.withoutJob, other.withoutJob)
	m.daemons = append(m.daemons, other.daemons...)
	if other.replications != nil {
		m.replications = other.replications
	}
	if other.osdUpFrom != nil {
		m.osdUpFrom = other.osdUpFrom
	}
	if other.processes != nil {
		m.processes = other.processes
	}
	if other.resources != nil {
		m.resources = other.resources
	}
	if other.silent != nil {
		m.silent = other.silent
	}
	if other.shutdownSigns != nil {
		m.shutdownSigns = other.shutdownSigns
	}
	if other.onBoot != nil {
		m.onBoot = other.onBoot
		m.onBootOfOffline = other.onBootOfOffline
	}
}

type stateLabel struct{ name, value string }

func (m *Metrics) addFamily(f *dto.MetricFamily) {
	if m.families == nil {
		m.families = MetricSet{}
	}
	m.families[f.GetName()] = f
}

func (m *Metrics) addSeries(f *Family, series *dto.Metric) {
	family := m.families[f.Name]
	if family == nil {
		kind := dto.MetricType(dto.MetricType_value[strings.ToUpper(string(f.Kind))])
		family = &dto.MetricFamily{Name: &f.Name, Help: &f.Help, Type: &kind}
		m.addFamily(family)
	}
	family.Metric = append(family.Metric, series)
}

// addOnDemand stores the function add, which is called each time that the metrics are gathered. Use it for large sets of series that a
// Reduction may leave out. add must be safe for concurrent use.
func (m *Metrics) addOnDemand(add func(*Metrics, demand)) { m.onDemand = append(m.onDemand, add) }

// Add adds a sample. The values of the labels are in the order of f.Labels.
func (m *Metrics) Add(f *Family, value float64, labels ...string) { m.add(f, value, f.pairs(labels)) }

// pairs combines the label names of f with values. The result is sorted by name, as the text format needs it.
func (f *Family) pairs(values []string) []*dto.LabelPair {
	pairs := make([]dto.LabelPair, len(f.Labels)) // one allocation for all pairs
	all := make([]*dto.LabelPair, len(f.Labels))
	for i := range f.Labels {
		pairs[i].Name = &f.Labels[i]
		pairs[i].Value = &values[i]
		all[i] = &pairs[i]
	}
	slices.SortFunc(all, func(a, b *dto.LabelPair) int { return cmp.Compare(*a.Name, *b.Name) })
	return all
}

func (m *Metrics) add(f *Family, value float64, labels []*dto.LabelPair) {
	d := m.series.next()
	d.Label = labels
	switch f.Kind {
	case Counter:
		d.Counter = m.counters.next()
		d.Counter.Value = m.store(value)
	case Gauge:
		d.Gauge = m.gauge(value)
	default:
		d.Untyped = &dto.Untyped{Value: m.store(value)}
	}
	m.addSeries(f, d)
}

// store returns a pointer to a copy of value, from the block allocator.
func (m *Metrics) store(value float64) *float64 {
	stored := m.values.next()
	*stored = value
	return stored
}

// gauge returns a gauge with a value. All samples with the value 0 share one gauge, and so do those with 1.
func (m *Metrics) gauge(value float64) *dto.Gauge {
	if value != 0 && value != 1 {
		g := m.gauges.next()
		g.Value = m.store(value)
		return g
	}
	shared := &m.zeroAndOne[int(value)]
	if *shared == nil {
		*shared = &dto.Gauge{Value: new(value)}
	}
	return *shared
}

// addStates adds one series for each of states, with the value 1 for current and 0 for the others. f has two labels: the ID and the state.
func (m *Metrics) addStates(f *Family, id, current string, states []string) {
	idLabel := &dto.LabelPair{Name: &f.Labels[0], Value: &id}
	pairs := make([]*dto.LabelPair, 0, 2*len(states)) // one allocation, of which each series gets two elements
	for i, s := range states {
		pairs = append(pairs, idLabel, m.state(stateLabel{f.Labels[1], s}))
		m.add(f, boolean(s == current), pairs[2*i:])
	}
}

// state returns the shared label pair for a state.
func (m *Metrics) state(l stateLabel) *dto.LabelPair {
	if m.states == nil {
		m.states = map[stateLabel]*dto.LabelPair{}
	}
	pair := m.states[l]
	if pair == nil {
		pair = &dto.LabelPair{Name: new(l.name), Value: new(l.value)}
		m.states[l] = pair
	}
	return pair
}

// addMetrics adds the samples of a client_golang collector, such as a histogram, under the family f.
func (m *Metrics) addMetrics(f *Family, c prometheus.Collector) {
	ch := make(chan prometheus.Metric)
	go func() {
		defer close(ch)
		c.Collect(ch)
	}()
	for one := range ch {
		d := &dto.Metric{}
		if one.Write(d) == nil { // only fails for metrics that NewInvalidMetric returned
			m.addSeries(f, d)
		}
	}
}

// addCounts adds a sample for each entry of counts. f has one label, and the key of the entry is its value.
func (m *Metrics) addCounts(f *Family, counts map[string]uint64) {
	for key, n := range counts {
		m.Add(f, float64(n), key)
	}
}

func boolean[B ~bool](b B) float64 {
	if b {
		return 1
	}
	return 0
}

// Gather implements prometheus.Gatherer. A duplicate series or a label that is not UTF-8 would make the whole response invalid. Gather
// omits such a series, and returns an error together with the other metrics.
func (m *Metrics) Gather() ([]*dto.MetricFamily, error) { return m.gather(demand{}) }

// build returns a copy of the families, with the series that are added on demand.
func (m *Metrics) build(d demand) MetricSet {
	var all Metrics
	all.merge(*m)
	for _, add := range m.onDemand {
		add(&all, d)
	}
	return all.families
}

func (m *Metrics) gather(d demand) ([]*dto.MetricFamily, error) {
	var families []*dto.MetricFamily
	var errs []error
	for _, f := range m.build(d) {
		if !slices.IsSortedFunc(f.Metric, compareLabels) { // the large families are added in order
			slices.SortStableFunc(f.Metric, compareLabels)
		}

		var last *dto.Metric
		f.Metric = slices.DeleteFunc(f.Metric, func(d *dto.Metric) bool {
			twice := last != nil && compareLabels(last, d) == 0
			last = d
			invalid := slices.ContainsFunc(d.Label, func(l *dto.LabelPair) bool { return !utf8.ValidString(*l.Value) })
			if twice || invalid {
				errs = append(errs, fmt.Errorf("%s %v exists twice or is not UTF-8", f.GetName(), d.Label))
			}
			return twice || invalid
		})
		families = append(families, f)
	}

	slices.SortFunc(families, func(a, b *dto.MetricFamily) int { return cmp.Compare(*a.Name, *b.Name) })
	return families, errors.Join(errs...)
}

// compareLabels orders two series of one family by the values of their labels.
func compareLabels(a, b *dto.Metric) int {
	return slices.CompareFunc(a.Label, b.Label, func(a, b *dto.LabelPair) int {
		if a == b {
			return 0
		}
		return strings.Compare(*a.Value, *b.Value)
	})
}

// histogramOpts returns the options for a histogram that has both these classic buckets and native buckets.
func (f *Family) histogramOpts(buckets ...float64) prometheus.HistogramOpts {
	return prometheus.HistogramOpts{
		Name: f.Name, Help: f.Help, Buckets: buckets,
		NativeHistogramBucketFactor:     1.1,
		NativeHistogramMaxBucketNumber:  100,
		NativeHistogramMinResetDuration: time.Hour,
	}
}

func unixSeconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1e3 }
