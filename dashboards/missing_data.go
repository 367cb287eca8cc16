package dashboards

import "fmt"

// A sum or a minimum ignores a dead node or a dead cluster, because these give no data, and so it looks healthy.
// Each of these expressions has a series while some data is missing.
const (
	exporterIsDown  = `up{CLUSTER, job="proxmox"} == 0`
	clusterIsSilent = `max by (cluster) (up{CLUSTER, job="proxmox"}) == 0`
	quorumIsLost    = clusterIsSilent + ` or quorate:cluster_quorate{CLUSTER} == 0`
	cephIsSilent    = clusterIsSilent + ` or avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5`

	// clusterIsGone detects a dead cluster in a remote store. It has no series there, not even up, because the Prometheus servers that
	// write them run on its nodes. After one hour, the cluster counts as removed.
	clusterIsGone = `present_over_time(up{CLUSTER, job="proxmox"}[1h]) unless on (cluster) up{job="proxmox"}`

	// offlineNodes has 1 for each node that is not a member, or that does not answer while its cluster has no quorum.
	offlineNodes = `group by (cluster, node) (quorate:node_up{CLUSTER} == 0 or quorate:node_off{CLUSTER})`
)

// unknownWord shows "unknown" for -1, which the queries return in place of a missing value.
func unknownWord() Word { return Word{-1, "unknown", purple, ""} }

// unknownWhile keeps a tile from being green while the expression missing has a series. The default is clusterIsSilent.
func (p Panel) unknownWhile(missing string) Panel { p.missing = missing; return p }

// withoutFalseGreen changes the query of a tile, so that it drops a green value while data is missing. Other values stay, because a known
// fault is a fault in any case.
func (p Panel) withoutFalseGreen() Panel {
	operator, limit := p.notGreen()
	if p.Kind != Tile || operator == "" {
		return p
	}
	// While data is missing, the value is compared with limit, which drops the green values. With complete data, it is compared with -1,
	// which drops nothing.
	expr := fmt.Sprintf("(%s)\n%s (%g * group(%s or %s) or -1 * group(up{CLUSTER}))", p.Queries[0].Expr, operator, limit, p.missing, clusterIsGone)
	if p.missing == exporterIsDown { // the other exporters have values, so show "unknown" and not the text for no data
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

// orAllNodes completes the query of a timeline. bars selects the nodes that had a fault, and states is the metric that each node should
// have. A node that is offline or whose exporter is down gets an "unknown" bar if it lacks that metric while other nodes have it. A cluster
// without any bar gets one bar named "all nodes".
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
	return `min by (cluster, ` + label + `) (` + onChosenNodes(metric+`{CLUSTER}`) + `)
* on (cluster) group_left () (2 - min by (cluster) (` + onChosenNodes(`up{CLUSTER, job="proxmox"}`) + `))`
}

// onAllNodesWords are the texts for the values of onAllNodes.
func onAllNodesWords(good, bad, alert string) []Word {
	return append(upWords(good, bad, orange, alert), Word{2, "unknown on some nodes", purple, ""})
}
