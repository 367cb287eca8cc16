package ruletests

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	// slowInterval is that of the scrapes and of all groups, as in an overloaded Prometheus or a ruler with a shortest interval.
	slowInterval = time.Minute
	// slowDelay is the time by which an alert may then be later.
	slowDelay = 5 * time.Minute
)

// Each test in which a critical alert fires is repeated with one scrape and one evaluation in a minute. The fault stays as it was when
// the alert fired.
func TestSlowEvaluationSilencesNoCriticalAlert(t *testing.T) {
	testkit.Slow(t)
	promtool := need(t, "promtool", "prometheus")
	graph := ruleGraph(t)
	files := unitTests(t)

	for _, alert := range graph {
		if alert.Labels["severity"] != "critical" {
			continue
		}
		t.Run(alert.Alert, func(t *testing.T) {
			t.Parallel()
			var tests []string
			for _, f := range firings(t, files, alert.Rule) {
				if f.step >= slowInterval {
					continue // the test itself shows it
				}
				groups := groupsOf(neededFor(inFiles(t, graph, f.rules), []*ruleNode{alert}), nil, f.order)
				tests = append(tests, writeCase(t, groups, model.Duration(slowInterval), f.slowly(t, alert.Alert)))
			}
			if len(tests) > 0 {
				runPromtool(t, promtool, tests...)
			}
			if t.Failed() {
				t.Log("The alert does not fire with one sample in a minute. Widen its ranges in alerts/source.")
			}
		})
	}
}

func (f firing) slowly(t *testing.T, alert string) promtoolCase {
	t.Helper()
	end := (f.at + slowDelay).Truncate(slowInterval)
	c := promtoolCase{Name: f.name, Interval: model.Duration(slowInterval)}
	for _, in := range f.input {
		_, values, err := parser.NewParser(parser.Options{}).ParseSeriesDesc(in.Series + " " + in.Values)
		if err != nil {
			t.Fatal(err)
		}
		var scraped []string
		for at := time.Duration(0); at <= end; at += slowInterval {
			scraped = append(scraped, f.valueAt(values, min(at, f.at)))
		}
		c.Input = append(c.Input, inputSeries{in.Series, strings.Join(scraped, " ")})
	}

	fires := fmt.Sprintf(`group(ALERTS{cluster=%q,alertname=%q,alertstate="firing"})`, f.cluster, alert)
	c.Checks = []promtoolCheck{{fires, model.Duration(end), []promtoolSample{{"{}", 1}}}}
	return c
}

// valueAt returns the newest sample of the last minute, in the notation of promtool.
func (f firing) valueAt(values []parser.SequenceValue, at time.Duration) string {
	for i := min(int(at/f.interval), len(values)-1); i >= 0 && at-time.Duration(i)*f.interval < max(slowInterval, f.interval); i-- {
		switch {
		case values[i].Omitted:
		case value.IsStaleNaN(values[i].Value):
			return "stale"
		default:
			return fmt.Sprint(values[i].Value)
		}
	}
	return "_"
}
