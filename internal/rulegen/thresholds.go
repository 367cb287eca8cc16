package rulegen

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/alerts"
)

// A Threshold is the limit of an alert that users may change. The other limits are those of Proxmox VE and Ceph, or depend on each other.
type Threshold struct {
	Alert    string `yaml:"-"`
	Meaning  string // with the unit
	Value    float64
	Min, Max float64
	Scale    float64 // from the unit of the user to that of the series; 0 means 1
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

// thresholdFunctions returns $threshold(ALERT) for expressions, and $threshold_text(ALERT), which has the unit of the user.
func thresholdFunctions(all []Threshold, changes map[string]Change) (inSeries, inText function) {
	format := func(arguments []string, scaled bool) (string, error) {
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
		if scaled {
			value *= cmp.Or(all[at].Scale, 1)
		}

		const digits = 12 // 95 * 0.01 must be 0.95
		return strconv.FormatFloat(value, 'g', digits, 64), nil
	}

	inSeries = func(arguments []string) (string, error) { return format(arguments, true) }
	inText = func(arguments []string) (string, error) { return format(arguments, false) }
	return inSeries, inText
}
