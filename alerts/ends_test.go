package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/internal/test/testkit"
)

// endsByItself are the alerts that may end without a healthy value, and why. All others stay until one is
// seen, or until the cluster is taken out of Prometheus.
var endsByItself = map[string]string{
	"HAMigrationFailed":       "tells of the past minutes",
	"MigrationFailing":        "tells of the past hour",
	"HAFailoverLate":          "tells of the past minutes",
	"CorosyncTokenLosses":     "tells of the past minutes",
	"CorosyncStarved":         "tells of the past minutes",
	"MigrationLongPause":      "tells of the past minutes",
	"MigrationNotConverging":  "a migration without a source is over",
	"VMPausedAfterMigration":  "stays while the exporter of its own node does not answer, as VMStoppedByError does",
	"VMStoppedByError":        "stays while the exporter of its own node does not answer, see migration-ends_test.yaml",
	"StandaloneNodeDown":      "up is there as long as the target is",
	"CephHealthMuted":         "nobody is told",
	"CorosyncLinkSharesFault": "sends no message",
	"CephOSDDiskLost":         "sends no message",
	"CephInOutage":            "sends no message",
	"CephNotRead":             "sends no message",
	"CephDaemonsAway":         "sends no message",
	"NodeAway":                "nobody is told",
	"QuorateNoTargets":        "is about the absence itself",
	"GuestRestartLoop":        "counts the restarts of the last 30 minutes",
	"QuorateLinksNotMeasured": "nobody is told",
	"QuorateJobNotRead":       "is about the configuration of Prometheus",
	"QuorateClustersMixed":    "is about the configuration of Prometheus",

	"GuestKilledForMemory":     "is about the past hour",
	"NodeRebootedUnexpectedly": "tells of the past hour",
	"WatchdogNearlyExpired":    "tells of the past hour",

	"QuorateScrapeIntervalTooLong": "is about the configuration of Prometheus, and also counts scrapes that fail",
}

// Each alert fires as in its shortest promtool test, then no exporter answers for 11 minutes. The alert has to go on,
// and to end when the targets are removed. The promtool tests show that it ends when the fault is repaired.
func TestAlertsEndOnlyWhenSomethingSaysSo(t *testing.T) {
	testkit.Slow(t)
	promtool := need(t, "promtool", "prometheus")
	graph := ruleGraph(t)
	for name := range endsByItself {
		if !slices.ContainsFunc(graph, func(r *ruleNode) bool { return r.Alert == name }) {
			t.Errorf("there is no alert %s", name)
		}
	}
	files := unitTests(t)
	for _, alert := range graph {
		if alert.Alert == "" || endsByItself[alert.Alert] != "" {
			continue
		}
		t.Run(alert.subject()+"/"+alert.Alert, func(t *testing.T) {
			t.Parallel()
			f := firings(t, files, alert.Rule)[0]
			below := alert.below()
			needed := slices.DeleteFunc(slices.Clone(graph), func(r *ruleNode) bool { return r != alert && !below[r] })
			runPromtool(t, promtool, writeTest(t, groupsOf(needed, nil, f.order), model.Duration(f.step), f.thenNoData(t, alert.Alert)))
		})
	}
}

type promtoolCase struct {
	Name     string          `yaml:"name"`
	Interval model.Duration  `yaml:"interval"`
	Input    []inputSeries   `yaml:"input_series"`
	Checks   []promtoolCheck `yaml:"promql_expr_test"`
}

type promtoolCheck struct {
	Expr string           `yaml:"expr"`
	At   model.Duration   `yaml:"eval_time"`
	Want []promtoolSample `yaml:"exp_samples"`
}

type promtoolSample struct {
	Labels string `yaml:"labels"`
	Value  int    `yaml:"value"`
}

// A firing is a promtool test up to a time at which an alert fires.
type firing struct {
	name     string
	cluster  string
	input    []inputSeries
	rules    []string      // the files
	order    []string      // of the groups
	interval time.Duration // of the input
	step     time.Duration // of the evaluation
	at       time.Duration
}

