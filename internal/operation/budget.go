package operation

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// A Budget is how long things may take, by the name of what is measured: downtime, duration, recovery, …
type Budget map[string]time.Duration

// ParseBudget reads "downtime=500ms,duration=10m".
func ParseBudget(text string, known ...string) (Budget, error) {
	b := Budget{}
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }) {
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

// Exceeded says what took too long. This includes what was not measured.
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
