package ruletests

import (
	"bytes"
	"cmp"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/test/rulecases"
)

// A testFile is a file for promtool. A case is of the type C.
type testFile[C yaml.Node | promtoolCase] struct {
	file  string
	Rules []string       `yaml:"rule_files"`
	Step  model.Duration `yaml:"evaluation_interval"`
	Order []string       `yaml:"group_eval_order"`
	Tests []C            `yaml:"tests"`
}

// A unitTest is a file in the folder tests.
type unitTest = testFile[promtoolCase]

type promtoolCase struct {
	Name     string          `yaml:"name"`
	Interval model.Duration  `yaml:"interval"`
	Input    []inputSeries   `yaml:"input_series"`
	Alerts   []alertCheck    `yaml:"alert_rule_test"`
	Checks   []promtoolCheck `yaml:"promql_expr_test"`
}

type inputSeries struct {
	Series string `yaml:"series"`
	Values string `yaml:"values"`
}

type alertCheck struct {
	At       model.Duration `yaml:"eval_time"`
	Name     string         `yaml:"alertname"`
	Expected []testedAlert  `yaml:"exp_alerts"`
}

// A testedAlert is an alert that a case expects.
type testedAlert struct {
	Labels map[string]string `yaml:"exp_labels,flow"`
	Texts  map[string]string `yaml:"exp_annotations,omitempty"`
}

type promtoolCheck struct {
	Expr string           `yaml:"expr"`
	At   model.Duration   `yaml:"eval_time"`
	Want []promtoolSample `yaml:"exp_samples"`
}

type promtoolSample struct {
	Labels string  `yaml:"labels"`
	Value  float64 `yaml:"value"`
}

var firingQuery = regexp.MustCompile(`^ALERTS\{alertname="(\w+)", ?alertstate="firing"\}$`)

// alertChecks returns the entries of alert_rule_test and the queries for one firing alert, the earliest first.
func (c promtoolCase) alertChecks(t *testing.T) []alertCheck {
	t.Helper()
	all := slices.Clone(c.Alerts)
	for _, query := range c.Checks {
		match := firingQuery.FindStringSubmatch(query.Expr)
		if match == nil {
			continue
		}
		check := alertCheck{At: query.At, Name: match[1]}
		for _, sample := range query.Want {
			check.Expected = append(check.Expected, testedAlert{Labels: rulecases.Labels(t, sample.Labels)})
		}
		all = append(all, check)
	}

	slices.SortStableFunc(all, func(a, b alertCheck) int { return cmp.Compare(a.At, b.At) })
	return all
}

// unitTests reads the files in the folder tests.
func unitTests(t *testing.T) []unitTest {
	t.Helper()
	var all []unitTest
	for _, name := range filesNamed(t, "../../../alerts/tests/*_test.yaml") {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}

		u := unitTest{file: name, Step: model.Duration(time.Minute)}
		decoder := yaml.NewDecoder(bytes.NewReader(text))
		decoder.KnownFields(true)
		if err := decoder.Decode(&u); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		if len(u.Rules) == 0 || slices.ContainsFunc(u.Tests, func(c promtoolCase) bool { return c.Interval == 0 }) {
			t.Fatalf("%s: give the file rule_files, and each case an interval", name)
		}
		all = append(all, u)
	}
	return all
}
