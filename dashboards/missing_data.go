package dashboards

import "fmt"

// Each of these expressions has a series while some data is missing. Panels need them because a dead node or a dead cluster gives no data:
// a sum or a minimum over the rest would look healthy.
const (
	exporterIsDown  = `up{CLUSTER, job="proxmox"} == 0`
	clusterIsSilent = `max by (cluster) (up{CLUSTER, job="proxmox"}) == 0`
	quorumIsLost    = clusterIsSilent + ` or quorate:cluster_quorate{CLUSTER} == 0`
	cephIsSilent    = clusterIsSilent + ` or avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5`

	// clusterIsGone detects a dead cluster in a remote store. The Prometheus servers that write to such a store run on the cluster's nodes.
	// So a dead cluster has no series there at all, not even "up", and is recognized by having had one in the last hour. After that hour,
	// the cluster counts as removed.
	clusterIsGone = `present_over_time(up{CLUSTER, job="proxmox"}[1h]) unless on (cluster) up{job="proxmox"}`

	// offlineNodes has 1 for each node that is not a member, or that does not answer while its cluster has no quorum.
	offlineNodes = `group by (cluster, node) (quorate:node_up{CLUSTER} == 0 or quorate:node_off{CLUSTER})`
)

// unknownWord shows "unknown" for -1, which the queries return in place of a missing value.
func unknownWord() Word { return Word{-1, "unknown", purple, ""} }

// unknownWhile sets the expression that shows missing data for a tile. While it has a series, the tile is not green. The default is
// clusterIsSilent.
func (p Panel) unknownWhile(missing string) Panel { p.missing = missing; return p }

// withoutFalseGreen changes the query of a tile, so that it drops a green value while data is missing. Other values stay, because a fault
// that is known is still true if other data is missing.
func (p Panel) withoutFalseGreen() Panel {
	operator, limit := p.notGreen()
	if p.Kind != Tile || operator == "" {
		return p
	}
	// The comparison acts as a filter. "group(…)" is 1 if its argument has a series. So while data is missing, the value is compared with
	// limit, which drops the green values. With complete data, it is compared with -1, which drops nothing.
	expr := fmt.Sprintf("(%s)\n%s (%g * group(%s or %s) or -1 * group(up{CLUSTER}))", p.Queries[0].Expr, operator, limit, p.missing, clusterIsGone)
	// If only some exporters are down, the others still have data. So replace a dropped value with -1, "unknown", instead of showing the
	// text for no data.
	if p.missing == exporterIsDown {
		expr += "\nor -1 * group(" + exporterIsDown + ")"
		p.Words = append(p.Words, unknownWord())
	}
	p.Queries = []Query{{Expr: expr}}
	return p
}

// notGreen returns a PromQL comparison, such as ">= 1", that is false for the green values of the panel and true for all others. The
// operator is empty if no value is green.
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

// orAllNodes completes the query of a timeline. The expression bars selects the nodes that had a fault, and states is the metric that each
// node should have. Two kinds of bars are added. A node gets -1, "unknown", if it is offline or its exporter is down, and it lacks the
// metric although other nodes have it. A cluster that has no bar even then gets one named "all nodes".
func orAllNodes(bars, states string) string {
	return bars + `
or on (cluster, node) (
  -1 * group by (cluster, node) (quorate:instance_node{CLUSTER, node=~"$node"} and on (cluster, instance) ` + exporterIsDown + ` or ` + offlineNodes + `)
  and on (cluster) ` + states + `
  unless on (cluster, node) ` + states + `
)
or on (cluster) label_replace(min by (cluster) (` + states + `), "node", "all nodes", "", "")`
}

// onAllNodes summarizes a metric that is 0 or 1 over the chosen nodes, for each value of a label. The result is 0 if any node has 0.
// Otherwise it is 1, or 2 while an exporter is down.
func onAllNodes(metric, label string) string {
	// The second factor is 1 while all exporters are up, and 2 otherwise.
	return `min by (cluster, ` + label + `) (` + onChosenNodes(metric+`{CLUSTER}`) + `)
* on (cluster) group_left () (2 - min by (cluster) (` + onChosenNodes(`up{CLUSTER, job="proxmox"}`) + `))`
}

// onAllNodesWords are the texts for the values of onAllNodes.
func onAllNodesWords(good, bad, alert string) []Word {
	return append(upWords(good, bad, orange, alert), Word{2, "unknown on some nodes", purple, ""})
}
