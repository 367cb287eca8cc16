package rulegen

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig/normal"
)

// A Threshold is a limit in an alert that users may change. Limits without a Threshold are fixed: they come from Proxmox VE or Ceph, or
// depend on each other.
type Threshold struct {
	Alert    string  `yaml:"-"`
	Meaning  string  // what the value measures, with its unit
	Value    float64 // the source leaves it out if the exporter has the same limit
	Min, Max float64
	Scale    float64 // the factor from the user's unit to that of the series; 0 means 1
}

// Thresholds returns all thresholds in the order of the alerts' names.
func Thresholds() ([]Threshold, error) {
	files, err := readSource(alerts.Source())
	return thresholdsOf(files), err
}

func thresholdsOf(files []sourceFile) []Threshold {
	var all []Threshold
	for _, file := range files {
		for _, rule := range file.allRules() {
			if rule.Threshold != nil {
				threshold := *rule.Threshold
				threshold.Alert = rule.Alert
				if limit, isOfExporter := normal.LimitOf(rule.Alert); isOfExporter && threshold.Value == 0 {
					threshold.Value = limit.Default
				}
				all = append(all, threshold)
			}
		}
	}
	slices.SortFunc(all, func(a, b Threshold) int { return cmp.Compare(a.Alert, b.Alert) })
	return all
}

// thresholdFunction returns the macro $threshold(ALERT), which has the unit of the series. An alert that can have overrides calls
// $threshold(ALERT, VALUES), where VALUES is the query that is compared. With overrides, the result has a series for each of its series.
func thresholdFunction(all []Threshold, changes map[string]Change) function {
	return func(arguments []string) (string, error) {
		if len(arguments) == 0 {
			return "", errors.New("it needs the name of an alert")
		}
		alert := arguments[0]
		at := slices.IndexFunc(all, func(t Threshold) bool { return t.Alert == alert })
		if at < 0 {
			return "", fmt.Errorf("no alert %s has a threshold", alert)
		}
		if _, hasOverrides := normal.LimitOf(alert); hasOverrides != (len(arguments) == 2) {
			return "", fmt.Errorf("%s: give the compared query as a second argument if, and only if, the exporter has this limit", alert)
		}

		number := func(value float64) string {
			const digits = 12 // hides rounding errors, so that 95 * 0.01 is printed as 0.95
			return strconv.FormatFloat(value*cmp.Or(all[at].Scale, 1), 'g', digits, 64)
		}
		change := changes[alert]
		forAll := number(*cmp.Or(change.Threshold, &all[at].Value))
		if change.Overrides == nil {
			return forAll, nil
		}

		var choices []string
		for _, o := range change.Overrides {
			choices = append(choices, fmt.Sprintf("%s * %s and %s", number(o.Threshold), ones(arguments[1]), o.Matcher))
		}
		choices = append(choices, forAll+" * "+ones(arguments[1]))
		return MarkAsUsers(strings.Join(choices, " or ")), nil
	}
}

// ones returns a query that gives each series of another one the value 1.
func ones(query string) string { return "group without () (" + query + ")" }
