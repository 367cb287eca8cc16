package ruletests

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// reasonToRepeat begins the comment above a check that needs the texts of an alert, although another check pins their wording.
const reasonToRepeat = "# Only in the text: "

// A wording is a part of an annotation between two actions of its template.
type wording struct{ annotation, words string }

var templateAction = regexp.MustCompile(`(?s)\{\{.*?\}\}`)

// wordingsByAlert returns the wordings of the summaries and the descriptions.
func wordingsByAlert(rules []located) map[string][]wording {
	all := map[string][]wording{}
	for _, r := range rules {
		for _, annotation := range []string{"summary", "description"} {
			for _, part := range templateAction.Split(r.Annotations[annotation], -1) {
				if words := strings.Trim(part, " \n.,:;()"); words != "" {
					all[r.Alert] = append(all[r.Alert], wording{annotation, words})
				}
			}
		}
	}
	return all
}

// A pin is a check that has the texts of an alert, and gives no reason to repeat them.
type pin struct {
	place    string
	expected []testedAlert
}

func (p pin) has(w wording) bool {
	return slices.ContainsFunc(p.expected, func(a testedAlert) bool { return strings.Contains(a.Texts[w.annotation], w.words) })
}

func pinsByAlert(t *testing.T) map[string][]pin {
	t.Helper()
	all := map[string][]pin{}
	for _, u := range unitTests(t) {
		if u.file == "../../../alerts/tests/copied_test.yaml" {
			continue
		}

		var withComments struct {
			Tests []struct {
				Alerts []yaml.Node `yaml:"alert_rule_test"`
			}
		}
		text, err := os.ReadFile(u.file)
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal(text, &withComments); err != nil {
			t.Fatalf("%s: %v", u.file, err)
		}

		for i, c := range u.Tests {
			for j, check := range c.Alerts {
				node := withComments.Tests[i].Alerts[j]
				if len(check.Expected) > 0 && !strings.Contains(node.HeadComment, reasonToRepeat) {
					all[check.Name] = append(all[check.Name], pin{fmt.Sprintf("%s:%d", u.file, node.Line), check.Expected})
				}
			}
		}
	}
	return all
}

// A change of a wording must not fail the cases that are about something else.
func TestRuleTestsPinEachWordingOnce(t *testing.T) {
	pins := pinsByAlert(t)
	for alert, wordings := range wordingsByAlert(alertRules(t)) {
		if len(pins[alert]) == 0 {
			t.Errorf("%s: no case pins its texts: add a check with exp_alerts and exp_annotations", alert)
		}

		for i, p := range pins[alert] {
			others := slices.Concat(pins[alert][:i], pins[alert][i+1:])
			isOnlyHere := func(w wording) bool {
				return p.has(w) && !slices.ContainsFunc(others, func(other pin) bool { return other.has(w) })
			}
			if len(others) > 0 && !slices.ContainsFunc(wordings, isOnlyHere) {
				t.Errorf("%s: other checks pin these wordings of %s too. Check ALERTS in promql_expr_test instead. "+
					"If no label and no record has what the case is about, write %q above the check.", p.place, alert, reasonToRepeat+"WHAT.")
			}
		}
	}
}
