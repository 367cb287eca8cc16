package collector

import (
	"iter"

	dto "github.com/prometheus/client_model/go"
)

// A MetricSet has gathered metrics by name. Their methods treat a missing metric as one without series.
type MetricSet map[string]*dto.MetricFamily

// NewMetricSet indexes gathered metrics by name.
func NewMetricSet(families []*dto.MetricFamily) MetricSet {
	all := make(MetricSet, len(families))
	for _, f := range families {
		all[f.GetName()] = f
	}
	return all
}

// value returns the value of a gauge, a counter or an untyped metric, and 0 for others.
func value(m *dto.Metric) float64 {
	return m.GetGauge().GetValue() + m.GetCounter().GetValue() + m.GetUntyped().GetValue() // only one of them is set
}

// A Series gives access to the labels of one sample.
type Series struct{ metric *dto.Metric }

// Label returns the value of a label, or "" if the series does not have it.
func (s Series) Label(name string) string {
	for _, l := range s.metric.GetLabel() {
		if l.GetName() == name {
			return l.GetValue()
		}
	}
	return ""
}

// Each iterates over the series of a metric and their values.
func (f MetricSet) Each(name string) iter.Seq2[Series, float64] {
	return func(yield func(Series, float64) bool) {
		for _, m := range f[name].GetMetric() {
			if !yield(Series{m}, value(m)) {
				return
			}
		}
	}
}

// One returns the value of a metric without labels, or of its first sample.
func (f MetricSet) One(name string) (v float64, ok bool) {
	for _, v := range f.Each(name) {
		return v, true
	}
	return 0, false
}

// Is reports whether a metric exists and its first sample has the value want.
func (f MetricSet) Is(name string, want float64) bool {
	v, ok := f.One(name)
	return ok && v == want
}

// Sum adds up the samples of a metric. Each is cut to a whole number.
func (f MetricSet) Sum(name string) (sum int) {
	for _, v := range f.Each(name) {
		sum += int(v)
	}
	return sum
}

// By returns the values of a metric by one of its labels. If several series have the same label value, the last one counts.
func (f MetricSet) By(name, label string) map[string]float64 {
	all := make(map[string]float64, len(f[name].GetMetric()))
	for s, v := range f.Each(name) {
		all[s.Label(label)] = v
	}
	return all
}

// A nodeObject is something whose name is unique only on its node, such as the pool rpool or the disk sda.
type nodeObject struct{ node, name string }

// withNode returns the object that a label names on the node of the series.
func (s Series) withNode(label string) nodeObject { return nodeObject{s.Label("node"), s.Label(label)} }

// byNodeAnd is By for a label that names an object of a node.
func (f MetricSet) byNodeAnd(name, label string) map[nodeObject]float64 {
	all := make(map[nodeObject]float64, len(f[name].GetMetric()))
	for s, v := range f.Each(name) {
		all[s.withNode(label)] = v
	}
	return all
}

// States returns the current state of each ID. It is for a metric with the labels id and state that is 1 for the current state.
func (f MetricSet) States(name string) map[string]string {
	all := map[string]string{}
	for s, v := range f.Each(name) {
		if v == 1 {
			all[s.Label("id")] = s.Label("state")
		}
	}
	return all
}