// The times without data and without targets.
const (
	noDataFor  = 11 * time.Minute
	removedFor = 20 * time.Minute
)

// lookback is the time for which a query finds a value. Tests with a longer interval are run at this one.
const lookback = 5 * time.Minute

func (f firing) evaluations() int { return int((f.at + noDataFor + removedFor) / f.step) }

// firings returns the first check of each test in which an alert fires, the shortest first.
func firings(t *testing.T, files []unitTest, alert Rule) []firing {
	t.Helper()
	var all []firing
	for _, u := range files {
		for _, test := range u.Tests {
			for _, a := range test.Alerts {
				if a.Name != alert.Alert || len(a.Expected) == 0 || strings.Contains(u.file, "copied") {
					continue
				}
				have := a.Expected[0].Labels
				if have["guests"] != alert.Labels["guests"] || have["quorum"] != alert.Labels["quorum"] {
					continue // another rule with this name
				}
				at, err := model.ParseDuration(a.At)
				if err != nil {
					t.Fatal(err)
				}
				all = append(all, firing{
					name:     u.file + ": " + test.Name,
					cluster:  have["cluster"],
					input:    test.Input,
					rules:    u.Rules,
					order:    u.Order,
					interval: time.Duration(cmp.Or(test.Interval, u.Step)),
					step:     min(time.Duration(u.Step), lookback),
					at:       time.Duration(at),
				})
				break
			}
		}
	}
	if len(all) == 0 {
		t.Fatal("the alert fires in no test")
	}
	slices.SortStableFunc(all, func(a, b firing) int { return cmp.Compare(a.evaluations(), b.evaluations()) })
	return all
}

// thenNoData continues the test with scrapes that fail, and then without targets.
func (f firing) thenNoData(t *testing.T, alert string) promtoolCase {
	t.Helper()
	removed := f.at + noDataFor
	interval := min(f.interval, lookback)
	repeat := int(f.interval / interval)
	before := int(f.at/interval) + 1
	failed := strings.Repeat("0 ", int((removed-f.at)/interval))
	c := promtoolCase{Name: f.name, Interval: model.Duration(interval)}
	targets := map[string]string{} // the values of up before the scrapes fail
	for _, in := range f.input {
		series, values, err := parser.NewParser(parser.Options{}).ParseSeriesDesc(in.Series + " " + in.Values)
		if err != nil {
			t.Fatal(err)
		}
		target := labels.NewBuilder(series).Keep("cluster", "instance").Set("job", "proxmox").Labels().String()
		if series.Get(model.MetricNameLabel) == "up" {
			ofJob := labels.NewBuilder(series).Keep("cluster", "instance", "job").Labels().String()
			targets[ofJob] = firstValues(values, repeat, before)
			continue
		}
		targets[target] = cmp.Or(targets[target], strings.Repeat("1 ", before))
		c.Input = append(c.Input, inputSeries{in.Series, firstValues(values, repeat, before) + "stale"})
	}
	for target, values := range targets {
		if !strings.ContainsAny(values, "01") {
			continue // the test adds this target later
		}
		c.Input = append(c.Input, inputSeries{"up" + target, values + failed + "stale"})
	}
	fires := fmt.Sprintf(`group(ALERTS{cluster=%q,alertname=%q,alertstate="firing"})`, f.cluster, alert)
	c.Checks = []promtoolCheck{
		{fires, model.Duration(f.at), []promtoolSample{{"{}", 1}}},
		{fires, model.Duration(removed), []promtoolSample{{"{}", 1}}},
		{fires, model.Duration(removed + removedFor), nil},
	}
	return c
}

// firstValues writes n values in the notation of promtool, and uses each given one repeat times.
func firstValues(values []parser.SequenceValue, repeat, n int) string {
	var b strings.Builder
	for written := range n {
		i := written / repeat
		switch {
		case i >= len(values) || values[i].Omitted:
			b.WriteString("_ ")
		case value.IsStaleNaN(values[i].Value):
			b.WriteString("stale ")
		default:
			fmt.Fprintf(&b, "%v ", values[i].Value)
		}
	}
	return b.String()
}
