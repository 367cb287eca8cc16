package rulegen

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/alerts"
)

// settingsFile gets the rules that record a setting of the user. It exists with each choice of alerts. The rules get no group of their
// own, because Mimir limits the number of groups.
const settingsFile = "problems.yaml"

// AddSettingRecord adds a recording rule with a comment of one line to the generated files.
func AddSettingRecord(files map[string][]byte, rule alerts.Rule, comment string) error {
	file, err := ParseFile(files[settingsFile])
	if err != nil {
		return fmt.Errorf("rule file %s: %w", settingsFile, err)
	}
	if len(file.Groups) == 0 {
		return fmt.Errorf("rule file %s has no group for %s", settingsFile, rule.Record)
	}

	file.Groups[0].Rules = append(file.Groups[0].Rules, Rule{Rule: rule, comments: comments{above: "# " + comment}})
	header, _, _ := strings.Cut(string(files[settingsFile]), "\n")
	files[settingsFile], err = file.Marshal(header + "\n")
	return err
}

// AlertsOffRecord is a rule that lists the alerts that the user has switched off. With it, `quorate check` can distinguish rules that
// were left out on purpose from a file that is not loaded. The list is in the expression, because it can be too long for a label.
const AlertsOffRecord = "quorate:alerts_off"

// AlertsOffRule returns the rule AlertsOffRecord for the alerts with these names.
func AlertsOffRule(names []string) alerts.Rule {
	return alerts.Rule{Record: AlertsOffRecord, Expr: fmt.Sprintf(`absent(ALERTS{alertname=~%q})`, strings.Join(names, "|"))}
}

// AlertsOffIn returns the names in the expression of the rule AlertsOffRecord.
func AlertsOffIn(expr string) []string {
	_, list, _ := strings.Cut(expr, `"`)
	list, _, _ = strings.Cut(list, `"`)
	return strings.Split(list, "|")
}

// ConstantSeries returns a query for one series with the value 1. The arguments are the names and values of its labels, in turn.
func ConstantSeries(labels ...string) string {
	query := "vector(1)"
	for i := 0; i+1 < len(labels); i += 2 {
		query = fmt.Sprintf(`label_replace(%s, %q, %q, "", "")`, query, labels[i], labels[i+1])
	}
	return query
}
