package dashboards

import (
	"fmt"
	"strings"
)

// These expressions are shared by several pages. CLUSTER stands for the label matcher of the clusters that the user has chosen. An
// expression first aggregates the exporters of each cluster, and only then the clusters.
//
// If a series ends during a restart of Prometheus, it gets no staleness marker, and queries return its last value for 5 more minutes.
// Several expressions filter out such values.
//
// In "a == 0 or on (cluster) b", VictoriaMetrics 1.79 gives the value of b to the series that the comparison has dropped. An aggregation
// around the comparison prevents that.
//
// A call such as $witnessed(…) is a macro of alerts/source/witness.yaml, which defines the exporters whose values count.

const (
	// unlessDown drops the series of targets that do not answer. It is for the metrics that an exporter has about its own node.
	unlessDown = ` unless on (cluster, job, instance) up == 0`

	// clusterQuorum is 1 if a node that answers has quorum, and 0 if none has. Exporters outside of the cluster have only pve_up.
	clusterQuorum = `max by (cluster) ((pve_cluster_quorum{CLUSTER} or on (cluster) pve_up{CLUSTER, id=~"cluster/.+"})` + unlessDown + `)`

	// quorumNow is 0 if no node of a cluster has quorum. It ignores exporters that are down: if one fails while Prometheus restarts,
	// Prometheus still returns its last values for 5 minutes.
	quorumNow = `min(max by (cluster) (pve_cluster_quorum{CLUSTER} unless on (cluster, job, instance) (up == 0)))`

	// nodeLossTolerated is 2 if every cluster survives the loss of any node, and 1 if that is unknown. It is 0 if a cluster would not
	// survive, or has no quorum. A cluster without a forecast gets the value of corosync_quorate, which is that 1 or 0.
	nodeLossTolerated = `min(
  min by (cluster) (quorate_node_loss_tolerated{CLUSTER}) * 2
  or on (cluster)
  max by (cluster) (corosync_quorate{CLUSTER})
)`

	// nodeUp is 0 if corosync or Proxmox VE shows a node as offline. Proxmox VE also does so if only the cluster file system of the node
	// does not answer.
	nodeUp = `min by (cluster, node) (
  quorate:node_up{CLUSTER}
  or
  label_replace(
    max by (cluster, id) (pve_up{CLUSTER, id=~"node/.+"} and on (cluster, instance) (pve_up{id=~"cluster/.+"} == 1)),
    "node", "$1", "id", "node/(.+)"
  )
)`

	// nodesDown is the number of nodes that are down. Like the alert NodeDown, it omits nodes that are shut down or in maintenance mode. In
	// a cluster without quorum, it counts the nodes that do not answer.
	nodesDown = `sum(
  (` + nodeUp + ` == bool 0)
  unless on (cluster, node) quorate:node_left
  unless on (cluster, node) quorate:node_maintenance
  or on (cluster, node) ` + silentNodes + ` unless (present_over_time(quorate:node_maintenance[1d]) and last_over_time(quorate:node_excused[1d]) == 1)
)`

	// silentNodes has 1 for each node that does not answer while its cluster has no quorum.
	silentNodes = `(quorate:node_off{CLUSTER} unless on (cluster) quorate:node_up)`

	// nodeStates has the state of each node, as a number that nodeWords translates. "* 0 + N" gives a series the value N, and the first
	// branch that has the node wins.
	nodeStates = `(quorate:node_left{CLUSTER} or on (cluster, node) quorate:node_maintenance{CLUSTER}) * 0 + 2
or on (cluster, node)
` + nodeUp + `
or on (cluster, node) ` + silentNodes + ` * 0 + 3
or on (cluster, node) (group by (cluster, node) (quorate:instance_node{CLUSTER}) and on (cluster) (quorate:cluster_quorate == 0)) * 0 + 4
or on (cluster, node) 3 * group by (cluster, node) (
  quorate:instance_node{CLUSTER} and on (cluster, instance) ` + exporterIsDown + ` unless on (cluster) quorate:node_up
)`

	recoveryBytes = `sum(cluster:quorate_ceph_recovery_bytes_per_second:max{CLUSTER})`

	// Ceph's counters of a pool fall a little when an OSD leaves or returns. rate() would take that for a counter reset and show a peak, so
	// these expressions use deriv().
	clientRead  = `sum(clamp_min(max by (cluster, pool_id) (deriv(ceph_pool_rd_bytes{CLUSTER}[$__rate_interval])), 0))`
	clientWrite = `sum(clamp_min(max by (cluster, pool_id) (deriv(ceph_pool_wr_bytes{CLUSTER}[$__rate_interval])), 0))`

	// guestsOff has the time since which each guest is off or does not answer. A series counts only if it has a sample in the last minute.
	// That drops a series that has ended during a restart of Prometheus, which queries would otherwise return for 5 more minutes.
	guestsOff = `(quorate:guest_off{CLUSTER} and present_over_time(quorate:guest_off[1m]))`

	// guestsDown is the number of guests that should run and do not. If there are none, "0 * count(quorate:instance_node)" supplies the 0.
	// The rules always record that series, so the result has no value if they are not loaded. A cluster without quorum gets no 0, because
	// each node then knows only its own guests.
	guestsDown = `sum(
  count by (cluster) (` + guestsOff + `)
  or (0 * count by (cluster) (quorate:instance_node{CLUSTER}) unless on (cluster) (quorate:cluster_quorate{CLUSTER} == 0))
)`

	// haGuests has the state of each HA guest, as a number that haWords translates. "* 0 + N" gives a series the value N, and the highest
	// value wins. The last three branches are needed because HA's own state lags: a guest on a lost node stays "started" for a minute, or
	// for three minutes if the node was the HA master. The states migrate, relocate and request_* count only with a sample in the last 45
	// s. That drops a series that has ended during a restart of Prometheus, which queries would otherwise return for 5 more minutes.
	haGuests = `max by (cluster, id) (
     cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="started"} * 0
  or (cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="stopped"}
       and on (cluster, id) (max by (cluster, id) (pve_ha_requested_state{state="started"}` + unlessOutvoted + `) == 1)) * 0 + 2
  or cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="stopped"} * 0 + 1
  or (cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state=~"migrate|relocate|request_.+"}
       and present_over_time(cluster_id_state:pve_ha_state:max{state=~"migrate|relocate|request_.+"}[45s])) * 0 + 2
  or cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="freeze"} * 0 + 3
  or cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="recovery"} * 0 + 4
  or cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="fence"} * 0 + 4
  or cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="error"} * 0 + 6
  or (pve_ha_failover_in_progress_seconds{CLUSTER}` + onlyWithHAQuorum + `) * 0 + 4
  or quorate:guest_restart:seconds{CLUSTER} * 0 + 4
  or (
    ` + guestsOff + ` and on (cluster, id) (pve_ha_requested_state{state="started"} == 1)
    unless on (cluster, id) quorate:guest_restart:seconds
  ) * 0 + 5
)`

	// haWorst is the highest value of haGuests in each cluster. A guest that was stopped on purpose counts as OK: its value 1 is replaced
	// by the 0 of haStopped.
	haWorst = `max by (cluster) (` + haGuests + ` != 1 or on (cluster, id) ` + haStopped + `)`
	haNow   = `max(` + haWorst + `)`

	// haHistory is haWorst for a timeline. haGuests has only the guests that were off in the last minute, so this adds the rest of the step.
	haHistory = `6 * group by (cluster) (cluster_id_state:pve_ha_state:max{CLUSTER, state="error"})
or 5 * group by (cluster) (
  max_over_time(quorate:guest_off{CLUSTER}[$__interval]) and on (cluster, id) pve_ha_requested_state{state="started"} == 1
  unless on (cluster, id) quorate:guest_restart:seconds
)
or ` + haWorst

	haStopped = `max by (cluster, id) (cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="stopped"}) * 0`

	runningMigrations = `sum(max by (cluster, vmid) (qemu_migration_active{CLUSTER})) or 0 * sum(qemu_migrations_total{CLUSTER})`
)

