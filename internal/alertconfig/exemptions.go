package alertconfig

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/metricname"
)

// exemptionClause matches what withExemptions appends for a named object, also after Prometheus has reformatted it.
var exemptionClause = lazyregexp.New(`unless on ?\([\w, ]+\) (?:label_replace\()+vector\(1\)(?:, "\w+", "[^"]*", "", ""\))+`)

// withExemptions returns the expression of an alert without the exempt objects, and without the spare nodes that are shut down
// and have no guest that should run.
func (c Config) withExemptions(rule alerts.Rule, names metricname.Names) string {
	var matchers []string
	for _, o := range slices.Concat(c.changeOf(rule.Alert).exempt, c.changeOf(inhibitsFor()[rule.Alert]).exempt) {
		if o.FitsAlert(rule.Alert) { // an alert that only inhibits can lack the disk of its sender
			matchers = append(matchers, matchersOf(rule.Alert, o)...)
		}
	}
	isOnNode := func(o normal.Selector) bool { return o.Node != "" }
	if rule.Alert == "StorageUnavailable" && slices.ContainsFunc(c.changeOf(rule.Alert).exempt, isOnNode) {
		matchers = append(matchers, exemptOnEachNode(matchers))
	}
	if followsFromShutdown(rule) {
		for _, node := range c.spareNodes {
			shutDown := "max by (cluster, node) (quorate_node_failed) == 0 and " + constantMatcher(node.Cluster, "node", node.Name) +
				" unless on (cluster, node) quorate_guest_off_with_node_info"
			matchers = append(matchers, "on (cluster, node) "+rulegen.MarkAsUsers(shutDown))
		}
	}
	if matchers == nil {
		return rule.Expr
	}

	expr := "(\n  " + strings.ReplaceAll(strings.TrimSpace(rule.Expr), "\n", "\n  ") + "\n)"
	for _, m := range matchers {
		expr += "\nunless " + names.Query(m)
	}
	return expr
}

// exemptOnEachNode matches the storages that only exempt nodes have lost. If several nodes lose a storage, its alert has no label node.
func exemptOnEachNode(matchers []string) string {
	const away = "quorate:storage_away"
	notExempt := away + " unless " + strings.Join(matchers, " unless ")
	return "on (cluster, storage) " + rulegen.MarkAsUsers(away+" unless on (cluster, storage) ("+notExempt+")")
}

// followsFromShutdown reports whether an alert only says that a node is off, or that its daemons and ports do not answer.
func followsFromShutdown(rule alerts.Rule) bool {
	switch {
	case rule.Alert == "NodeNotBack", rule.Alert == "HALRMDead":
		return true
	case rule.Labels["severity"] == "info", normal.Nodes.LabelIn(rule.Alert) == "":
		return false
	}
	return slices.Contains([]string{"ceph", "exporter", "links", "network"}, rule.Labels["subject"])
}

// WithoutExemptions removes the user's exemptions and overrides from the expression of a rule. The brackets around the shipped
// expression stay.
func WithoutExemptions(expr string) string {
	return exemptionClause.ReplaceAllString(rulegen.WithoutUsersQueries(expr), "")
}
