package alerts

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/promql/parser"
)

// Rules that keep state work only on Prometheus, and a user cannot change an alert with many operators.
const (
	maxSelfReaders     = 0  // recording rules that read themselves, also through other recording rules
	maxAlertsReaders   = 2  // of ALERTS or ALERTS_FOR_STATE: the list of problems, and the name that a disk had at the start of its alert
	maxMedianOperators = 23 // binary operators of an alert with its recording rules
	maxOperators       = 295
)

// With -v, it prints the figures of each alert.
func TestRulesArePlain(t *testing.T) {
	var selfReaders, alertsReaders []string
	var operators []int
	var table strings.Builder
	for _, r := range ruleGraph(t) {
		below := r.below()
		if below[r] {
			selfReaders = append(selfReaders, r.file+": "+r.Record)
		}
		if r.readsAlerts {
			alertsReaders = append(alertsReaders, r.file+": "+r.Alert+r.Record)
		}
		if r.Alert == "" {
			continue
		}
		total := r.operators
		for n := range below {
			total += n.operators
		}
		operators = append(operators, total)
		fmt.Fprintf(&table, "%-22s %-36s %5d %5d %5d\n", r.file, r.Alert, r.operators, total, len(below))
	}
	t.Logf("operators of each alert, the same with its recording rules, and the number of these:\n%s", &table)
	t.Logf("read themselves:\n%s", strings.Join(selfReaders, "\n"))
	t.Logf("read ALERTS or ALERTS_FOR_STATE:\n%s", strings.Join(alertsReaders, "\n"))

	slices.Sort(operators)
	check := func(what string, have, limit int) {
		t.Logf("%s: %d", what, have)
		if have > limit {
			t.Errorf("%s: %d is above the limit of %d", what, have, limit)
		}
	}
	check("rules that read themselves", len(selfReaders), maxSelfReaders)
	check("rules that read ALERTS or ALERTS_FOR_STATE", len(alertsReaders), maxAlertsReaders)
	check("operators of the median alert", operators[len(operators)/2], maxMedianOperators)
	check("operators of the largest alert", slices.Max(operators), maxOperators)
}

// A ruleNode is a rule with the rules that its expression reads.
type ruleNode struct {
	located
	group       string
	operators   int
	readsAlerts bool
	records     []*ruleNode
}

// ruleGraph returns all rules of the bundle, in order.
func ruleGraph(t *testing.T) []*ruleNode {
	t.Helper()
	var all []*ruleNode
	for _, g := range loaded(t) {
		for _, r := range g.Rules {
			all = append(all, &ruleNode{located: located{r, g.File}, group: g.Name})
		}
	}
	for _, r := range all {
		tree, err := parser.NewParser(parser.Options{}).ParseExpr(r.Expr)
		if err != nil {
			t.Fatalf("%s: %s%s: %v", r.file, r.Alert, r.Record, err)
		}
		parser.Inspect(tree, func(n parser.Node, _ []parser.Node) error {
			switch n := n.(type) {
			case *parser.BinaryExpr:
				r.operators++
			case *parser.VectorSelector:
				r.link(n, all)
			}
			return nil
		})
	}
	return all
}

// link adds the rules that a selector of r reads.
func (r *ruleNode) link(s *parser.VectorSelector, all []*ruleNode) {
	if s.Name == "ALERTS" || s.Name == "ALERTS_FOR_STATE" {
		r.readsAlerts = true
	}
	for _, other := range all {
		if other.Record != "" && other.Record == s.Name {
			r.records = append(r.records, other)
		}
	}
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
