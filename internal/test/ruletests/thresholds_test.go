package ruletests

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/rulegen"
)

// A limit is a comparison with a constant in the expression of a core alert.
type limit struct {
	value float64
	// isHidden says that the alert's $value is not the value that was compared.
	isHidden bool
}

// constantOf returns the value of a number, or of a product such as 7 * 86400.
func constantOf(e parser.Expr) (float64, bool) {
	switch e := e.(type) {
	case *parser.NumberLiteral:
		return e.Val, true
	case *parser.BinaryExpr:
		left, isLeft := constantOf(e.LHS)
		right, isRight := constantOf(e.RHS)
		return left * right, isLeft && isRight && e.Op == parser.MUL
	}
	return 0, false
}

// counts reports whether the result of n does not depend on the values that it reads.
func counts(n parser.Node) bool {
	switch n := n.(type) {
	case *parser.AggregateExpr:
		return n.Op == parser.GROUP || n.Op == parser.COUNT
	case *parser.Call:
		return n.Func.Name == "count_over_time"
	}
	return false
}

// limitsOf returns the thresholds of a core alert. 0 and 1 are states, and a number of samples is a wait.
func limitsOf(t *testing.T, r alerts.Rule) (all []limit) {
	t.Helper()
	tree, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
	if err != nil {
		t.Fatalf("%s: %v", r.Alert, err)
	}

	parser.Inspect(tree, func(n parser.Node, parents []parser.Node) error {
		comparison, ok := n.(*parser.BinaryExpr)
		if !ok || !comparison.Op.IsComparisonOperator() || counts(comparison.LHS) {
			return nil
		}
		if value, ok := constantOf(comparison.RHS); ok && value != 0 && value != 1 {
			all = append(all, limit{value: value, isHidden: slices.ContainsFunc(parents, counts)})
		}
		return nil
	})
	return all
}

// prose returns the fixed words of an alert's texts, without its commands.
func prose(r alerts.Rule) string {
	text := templateAction.ReplaceAllString(r.Annotations["summary"]+" "+r.Annotations["description"], " ")
	return regexp.MustCompile("`[^`]*`").ReplaceAllString(text, " ")
}

// quantity returns a pattern for a number that is followed by the pattern of its unit.
func quantity(value float64, unit string) *regexp.Regexp {
	return regexp.MustCompile(`(^|[\s(])` + regexp.QuoteMeta(strconv.FormatFloat(value, 'g', 12, 64)) + unit)
}

// Users edit the thresholds of core.yaml. A copy in a text would then be false.
func TestCoreTextsHaveTheMeasuredValueAndNoThreshold(t *testing.T) {
	withoutValue := map[string]string{
		"CephOSDDown":              "2 is a state",
		"MigrationNotConverging":   "a share of the samples says nothing to the reader",
		"NodeRebootedUnexpectedly": "the limit only ends the alert",
		"QuorateExporterTooOld":    "the version of the metrics says nothing to the reader",
		"VMStoppedByError":         "the limit is a wait for one of three causes",
	}

	for _, r := range coreAlerts(t) {
		for _, l := range limitsOf(t, r) {
			for _, factor := range []float64{1, 100, 1000, 1.0 / 60, 1.0 / 3600, 1.0 / 86400} {
				if found := quantity(l.value*factor, `[ %]`).FindString(prose(r)); found != "" {
					t.Errorf("a text of %s has %s, a copy of its threshold %g: print $value", r.Alert, strings.TrimSpace(found), l.value)
				}
			}

			hasValue := strings.Contains(r.Annotations["description"], "$value") && !l.isHidden
			if !hasValue && withoutValue[r.Alert] == "" {
				t.Errorf("%s must print the value that it compares with %g: use $value, and `max by` in place of `group by`", r.Alert, l.value)
			}
		}
	}
}

func TestTextsOfTheFullSetHaveTheMeasuredValueAndNoThreshold(t *testing.T) {
	thresholds, err := rulegen.Thresholds()
	if err != nil || len(thresholds) == 0 {
		t.Fatalf("no thresholds: %v", err)
	}
	units := map[string]string{"percent": ` ?%`, "ms": ` ?ms\b`, "seconds": ` ?s(econds)?\b`, "days": ` days?\b`, "°C": ` ?°C`}

	for _, threshold := range thresholds {
		words := strings.Fields(threshold.Meaning)
		unit, hasUnit := units[words[len(words)-1]]
		if !hasUnit {
			unit = ` (times|failed|restarts|runs)\b`
		}

		for _, r := range alertRules(t) {
			if r.Alert != threshold.Alert {
				continue
			}
			if found := quantity(threshold.Value, unit).FindString(prose(r.Rule) + " " + runbooks.FirstStep(r.Alert)); found != "" {
				t.Errorf("a text of %s has %s, a copy of its threshold", r.Alert, strings.TrimSpace(found))
			}
			if !strings.Contains(r.Annotations["description"], "$value") {
				t.Errorf("the description of %s has no measured value", r.Alert)
			}
		}
	}
}
