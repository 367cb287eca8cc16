package rulegen

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/alerts"
)

// A Threshold is a limit in an alert that users may change. Limits without a Threshold are fixed: they come from Proxmox VE or Ceph, or
// depend on each other.
type Threshold struct {
	Alert    string `yaml:"-"`
	Meaning  string // what the value measures, with its unit
	Value    float64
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
				all = append(all, threshold)
			}
		}
	}
	slices.SortFunc(all, func(a, b Threshold) int { return cmp.Compare(a.Alert, b.Alert) })
	return all
}

// thresholdFunction returns the macro $threshold(ALERT), which has the unit of the series.
func thresholdFunction(all []Threshold, changes map[string]Change) function {
	return func(arguments []string) (string, error) {
		if len(arguments) != 1 {
			return "", errors.New("it needs the name of an alert")
		}
		at := slices.IndexFunc(all, func(t Threshold) bool { return t.Alert == arguments[0] })
		if at < 0 {
			return "", fmt.Errorf("no alert %s has a threshold", arguments[0])
		}

		value := all[at].Value
		if changed := changes[arguments[0]].Threshold; changed != nil {
			value = *changed
		}

		const digits = 12 // hides rounding errors, so that 95 * 0.01 is printed as 0.95
		return strconv.FormatFloat(value*cmp.Or(all[at].Scale, 1), 'g', digits, 64), nil
	}
}
