package dashboards

import (
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// For a week of 500 guests, each selector that matches all of them costs about half a second. See preselection.
func TestNoOpenPanelReadsAllGuestsForTheWholeRange(t *testing.T) {
	series := seriesOfOneGuest(t)
	check := func(where, expr string, isGraph bool) {
		for _, s := range selectorsOfTheWholeRange(t, expr, isGraph) {
			if slices.ContainsFunc(series, func(one labels.Labels) bool { return selects(s, one) }) {
				t.Errorf("%s reads %s of each guest", where, s.Name)
			}
		}
	}

	for _, p := range pages(t) {
		for _, d := range p.Panels { // without those of collapsed rows
			for _, q := range d.Targets {
				check(p.UID+": "+d.Title, q.Expr, q.Range)
			}
		}
		for _, a := range p.Annotations.List {
			check(p.UID+": "+a.Name, a.Expr, true)
		}
		for _, v := range p.Templating.List {
			if query, _ := v.Query.(string); queryResult.MatchString(query) {
				check(p.UID+": "+v.Name, queryResult.ReplaceAllString(query, "$1"), false)
			}
		}
	}
}

// seriesOfOneGuest returns what one exporter has recorded about a VM under HA.
func seriesOfOneGuest(t *testing.T) (all []labels.Labels) {
	t.Helper()
	for _, r := range readWalk(t).series {
		if !strings.Contains(r.labels, walkNode) || !strings.Contains(r.labels, `id="qemu/102"`) {
			continue
		}
		one, err := parser.NewParser(parser.Options{}).ParseMetric(r.name + "{" + r.labels + "}")
		if err != nil {
			t.Fatal(err)
		}
		if isAlwaysThere := strings.HasPrefix(r.values, "_ ") && !strings.HasPrefix(r.values, "_ _"); isAlwaysThere {
			all = append(all, one)
		}
	}
	if len(all) < 20 {
		t.Fatalf("the guest has only %d series", len(all))
	}
	return all
}

func selectorsOfTheWholeRange(t *testing.T, expr string, isGraph bool) (all []*parser.VectorSelector) {
	t.Helper()
	const wholeRange = 2222222 // milliseconds, as plain writes $__range
	tree, err := parser.NewParser(parser.Options{}).ParseExpr(plain.Replace(expr))
	if err != nil {
		t.Fatal(err)
	}

	parser.Inspect(tree, func(n parser.Node, path []parser.Node) error {
		s, isSelector := n.(*parser.VectorSelector)
		if !isSelector {
			return nil
		}

		isPinned, spansRange := s.StartOrEnd != 0, false
		for _, outer := range path {
			switch outer := outer.(type) {
			case *parser.SubqueryExpr:
				isPinned = isPinned || outer.StartOrEnd != 0
				spansRange = spansRange || outer.Range.Milliseconds() == wholeRange
			case *parser.MatrixSelector:
				spansRange = spansRange || outer.Range.Milliseconds() == wholeRange
			}
		}
		if spansRange || isGraph && !isPinned {
			all = append(all, s)
		}
		return nil
	})
	return all
}

// selects reports whether a selector matches a series, with All chosen in each menu. No preselection has its guest.
func selects(s *parser.VectorSelector, series labels.Labels) bool {
	return !slices.ContainsFunc(s.LabelMatchers, func(m *labels.Matcher) bool {
		isMenu := strings.HasPrefix(m.Value, "$") && !slices.Contains([]string{topCPU, topMemory, haBars}, m.Value[1:])
		return !isMenu && !m.Matches(series.Get(m.Name))
	})
}
