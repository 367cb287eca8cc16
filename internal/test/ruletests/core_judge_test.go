package ruletests

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	tracker "github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
)

// A caseExporter has the series of one exporter of a case, with their values in the notation of promtool. The key is a series as text.
type caseExporter map[string]string

// A caseSeries is a parsed series of a caseExporter.
type caseSeries struct {
	name    string
	labels  []*dto.LabelPair
	samples []parser.SequenceValue
}

func (e caseExporter) parse(t *testing.T) (all []caseSeries) {
	t.Helper()
	for text, values := range e {
		_, samples, err := parser.NewParser(parser.Options{}).ParseSeriesDesc("x " + values)
		if err != nil {
			t.Fatal(err)
		}

		name, own := parseCoreSeries(t, text)
		s := caseSeries{name: name, samples: samples}
		own.Range(func(l labels.Label) { s.labels = append(s.labels, &dto.LabelPair{Name: &l.Name, Value: &l.Value}) })
		all = append(all, s)
	}
	return all
}

// scrapeAt returns the series that have a sample at a step.
func scrapeAt(all []caseSeries, step int) collector.MetricSet {
	f := collector.MetricSet{}
	for _, s := range all {
		if step >= len(s.samples) || s.samples[step].Omitted || math.IsNaN(s.samples[step].Value) {
			continue
		}
		if f[s.name] == nil {
			f[s.name] = &dto.MetricFamily{}
		}
		f[s.name].Metric = append(f[s.name].Metric, &dto.Metric{Label: s.labels, Gauge: &dto.Gauge{Value: &s.samples[step].Value}})
	}
	return f
}

// trackedTags returns what the fault tracker would know about the tags of the guests in a scrape.
func trackedTags(f collector.MetricSet) *tracker.TrackerResult {
	var tracked tracker.TrackerResult
	for g := range f.Each("pve_guest_info") {
		id, _ := pve.ParseGuestID(g.Label("id")) // a case with a wrong ID fails by its alerts
		tracked.Off = append(tracked.Off, tracker.OffGuest{ID: id, NoAlert: cluster.HasNoAlertTag(pve.Guest{Tags: g.Label("tags")})})
	}
	return &tracked
}

// addJudgements adds the series that the real exporter derives from those of the case. The exporter has run for an hour when the case
// begins. After each failed scrape, it starts again without any memory. It has the settings from editedAt.
func (e caseExporter) addJudgements(t *testing.T, edited normal.Settings, editedAt time.Duration) {
	t.Helper()
	all := e.parse(t)
	judge := collector.NewCoreMetrics(time.Unix(-3600, 0))
	owners, past := &collector.Owners{}, &collector.PastFaults{}
	judged := map[string][]string{}
	for step := range coreSamples + 1 {
		now := time.Unix(0, 0).Add(time.Duration(step) * coreStep)
		f := scrapeAt(all, step)
		if f.Is("up", 0) {
			judge = collector.NewCoreMetrics(now)
			owners = &collector.Owners{}
			past = &collector.PastFaults{}
		}
		if delete(f, "up"); len(f) == 0 {
			continue
		}

		var m collector.Metrics
		judge.Observe(&m, now, f, trackedTags(f))
		families := gatherAll(t, &m)
		for _, family := range families {
			f[family.GetName()] = withGiven(family, f[family.GetName()], e)
		}

		var settings normal.Settings
		if time.Duration(step)*coreStep >= editedAt {
			settings = edited
		}
		var forCore collector.Metrics
		collector.NewAlertScrape(now, f, settings, owners, past).AddTo(&forCore, f)
		families = append(families, gatherAll(t, &forCore)...)

		for _, family := range families {
			for _, sample := range family.Metric {
				series := seriesText(family.GetName(), sample.Label)
				if judged[series] == nil {
					judged[series] = slices.Repeat([]string{"stale"}, coreSamples+1)
				}
				judged[series][step] = fmt.Sprint(sample.GetGauge().GetValue())
			}
		}
	}

	given := maps.Clone(e) // a case can replace a judgement
	for series, values := range judged {
		e[series] = strings.Join(values, " ")
	}
	maps.Copy(e, given)
}

func gatherAll(t *testing.T, m *collector.Metrics) []*dto.MetricFamily {
	t.Helper()
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}
	return families
}

// withGiven returns the series of a judgement, in which those of the case replace the exporter's. given can be nil.
func withGiven(judged, given *dto.MetricFamily, e caseExporter) *dto.MetricFamily {
	all := slices.DeleteFunc(slices.Clone(judged.Metric), func(m *dto.Metric) bool { return e[seriesText(judged.GetName(), m.Label)] != "" })
	return &dto.MetricFamily{Metric: append(all, given.GetMetric()...)}
}

func seriesText(name string, pairs []*dto.LabelPair) string {
	own := labels.NewBuilder(labels.EmptyLabels())
	for _, p := range pairs {
		own.Set(p.GetName(), p.GetValue())
	}
	return name + own.Labels().String()
}