// cephState is the state of Ceph in the worst cluster, as a number that cephWords translates. "* 0 + N" gives a series the value N, and
// the first branch that has the cluster wins. The first two branches apply if fewer than half of the exporters reach Ceph. Otherwise
// the result is Ceph's own health, with three exceptions. Inactive placement groups are "I/O BLOCKED", although Ceph reports only
// HEALTH_WARN. Errors about insecure key types are only a warning. And an OSD that is down stays a warning after it is out, although
// Ceph then reports HEALTH_OK. The expression blocked has a series while I/O is blocked.
func cephState(blocked string) string {
	return `max(
  (avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5) * 0 + 3 and on (cluster) quorate:ceph_no_login{CLUSTER}
  or on (cluster)
  (avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5) * 0 + 4
  or on (cluster)
  max by (cluster) (` + blocked + `) * 0 + 5
  or on (cluster)
  (
    max by (cluster) (cluster_name:ceph_health_detail:key_types{CLUSTER, severity="HEALTH_ERR"}) == 1
    unless on (cluster)
    (cluster_name:ceph_health_detail:unmuted{CLUSTER, severity="HEALTH_ERR"} == 1 unless cluster_name:ceph_health_detail:key_types{CLUSTER})
  )
  or on (cluster)
  max by (cluster) (ceph_health_status{CLUSTER} or (ceph_daemon:ceph_osd_up:max{CLUSTER} == 0) + 1)
)`
}

