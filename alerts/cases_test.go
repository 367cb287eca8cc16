package alerts

import (
	"bytes"
	"cmp"
	"os"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"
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

// A testedAlert is an alert that a case expects, or that has fired in it.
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

// unitTests reads the files in the folder tests. By default, a file tests all rules, with one evaluation in a minute.
func unitTests(t *testing.T) []unitTest {
	t.Helper()
	var all []unitTest
	for _, name := range filesNamed(t, "tests/*_test.yaml") {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}

		u := unitTest{file: name, Rules: []string{"../rules/*.yaml"}, Step: model.Duration(time.Minute)}
		decoder := yaml.NewDecoder(bytes.NewReader(text))
		decoder.KnownFields(true)
		if err := decoder.Decode(&u); err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		for i, c := range u.Tests {
			u.Tests[i].Interval = cmp.Or(c.Interval, u.Step)
		}
		all = append(all, u)
	}
	return all
}
