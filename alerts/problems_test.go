package alerts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"go.yaml.in/yaml/v3"
)

const problemsFile = "rules/problems.yaml"

var alertMatcher = regexp.MustCompile(`^(\w+)\s*(=~|!~|!=|=)\s*"?(.*?)"?$`)

// promMatchers converts matchers of Alertmanager.
func promMatchers(t *testing.T, all []string) string {
	t.Helper()
	var out []string
	for _, m := range all {
		part := alertMatcher.FindStringSubmatch(m)
		if part == nil {
			t.Fatalf("%s: matcher %q cannot be read", alertmanagerConfig, m)
		}
		out = append(out, fmt.Sprintf("%s%s%q", part[1], part[2], part[3]))
	}
	return strings.Join(out, ", ")
}

// The list of effects in the rule has the conditions of the inhibition rules of Alertmanager.
func TestProblemsAreCurrent(t *testing.T) {
	const indent = "              "
	var effects []string
	for _, r := range inhibitions(t) {
		effects = append(effects, fmt.Sprintf("%squorate:alert:since{%s}\n%sand on (%s) quorate:alert:since{%s}\n",
			indent, promMatchers(t, r.Target), indent, strings.Join(r.Equal, ", "), promMatchers(t, r.Source)))
	}
	begin := `# generated from the inhibition rules in packaging/alertmanager/alertmanager.yml by "make rules"` + "\n"
	generatedBetween(t, "source/problems.yaml", begin, indent+"# end of the generated part\n", strings.Join(effects, indent+"or\n"))
}

// The dashboard shows the causes of a fault and not their effects, like the messages. These are the faults and the expectations with
// which the real Alertmanager is tested.
func TestProblemsLeaveOutWhatAlertmanagerSuppresses(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	rules := map[string]Rule{}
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
