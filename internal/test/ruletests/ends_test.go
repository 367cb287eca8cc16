package ruletests

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// endsByItself returns the names of the alerts that have the key ends_by_itself in their source.
func endsByItself(t *testing.T) (names []string) {
	t.Helper()
	for _, name := range filesNamed(t, "../../../alerts/source/*.yaml") {
		var file struct {
			Groups []struct {
				Rules []struct {
					Alert  string
					Reason string `yaml:"ends_by_itself"`
				}
			}
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		for _, group := range file.Groups {
			for _, rule := range group.Rules {
				if rule.Reason != "" {
					names = append(names, rule.Alert)
				}
			}
		}
	}
	return names
}

// Each alert fires as in its shortest promtool test, then no exporter answers for 11 minutes. The alert has to go on,
// and to end when the targets are removed. The promtool tests show that it ends when the fault is repaired.
func TestAlertsEndOnlyWhenSomethingSaysSo(t *testing.T) {
	testkit.Slow(t)
	promtool := need(t, "promtool", "prometheus")
	graph := ruleGraph(t)
	exempt := endsByItself(t)
	files := unitTests(t)
	for _, alert := range graph {
		if alert.Alert == "" || slices.Contains(exempt, alert.Alert) {
			continue
		}
		t.Run(alert.subject()+"/"+alert.Alert, func(t *testing.T) {
			t.Parallel()
			f := firings(t, files, alert.Rule)[0]
			below := alert.below()
			needed := slices.DeleteFunc(slices.Clone(graph), func(r *ruleNode) bool { return r != alert && !below[r] })
			runPromtool(t, promtool, writeCase(t, groupsOf(needed, nil, f.order), model.Duration(f.step), f.thenNoData(t, alert.Alert)))
			if t.Failed() {
				t.Log("The alert must go on without data, and end without targets. Give it fault and hold in alerts/source. " +
					"If it is about an event, give the reason in ends_by_itself.")
			}
		})
	}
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

// lookback is the time for which a query finds a value. Input with a longer interval is repeated at this one.
const lookback = 5 * time.Minute

// withinLookback shortens a step after which a rule would not find its last result. Prometheus 3 does not find a value that is exactly as
// old as lookback.
func withinLookback(step time.Duration) time.Duration {
	if step >= lookback {
		return lookback / 2
	}
	return step
}

func (f firing) evaluations() int { return int((f.at + noDataFor + removedFor) / f.step) }

// firings returns the first check of each test in which an alert fires, the shortest first.
func firings(t *testing.T, files []unitTest, alert alerts.Rule) []firing {
	t.Helper()
	var all []firing
	for _, u := range files {
		for _, test := range u.Tests {
			for _, a := range test.alertChecks(t) {
				if a.Name != alert.Alert || len(a.Expected) == 0 || strings.Contains(u.file, "copied") {
					continue
				}
				have := a.Expected[0].Labels
				if have["guests"] != alert.Labels["guests"] || have["quorum"] != alert.Labels["quorum"] {
					continue // another rule with this name
				}
				all = append(all, firing{
					name:     u.file + ": " + test.Name,
					cluster:  have["cluster"],
					input:    test.Input,
					rules:    u.Rules,
					order:    u.Order,
					interval: time.Duration(test.Interval),
					step:     withinLookback(time.Duration(u.Step)),
					at:       time.Duration(a.At),
				})
				break
			}
		}
	}
	if len(all) == 0 {
		t.Fatal("the alert fires in no test: add a case with exp_alerts to alerts/tests")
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
