package operation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// A Budget has the longest allowed durations, by the name of the measurement: downtime, duration, recovery, …
type Budget map[string]time.Duration

// ParseBudget parses a text such as "downtime=500ms,duration=10m". known are the allowed names.
func ParseBudget(text string, known ...string) (Budget, error) {
	b := Budget{}
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }) {
		if len(known) == 0 {
			return nil, &UsageError{Text: fmt.Sprintf("--budget %s: this operation has no budgets", part)}
		}

		name, value, _ := strings.Cut(part, "=")
		d, err := human.ParseDuration(value)
		if !slices.Contains(known, name) || err != nil || d <= 0 {
			return nil, &UsageError{Text: fmt.Sprintf("--budget %s: use NAME=DURATION, such as %s=500ms; the names are %s",
				part, known[0], strings.Join(known, ", "))}
		}
		b[name] = d
	}
	return b, nil
}

// Exceeded returns a line for each measurement that took longer than its budget, or that has a budget but was not measured.
func Exceeded(b Budget, measured map[string]*Seconds) (out []string) {
	for _, name := range slices.Sorted(maps.Keys(b)) {
		switch took := measured[name]; {
		case took == nil:
			out = append(out, fmt.Sprintf("%s: not measured, budget %s", name, b[name]))
		case took.Duration() > b[name]:
			out = append(out, fmt.Sprintf("%s: %s, budget %s", name, took, b[name]))
		}
	}
	return out
}
