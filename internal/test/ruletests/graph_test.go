package ruletests

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
)

// A ruleNode is a rule with the rules that it reads.
type ruleNode struct {
	located
	group       string
	interval    time.Duration
	tree        parser.Expr
	operators   int
	selectors   []*parser.VectorSelector
	readsAlerts bool
	records     []*ruleNode
	alerts      []*ruleNode // that its selectors of ALERTS can match
	inTexts     []*ruleNode // the recording rules that its annotations query
}

func (r *ruleNode) name() string { return r.Alert + r.Record }

// ruleGraph returns all rules of the bundle, in order.
func ruleGraph(t *testing.T) []*ruleNode {
	t.Helper()
	var all []*ruleNode
	for _, g := range loaded(t) {
		interval, err := model.ParseDuration(g.Interval)
		if err != nil {
			t.Fatalf("group %s: %v", g.Name, err)
		}
		for _, r := range g.Rules {
			all = append(all, &ruleNode{located: located{r, g.File}, group: g.Name, interval: time.Duration(interval)})
		}
	}

	recordName := regexp.MustCompile(`\w+(:\w+)+`)
	for _, r := range all {
		var err error
		if r.tree, err = parser.NewParser(parser.Options{}).ParseExpr(r.Expr); err != nil {
			t.Fatalf("%s: %s: %v", r.file, r.name(), err)
		}
		r.read(r.tree, all)

		names := recordName.FindAllString(r.Annotations["summary"]+" "+r.Annotations["description"], -1)
		for _, other := range all {
			if slices.Contains(names, other.Record) {
				r.inTexts = append(r.inTexts, other)
			}
		}
	}
	return all
}

// read adds what an expression has.
func (r *ruleNode) read(tree parser.Expr, all []*ruleNode) {
	parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
		switch n := n.(type) {
		case *parser.BinaryExpr:
			r.operators++
		case *parser.VectorSelector:
			r.selectors = append(r.selectors, n)
			r.link(n, all)
		}
		return nil
	})
}

// link adds the rules that a selector of r reads.
func (r *ruleNode) link(s *parser.VectorSelector, all []*ruleNode) {
	isAlerts := s.Name == "ALERTS" || s.Name == "ALERTS_FOR_STATE"
	r.readsAlerts = r.readsAlerts || isAlerts
	for _, other := range all {
		switch {
		case other.Record != "" && other.Record == s.Name:
			r.records = append(r.records, other)
		case other.Alert != "" && isAlerts && other.canMatch(s.LabelMatchers):
			r.alerts = append(r.alerts, other)
		}
	}
}

func (r *ruleNode) canMatch(matchers []*labels.Matcher) bool {
	known := map[string]string{labels.AlertName: r.Alert, "subject": r.Labels["subject"]}
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return known[m.Name] != "" && !m.Matches(known[m.Name]) })
}

// below returns the recording rules that r reads, also through others. It contains r only if r is in a loop.
func (r *ruleNode) below() map[*ruleNode]bool {
	seen := map[*ruleNode]bool{}
	var visit func(*ruleNode)
	visit = func(from *ruleNode) {
		for _, n := range from.records {
			if !seen[n] {
				seen[n] = true
				visit(n)
			}
		}
	}
	visit(r)
	return seen
}
