// Package rulecases reads the tests of the shipped rules, which show the labels that each alert has.
package rulecases

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"
)

type testCase struct {
	AlertChecks []struct {
		Alertname model.LabelValue
		Alerts    []struct {
			Labels model.LabelSet `yaml:"exp_labels"`
		} `yaml:"exp_alerts"`
	} `yaml:"alert_rule_test"`
	Queries []struct {
		Samples []struct{ Labels string } `yaml:"exp_samples"`
	} `yaml:"promql_expr_test"`
}

// Alerts returns the name and the labels of each alert that a case expects. dir is the path of alerts/tests.
func Alerts(t *testing.T, dir string) (all []model.Metric) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*_test.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no rule tests in %s: %v", dir, err)
	}

	for _, name := range files {
		if filepath.Base(name) == "copied_test.yaml" { // the rules of other projects
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var file struct{ Tests []testCase }
		if err := yaml.Unmarshal(text, &file); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		for _, c := range file.Tests {
			all = append(all, c.alerts(t)...)
		}
	}
	return all
}

func (c testCase) alerts(t *testing.T) (all []model.Metric) {
	t.Helper()
	for _, check := range c.AlertChecks {
		for _, a := range check.Alerts {
			all = append(all, model.Metric(a.Labels.Merge(model.LabelSet{model.AlertNameLabel: check.Alertname})))
		}
	}

	for _, query := range c.Queries {
		for _, sample := range query.Samples {
			if !strings.HasPrefix(sample.Labels, "ALERTS{") {
				continue
			}
			alert := model.Metric{}
			for name, value := range Labels(t, sample.Labels) {
				alert[model.LabelName(name)] = model.LabelValue(value)
			}
			all = append(all, alert)
		}
	}
	return all
}

// Labels returns the labels of the alert in a series of ALERTS, including alertname.
func Labels(t *testing.T, series string) map[string]string {
	t.Helper()
	set, err := parser.NewParser(parser.Options{}).ParseMetric(series)
	if err != nil {
		t.Fatalf("%s: %v", series, err)
	}
	return set.MatchLabels(false, model.MetricNameLabel, "alertstate").Map()
}
