package ruletests

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/testkit"
)

func runbookQuery(t *testing.T, alert string) string {
	t.Helper()
	block := regexp.MustCompile("(?s)```promql\n(.+?)\n```").FindStringSubmatch(readRunbook(t, alert))
	if block == nil {
		t.Fatalf("the runbook of %s has no promql block that shows why it fires", alert)
	}
	return block[1]
}

func TestRunbookQueriesReadOnlyDocumentedRawMetrics(t *testing.T) {
	known := metricLabels(t)
	for _, r := range coreAlerts(t) {
		tree, err := parser.NewParser(parser.Options{}).ParseExpr(runbookQuery(t, r.Alert))
		if err != nil {
			t.Fatalf("%s: %v", r.Alert, err)
		}

		parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
			selector, isSelector := n.(*parser.VectorSelector)
			if !isSelector {
				return nil
			}
			labels, exists := known[selector.Name]
			if !exists || strings.Contains(selector.Name, ":") || strings.HasPrefix(selector.Name, "ALERTS") {
				t.Errorf("%s: nothing exports %s", r.Alert, selector)
			}
			for _, m := range selector.LabelMatchers {
				if m.Name != model.MetricNameLabel && !slices.Contains(labels, m.Name) {
					t.Errorf("%s: %s has no label %s", r.Alert, selector.Name, m.Name)
				}
			}
			return nil
		})
	}
}

func TestRunbookQueriesHaveAResultWhenTheirAlertFires(t *testing.T) {
	testkit.Slow(t)
	promtool := need(t, "promtool", "prometheus")
	all := readCoreCases(t)
	for _, c := range all.Cases {
		if len(c.Fires) == 0 {
			continue
		}

		test := coreTest{Name: c.Name, Interval: coreStep.String(), Input: c.input(t, all, coreJob{Name: "any", cluster: "a"})}
		for alert, at := range c.Fires {
			name, _ := parseCoreSeries(t, alert)
			test.Checks = append(test.Checks, coreCheck{Expr: "group(" + runbookQuery(t, name) + ")", At: at, Want: []coreSample{{"{}", 1}}})
		}

		var node yaml.Node
		if err := node.Encode(test); err != nil {
			t.Fatal(err)
		}
		runPromtool(t, promtool, writeTest(t, nil, model.Duration(coreStep), node))
	}
}
