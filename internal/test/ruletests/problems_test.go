package ruletests

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
)

const problemsFile = "../../../alerts/rules/problems.yaml"

// The dashboard shows the causes of a fault and not their effects, like the messages. These are the faults and the expectations with
// which the real Alertmanager is tested.
func TestProblemsLeaveOutWhatAlertmanagerSuppresses(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	rules := map[string]alerts.Rule{}
	for _, a := range alertRules(t) {
		rules[a.Alert] = a.Rule
	}
	type object = map[string]any
	var inputs, checks []object
	for _, f := range faults {
		want := []object{}
		shown := map[string]bool{}
		for _, text := range f.fires {
			name, given, err := readSeries(text)
			if err != nil {
				t.Fatal(err)
			}
			given["alertname"] = name
			given["cluster"] = f.name
			given["severity"] = rules[name].Labels["severity"]
			given["subject"] = rules[name].Labels["subject"]
			all := labels.FromMap(given)
			firing := labels.NewBuilder(all).Set("alertstate", "firing").Labels()
			inputs = append(inputs,
				object{"series": "ALERTS_FOR_STATE" + all.String(), "values": "-60"},
				object{"series": "ALERTS" + firing.String(), "values": "1"})
			row := all.MatchLabels(true, "alertname", "node", "link").String()
			if (slices.Contains(f.told, text) || slices.Contains(f.told, name)) && !shown[row] {
				shown[row] = true
				want = append(want, object{"labels": row, "value": 1})
			}
		}
		expr := fmt.Sprintf("group by (alertname, node, link) (quorate:problem{cluster=%q})", f.name)
		checks = append(checks, object{"expr": expr, "eval_time": "0s", "exp_samples": want})
	}
	ruleFile, err := filepath.Abs(problemsFile)
	if err != nil {
		t.Fatal(err)
	}
	text, err := yaml.Marshal(object{"rule_files": []string{ruleFile}, "tests": []object{{"interval": "15s", "input_series": inputs, "promql_expr_test": checks}}})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "test.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