// blockedByProblem has a series while the rules report that Ceph blocks I/O.
const blockedByProblem = `quorate:problem{CLUSTER, alertname=~"CephPGsInactive|CephIOPaused"}`

// nodeHistory has the state of each node for a timeline, as a number that nodeWords translates. The first branch that has the node wins.
// A node that is online gets a bar only if the expression changed has it. A cluster without any bar gets one named "all nodes".
func nodeHistory(changed string) string {
	return `2 * group by (cluster, node) (quorate:node_maintenance{CLUSTER} or quorate:node_left{CLUSTER} unless quorate:node_failed == 1)
or min by (cluster, node) (` + nodeUp + ` == 0)
or (
  3 * group by (cluster, node) (quorate:instance_node{CLUSTER} and on (cluster, instance) ` + exporterIsDown + `)
  or 4 * group by (cluster, node) (quorate:instance_node{CLUSTER})
) unless on (cluster) ` + clusterQuorum + ` == 1
or quorate:node_up{CLUSTER} and on (cluster, node) (` + changed + `)
or on (cluster) label_replace(min by (cluster) (quorate:node_up{CLUSTER}), "node", "all nodes", "", "")`
}

// nodeFact returns a metric of Proxmox VE for the nodes that match a regular expression. It replaces the label id="node/pve1" by
// node="pve1". Lost nodes are left out, because Proxmox VE repeats their last values for 5 minutes.
func nodeFact(metric, nodes string) string {
	return fmt.Sprintf(`max by (cluster, node) (
  label_replace(%s{CLUSTER, id=~"node/%s"}, "node", "$1", "id", "node/(.+)")
  unless on (cluster, node) (quorate:node_up == 0 or quorate:node_off)
)`, metric, nodes)
}

// nodeShare returns the ratio of two metrics for each node that nodeFact selects.
func nodeShare(used, size, nodes string) string {
	return nodeFact(used, nodes) + " / " + nodeFact(size, nodes)
}

// unlessOutvoted drops the series that come from a node without quorum, while other nodes have quorum. That node's view of the cluster is
// outdated.
const unlessOutvoted = ` unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 and on (cluster) quorate:cluster_quorate == 1)`

// guestsByNode has one series for each guest on the nodes that match a regular expression. When a guest moves, the exporters briefly report
// different nodes for it, so topk picks one.
func guestsByNode(nodes string) string {
	return fmt.Sprintf(`topk by (cluster, id) (1, max by (cluster, id, node) (pve_guest_info{CLUSTER, template="0", node=~"%s"}%s))`, nodes, unlessOutvoted)
}

// guestUp is 1 for a guest that runs, and else 0. It is 0 for the guests of a lost node, although Proxmox VE reports them as running for 5
// more minutes.
const guestUp = `max by (cluster, id) (pve_up{CLUSTER, id=~"(qemu|lxc)/.+"}` + unlessOutvoted + `) unless on (cluster, id) ` + guestsOnLostNodes + `
or on (cluster, id) max by (cluster, id) (` + guestsOnLostNodes + `) * 0`

// guestsWithoutQuorum has the guests of clusters without quorum. Their state is unknown.
const guestsWithoutQuorum = `(pve_guest_info{CLUSTER, template="0"} and on (cluster) (quorate:cluster_quorate == 0))`

// guestsOnLostNodes has the guests whose node is offline.
const guestsOnLostNodes = `(pve_guest_info{CLUSTER, template="0"} and on (cluster, node) (quorate:node_up == 0 or quorate:node_off)` +
	unlessOutvoted + `)`

