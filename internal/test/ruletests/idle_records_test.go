package ruletests

import (
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/quorate/quorate/alerts"
)

// withoutIdleRecords leaves out the recording rules that can have no result with some input, whatever its values are. promtool prints and
// parses each rule in each step, so a rule without input costs nearly as much as any other.
func withoutIdleRecords(t *testing.T, groups []alerts.Group, input []inputSeries) (kept []alerts.Group) {
	t.Helper()
	possible := possibleSeries{written: map[string]bool{"ALERTS": true, "ALERTS_FOR_STATE": true}}
	for _, in := range input {
		series, err := parser.NewParser(parser.Options{}).ParseMetric(in.Series)
		if err != nil {
			t.Fatalf("%s: %v", in.Series, err)
		}
		possible.input = append(possible.input, series)
	}

	idle := map[string]parser.Expr{}
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Record != "" {
				idle[r.Record] = parseQuery(t, r.Expr)
			}
		}
	}

	for changed := true; changed; {
		changed = false
		for name, tree := range idle {
			if possible.mayHaveResult(tree) {
				possible.written[name] = true
				delete(idle, name)
				changed = true
			}
		}
	}

	for _, g := range groups {
		g.Rules = slices.DeleteFunc(slices.Clone(g.Rules), func(r alerts.Rule) bool {
			return idle[r.Record] != nil && !possible.mayFailToJoin(idle[r.Record])
		})
		kept = append(kept, g)
	}
	return kept
}

// possibleSeries are the series that can exist in a case.
type possibleSeries struct {
	input   []labels.Labels
	written map[string]bool // by rules, with any labels
}

// mayHaveResult is false only if the result of an expression is always empty.
func (p possibleSeries) mayHaveResult(expr parser.Expr) bool {
	switch e := expr.(type) {
	case *parser.VectorSelector:
		return e.Name == "" || p.written[e.Name] || slices.ContainsFunc(p.input, func(series labels.Labels) bool {
			return !slices.ContainsFunc(e.LabelMatchers, func(m *labels.Matcher) bool { return !m.Matches(series.Get(m.Name)) })
		})
	case *parser.MatrixSelector:
		return p.mayHaveResult(e.VectorSelector)
	case *parser.SubqueryExpr:
		return p.mayHaveResult(e.Expr)
	case *parser.ParenExpr:
		return p.mayHaveResult(e.Expr)
	case *parser.AggregateExpr:
		return p.mayHaveResult(e.Expr)
	case *parser.Call:
		needsNoSeries := len(e.Args) == 0 || e.Func.Name == "scalar" || strings.HasPrefix(e.Func.Name, "absent")
		return needsNoSeries || p.mayHaveResult(e.Args[0])
	case *parser.BinaryExpr:
		switch e.Op {
		case parser.LOR:
			return p.mayHaveResult(e.LHS) || p.mayHaveResult(e.RHS)
		case parser.LUNLESS:
			return p.mayHaveResult(e.LHS)
		}
		return p.mayHaveResult(e.LHS) && p.mayHaveResult(e.RHS)
	}
	return true
}

// mayFailToJoin reports whether a part of an expression joins series. Duplicates are an error there, even if the whole result is empty.
func (p possibleSeries) mayFailToJoin(node parser.Node) bool {
	if e, is := node.(*parser.BinaryExpr); is && e.VectorMatching != nil && !e.Op.IsSetOperator() && p.mayHaveResult(e) {
		return true
	}
	return slices.ContainsFunc(parser.Children(node), p.mayFailToJoin)
}

func TestOnlyRecordsWithoutInputAreLeftOut(t *testing.T) {
	for query, isKept := range map[string]bool{
		`there{a="1"} > 5`:                   true,
		`missing or there`:                   true,
		`there unless missing`:               true,
		`absent(missing)`:                    true,
		`vector(scalar(missing))`:            true,
		`quantile_over_time(0.5, there[5m])`: true,
		`time() - later:record`:              true,
		`{__name__=~"later:.+"}`:             true,
		`ALERTS`:                             true,
		`there * there and missing`:          true,
		`there{a="2"}`:                       false,
		`there and missing`:                  false,
		`missing unless there`:               false,
		`sum(rate(missing[5m])) + 1`:         false,
		`missing or the:record`:              false,
	} {
		groups := []alerts.Group{{Rules: []alerts.Rule{{Record: "the:record", Expr: query}, {Record: "later:record", Expr: "there"}}}}
		kept := withoutIdleRecords(t, groups, []inputSeries{{Series: `there{a="1"}`}})[0].Rules
		if got := len(kept) == 2; got != isKept {
			t.Errorf("%s is kept: %t, want %t", query, got, isKept)
		}
	}
}
