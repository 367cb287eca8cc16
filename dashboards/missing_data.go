package dashboards

import "fmt"

// Each of these expressions has a series while some data is missing. Panels need them because a dead node or a dead cluster gives no data:
// a sum or a minimum over the rest would look healthy.
const (
	exporterIsDown  = `up{CLUSTER, job="proxmox"} == 0`
	clusterIsSilent = `max by (cluster) (up{CLUSTER, job="proxmox"}) == 0`
	quorumIsLost    = clusterIsSilent + ` or quorate:cluster_quorate{CLUSTER} == 0`
	cephIsSilent    = clusterIsSilent + ` or avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5`
	managerIsSilent = clusterIsSilent + ` or max by (cluster) (quorate_source_up{CLUSTER, source="ceph_mgr"}) == 0`

	// quorumIsUnconfirmed is quorumIsLost for timelines: no node has answered with quorum during the whole step.
	quorumIsUnconfirmed = `up{CLUSTER, job="proxmox"} unless on (cluster) ` + clusterQuorum + ` == 1`

	// clustersAreMixed detects clusters whose targets have the same label cluster, or none. The health of one would hide faults of the other.
	clustersAreMixed = `count by (cluster) (group by (cluster, id) (pve_up{CLUSTER, id=~"cluster/.+"})) > 1`

	// clusterIsGone detects a dead cluster in a remote store. The Prometheus servers that write to such a store run on the cluster's nodes.
	// So a dead cluster has no series there at all, not even "up", and is recognized by having had one in the last hour. After that hour,
	// the cluster counts as removed.
	clusterIsGone = `present_over_time(up{CLUSTER, job="proxmox"}[1h]) unless on (cluster) up{job="proxmox"}`

	// offlineNodes has 1 for each node that is not a member, or that does not answer while its cluster has no quorum.
	offlineNodes = `group by (cluster, node) (quorate:node_up{CLUSTER} == 0 or quorate:node_off{CLUSTER})`
)

// unknownWord shows "unknown" for -1, which the queries return in place of a missing value.
func unknownWord() Word { return Word{-1, "unknown", purple, ""} }

// unknownWhile sets the expression that shows missing data for a tile or a timeline. While it has a series, the panel is not green. The
// default of a tile is clusterIsSilent.
func (p Panel) unknownWhile(missing string) Panel { p.missing = missing; return p }

// unusableData has a series while no tile of the page may be green. With the rules, an alert reports mixed clusters.
func (d Dashboard) unusableData() string {
	if d.withoutRules {
		return clusterIsGone + " or " + clustersAreMixed
	}
	return clusterIsGone
}

// withoutFalseGreen changes the query of a tile or a timeline, so that it drops a green value while data is missing. Other values stay,
// because a fault that is known is still true if other data is missing. For a tile, the expression unusable also shows missing data.
func (p Panel) withoutFalseGreen(unusable string) Panel {
	if p.missing == "" {
		return p
	}

	// The comparison acts as a filter. "group(…)" is 1 if its argument has a series. So while data is missing, the value is compared with
	// limit, which drops the green values. With complete data, it is compared with -2, which drops nothing.
	query := p.Queries[0]
	operator, limits := p.notGreen()
	for _, limit := range limits {
		other := fmt.Sprintf("(%g * group(%s or %s) or -2 * group(up{CLUSTER}))", limit, p.missing, unusable)
		if p.Kind == Timeline {
			other = fmt.Sprintf("on (cluster) group_left () (%g * group by (cluster) (%s) or -2 * group by (cluster) (up{CLUSTER}))", limit, p.missing)
		}
		query.Expr = fmt.Sprintf("(%s)\n%s %s", query.Expr, operator, other)
	}

	// If only some exporters are down, the others still have data. So replace a dropped value with -1, "unknown", instead of showing the
	// text for no data.
	if p.missing == exporterIsDown {
		query.Expr += "\nor -1 * group(" + exporterIsDown + ")"
		p.Words = append(p.Words, unknownWord())
	}
	p.Queries = []Query{query}
	return p
}

// notGreen returns PromQL comparisons, such as ">= 1". All of them are true for a value that the panel does not show in green.
func (p Panel) notGreen() (operator string, limits []float64) {
	if len(p.Steps) > 0 {
		return ">=", []float64{p.Steps[0].From}
	}
	for _, w := range p.Words {
		if w.Colour == green {
			limits = append(limits, float64(w.Value))
		}
	}
	return "!=", limits
}

// rulesTile shows whether the page has the recording rules that it needs. It also reports exporters in a job that the rules do not read.
func rulesTile() Panel {
	const about = "This dashboard needs the full set of Quorate's rules, and the scrape jobs that they read: see `quorate bundle write`. " +
		"While they are MISSING, use the dashboards for quorum, Ceph, HA and migrations, which need only the exporter."
	const expr = `0 * group(up{CLUSTER, job="proxmox"} unless on (cluster) quorate:instance_node)
or group(quorate:instance_node{CLUSTER})
or 0 * absent(group(quorate:instance_node{CLUSTER}))`
	return tile("Full rules", about, expr).words(Word{0, "MISSING", purple, ""}, Word{1, "loaded", transparent, ""})
}

// orAllNodes returns the query of a timeline for the chosen nodes. states is 1 for all that is healthy, which gets a bar only if the filter
// changed keeps it. A node gets -1, "unknown", while its exporter is down. A cluster without any bar gets one named "all nodes".
func orAllNodes(states, changed string) string {
	return `min without () ((` + states + `) != 1)
or (` + states + `) ` + changed + `
or on (cluster, node) -1 * group by (cluster, node) (` + onChosenNodes(exporterIsDown) + `) and on (cluster) quorate_network_read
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