// runningGuestCount has the number of running guests on each node that matches a regular expression. It prefers the count of the node's own
// exporter, and otherwise counts the guests that Proxmox VE shows as running. An offline node whose exporter does not answer has no value,
// because the other nodes cannot know whether its guests run.
func runningGuestCount(nodes string) string {
	return fmt.Sprintf(`max by (cluster, node) (quorate_guests_running{CLUSTER, node=~"%s"} unless on (cluster, job, instance) up == 0)
or (sum by (cluster, node) (%s * on (cluster, id) group_left () (%s)) unless %s)`, nodes, guestsByNode(nodes), guestUp, offlineNodes)
}

// withNodeLabel adds the label node to series that lack it. Its value is the node of the exporter that has delivered the series.
func withNodeLabel(expr string) string {
	return fmt.Sprintf("(%s) * on (cluster, instance) group_left (node) quorate:instance_node", expr)
}

// eventsInRange returns the increase of a counter in the dashboard's time range, summed over the label node. An event counts once, even if
// several exporters have counted it.
func eventsInRange(counter string) string {
	return fmt.Sprintf(`round(sum(max by (cluster, node) (increase(%s{CLUSTER}[$__range]))))`, counter)
}

// onlyWithHAQuorum drops the HA series that come from a node without quorum, whose copy of the HA status is outdated.
const onlyWithHAQuorum = ` and on (cluster, job, instance) (pve_ha_quorate == 1)`

// guestNames has one series for each guest, with the label name. Proxmox VE forgets the names on a lost node after 5 minutes, so those come
// from quorate_guest_lost_info.
const guestNames = `topk by (cluster, id) (1, group by (cluster, id, name) (
  pve_guest_info{CLUSTER, name!=""} or on (cluster, id) quorate_guest_lost_info{CLUSTER, name!=""}
))`

// withGuestName adds the label name to series with the label id, if the name is known.
func withGuestName(expr string) string {
	return `(` + expr + `) * on (cluster, id) group_left (name) ` + guestNames + "\nor on (cluster, id) (" + expr + `)`
}

// byGuest replaces the label "id" with the label "what", which has a text such as vm:100 (mail).
func byGuest(expr string) string {
	return `max by (cluster, what) (` + namingGuests(withGuestName(expr)) + `)`
}

// ifOneCluster returns a filter to append to series that have the value 1. It compares that 1 with the number of clusters in expr. So it
// keeps the series if expr has exactly one cluster, and drops them otherwise.
func ifOneCluster(expr string) string { return ` == scalar(count(group by (cluster) (` + expr + `)))` }

// guestMenu returns the menu "Guest", whose values are IDs. It lists the guests that the selector matches at the start or at the end of the
// time range. It does not search the time between, because that is too slow for a long range. With several clusters, the menu shows no
// names, because one ID can then stand for a different guest in each cluster.
func guestMenu(selector string) Variable {
	ids := `group by (cluster, id) (` + selector + ` or ` + selector + ` offset $__range)`
	named := guestNames + ifOneCluster(ids) + ` and on (cluster, id) ` + ids + ` or on (cluster, id) ` + ids
	query := `query_result(group by (cluster, id, what) (` + namingGuests(named) + `))`
	return Variable{
		Name: "guest", Label: "Guest",
		Query: strings.Join(strings.Fields(query), " "), // Grafana accepts only one line
		Regex: `/id="(?<value>[^"]+)|what="(?<text>[^"]+)/g`,
	}
}

// namingGuests sets the label "what" of a guest's series to a text such as vm:100 (mail), as in all other output of Quorate. Without the
// label "name", the text is only vm:100. Series that are not about a guest keep their label "what".
func namingGuests(expr string) string {
	// PromQL has no conditions on labels, so join the three labels to ID;NAME;WHAT and match that text. The first pattern that matches
	// replaces it. The later patterns need two semicolons, so they leave the result alone.
	expr = `label_join(` + expr + `, "what", ";", "id", "name", "what")`
	for _, r := range []struct{ from, to string }{
		{`qemu/([^;]+);(VM [1-9][0-9][0-9]+)?;.*`, "vm:$1"}, // Proxmox VE calls a guest without a name "VM 100" or "CT100"
		{`lxc/([^;]+);(CT[1-9][0-9][0-9]+)?;.*`, "ct:$1"},
		{`qemu/([^;]+);([^;]+);.*`, "vm:$1 ($2)"},
		{`lxc/([^;]+);([^;]+);.*`, "ct:$1 ($2)"},
		{`[^;]*;[^;]*;(.*)`, "$1"},
	} {
		expr = fmt.Sprintf("label_replace(%s,\n"+`  "what", %q, "what", %q)`, expr, r.to, r.from)
	}
	return expr
}
