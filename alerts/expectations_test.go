package alerts

import (
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"
)

// playCases runs the cases of a file, and returns their differences from the expectations.
//
// promtool can only compare all texts of an alert in full. So it gets the cases without their expected alerts, and prints each alert
// that fires as a failure. These alerts are compared here.
func playCases(t *testing.T, promtool string, u unitTest, graph []*ruleNode) (differences []string) {
	t.Helper()
	loaded := inFiles(t, graph, u.Rules)
	var files []string
	for i, c := range u.Tests {
		played := promtoolCase{Name: strconv.Itoa(i), Interval: c.Interval, Input: c.Input, Checks: c.Checks}
		for _, check := range c.Alerts {
			played.Alerts = append(played.Alerts, alertCheck{At: check.At, Name: check.Name})
		}
		files = append(files, writeCase(t, rulesOfCase(t, c, loaded, u.Order), u.Step, played))
	}

	out, err := promtoolOutput(t, promtool, files)
	fired := readFired(t, out)
	otherOutput := strings.TrimSpace(firedBlock.ReplaceAllString(out, ""))
	var exit *exec.ExitError
	failsOnlyByAlerts := errors.As(err, &exit) && exit.ExitCode() == 1 && len(fired) > 0 && otherOutput == ""
	if err != nil && !failsOnlyByAlerts {
		differences = append(differences, fmt.Sprintf("promtool test rules: %v\n%s", err, otherOutput))
	}

	for i, c := range u.Tests {
		for _, check := range c.Alerts {
			got := fired[checkKey{strconv.Itoa(i), check.Name, check.At.String()}]
			if !areExpected(got, check.Expected, fixedTextsOf(graph, check.Name)) {
				differences = append(differences, fmt.Sprintf("%s: %s at %s\nwant:\n%sgot:\n%s",
					c.Name, check.Name, check.At, asYAML(t, check.Expected), asYAML(t, got)))
			}
		}
	}
	return differences
}

// A checkKey identifies an entry of alert_rule_test in the output of promtool.
type checkKey struct{ caseName, alert, at string }

var (
	firedBlock = regexp.MustCompile(`name: (\d+),\s+alertname: (\w+), time: (\w+),\s+exp:\[\],\s+got:\[\n(?s:.*?)\n *\]`)
	firedAlert = regexp.MustCompile(`Labels:(\{.*\})\s+Annotations:(\{.*\})`)
)

// readFired returns the alerts that promtool has printed, without the label and the annotation that only repeat their name.
func readFired(t *testing.T, out string) map[checkKey][]testedAlert {
	t.Helper()
	read := func(text, without string) map[string]string {
		set, err := parser.NewParser(parser.Options{}).ParseMetric(text)
		if err != nil {
			t.Fatalf("promtool has printed %s: %v", text, err)
		}
		return set.MatchLabels(false, without).Map()
	}

	fired := map[checkKey][]testedAlert{}
	for _, block := range firedBlock.FindAllStringSubmatch(out, -1) {
		var all []testedAlert
		for _, alert := range firedAlert.FindAllStringSubmatch(block[0], -1) {
			all = append(all, testedAlert{read(alert[1], "alertname"), read(alert[2], "runbook_url")})
		}
		if len(all) == 0 {
			t.Fatalf("promtool has printed alerts in an unknown format:\n%s", block[0])
		}
		fired[checkKey{block[1], block[2], block[3]}] = all
	}
	return fired
}

// areExpected compares all labels of some alerts, and those texts that the expectations have.
func areExpected(got, expected []testedAlert, fixed map[string]fixedTexts) bool {
	remaining := slices.Clone(got)
	for _, want := range expected {
		i := slices.IndexFunc(remaining, func(a testedAlert) bool { return maps.Equal(a.Labels, want.Labels) })
		if i < 0 {
			return false
		}
		for name, pattern := range want.Texts {
			if !fixed[name].matches(pattern, remaining[i].Texts[name]) {
				return false
			}
		}
		remaining = slices.Delete(remaining, i, i+1)
	}
	return len(remaining) == 0
}

func asYAML(t *testing.T, all []testedAlert) []byte {
	t.Helper()
	text, err := yaml.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestAWrongExpectationFails(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	rule := Rule{Alert: "Hot", Expr: "heat > 80", Annotations: map[string]string{"summary": `The "CPU" has {{ $value }} °C`}}
	graph := []*ruleNode{{located: located{rule, "hardware.yaml"}, group: "heat"}}
	const right = `
- input_series: [{series: 'heat{node="a"}', values: 20 90}]
  interval: 1m
  alert_rule_test:
  - {eval_time: 0s, alertname: Hot}
  - {eval_time: 1m, alertname: Hot, exp_alerts: [{exp_labels: {node: a}, exp_annotations: {summary: … 90 °C}}]}
  promql_expr_test: [{expr: sum(heat), exp_samples: [{value: 20}]}]
`
	for _, c := range []struct {
		old, new    string
		differences int
	}{
		{"", "", 0},
		{", exp_annotations: {summary: … 90 °C}", "", 0},
		{"20 90", "20 20", 1},
		{"20 90", "20 95", 1},
		{"0s", "2m", 1},
		{"{node: a}", "{}", 1},
		{"summary", "title", 1},
		{"value: 20", "value: 21", 1},
	} {
		u := unitTest{Rules: []string{"../rules/hardware.yaml"}, Step: model.Duration(time.Minute)}
		if err := yaml.Unmarshal([]byte(strings.Replace(right, c.old, c.new, 1)), &u.Tests); err != nil {
			t.Fatal(err)
		}
		if got := playCases(t, promtool, u, graph); len(got) != c.differences {
			t.Errorf("with %q for %q, want %d differences, got %q", c.new, c.old, c.differences, got)
		}
	}
}
