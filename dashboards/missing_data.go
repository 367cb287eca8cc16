package dashboards

import "fmt"

// A sum or a minimum leaves out what gives no data, so it looks good without a dead node or a dead cluster.
// These expressions have a series while some data is missing.
const (
	exporterIsDown  = `up{CLUSTER, job="proxmox"} == 0`
	clusterIsSilent = `max by (cluster) (up{CLUSTER, job="proxmox"}) == 0`
	quorumIsLost    = clusterIsSilent + ` or quorate:cluster_quorate{CLUSTER} == 0`
	cephIsSilent    = clusterIsSilent + ` or avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5`

	// In a remote store, a dead cluster has no series at all: its pagers are dead too. The limit lets a removed cluster expire.
	clusterIsGone = `present_over_time(up{CLUSTER, job="proxmox"}[1h]) unless on (cluster) up{job="proxmox"}`

	// offlineNodes has 1 for each node that is not a member, or that does not answer while its cluster has no quorum.
	offlineNodes = `group by (cluster, node) (quorate:node_up{CLUSTER} == 0 or quorate:node_off{CLUSTER})`
)

// unknownWord is for the value -1.
func unknownWord() Word { return Word{-1, "unknown", purple, ""} }

// unknownWhile names the data that a tile needs to be green. The default is clusterIsSilent.
func (p Panel) unknownWhile(missing string) Panel { p.missing = missing; return p }

// withoutFalseGreen removes the green values of a tile while data is missing. Other values stay: a known fault is still one.
func (p Panel) withoutFalseGreen() Panel {
	operator, limit := p.notGreen()
	if p.Kind != Tile || operator == "" {
		return p
	}
	// With complete data, the comparison is with -1, which each value passes.
	expr := fmt.Sprintf("(%s)\n%s (%g * group(%s or %s) or -1 * group(up{CLUSTER}))", p.Queries[0].Expr, operator, limit, p.missing, clusterIsGone)
	if p.missing == exporterIsDown { // the other exporters still have a value
		expr += "\nor -1 * group(" + exporterIsDown + ")"
		p.Words = append(p.Words, unknownWord())
	}
	p.Queries = []Query{{Expr: expr}}
	return p
}

// notGreen returns the comparison that is true for all values but the green ones. The operator is empty if none is green.
func (p Panel) notGreen() (operator string, limit float64) {
	if len(p.Steps) > 0 {
		return ">=", p.Steps[0].From
	}
	for _, w := range p.Words {
		if w.Colour == green {
			return "!=", float64(w.Value)
		}
	}
	return "", 0
}

// orAllNodes adds a bar with unknownWord for each node that has none of the states, in a cluster that has some.
// One bar for all nodes appears only in an otherwise empty panel.
func orAllNodes(bars, states string) string {
	return bars + `
or on (cluster, node) (
  -1 * group by (cluster, node) (quorate:instance_node{CLUSTER, node=~"$node"} and on (cluster, instance) ` + exporterIsDown + ` or ` + offlineNodes + `)
  and on (cluster) ` + states + `
  unless on (cluster, node) ` + states + `
)
or on (cluster) label_replace(min by (cluster) (` + states + `), "node", "all nodes", "", "")`
}

// onAllNodes has the lowest value of a metric that is 0 or 1, by a label. It is 2 in place of 1 while an exporter is down.
func onAllNodes(metric, label string) string {
	return `min by (cluster, ` + label + `) (` + onChosenNodes(metric+`{CLUSTER}`) + `)
* on (cluster) group_left () (2 - min by (cluster) (` + onChosenNodes(`up{CLUSTER, job="proxmox"}`) + `))`
}

// onAllNodesWords are the values of onAllNodes.
func onAllNodesWords(good, bad, alert string) []Word {
	return append(upWords(good, bad, orange, alert), Word{2, "unknown on some nodes", purple, ""})
}
