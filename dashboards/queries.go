package dashboards

import (
	"fmt"
	"strings"
)

// Expressions that several pages share. CLUSTER stands for the matcher of the chosen clusters. Each
// cluster is folded by itself first, and only then clusters with each other.

const (
	// quorumNow is 0 if no node of a cluster has quorum. The values of a node that fails during a restart of Prometheus stay for 5 minutes.
	quorumNow = `min(max by (cluster) (pve_cluster_quorum{CLUSTER} unless on (cluster, job, instance) (up == 0)))`

	// spareNode is 2 if every cluster survives the loss of any node, 1 if that is unknown, 0 if not, or without quorum.
	nodeLossTolerated = `min(
  min by (cluster) (quorate_node_loss_tolerated{CLUSTER}) * 2
  or on (cluster)
  max by (cluster) (corosync_quorate{CLUSTER})
)`

	// nodeUp is 0 if a node is offline for corosync, or for Proxmox VE because its cluster file system does not answer.
	nodeUp = `min by (cluster, node) (
  quorate:node_up{CLUSTER}
  or
  label_replace(
    max by (cluster, id) (pve_up{CLUSTER, id=~"node/.+"} and on (cluster, instance) (pve_up{id=~"cluster/.+"} == 1)),
    "node", "$1", "id", "node/(.+)"
  )
)`

	// nodesDown leaves out nodes that are away on purpose, as the alert NodeDown does.
	nodesDown = `sum(
  (` + nodeUp + ` == bool 0)
  unless on (cluster, node) quorate:node_left
  unless on (cluster, node) quorate:node_maintenance
  or on (cluster, node) ` + silentNodes + ` unless (present_over_time(quorate:node_maintenance[1d]) and last_over_time(quorate:node_excused[1d]) == 1)
)`

	// silentNodes has 1 for each node that does not answer while its cluster has no quorum.
	silentNodes = `(quorate:node_off{CLUSTER} unless on (cluster) quorate:node_up)`

	// nodeStates has a value of nodeWords for each node.
	nodeStates = `(quorate:node_left{CLUSTER} or on (cluster, node) quorate:node_maintenance{CLUSTER}) * 0 + 2
or on (cluster, node)
` + nodeUp + `
or on (cluster, node) ` + silentNodes + ` * 0 + 3
or on (cluster, node) (group by (cluster, node) (quorate:instance_node{CLUSTER}) and on (cluster) (quorate:cluster_quorate == 0)) * 0 + 4
or on (cluster, node) 3 * group by (cluster, node) (
  quorate:instance_node{CLUSTER} and on (cluster, instance) ` + exporterIsDown + ` unless on (cluster) quorate:node_up
)`

	// cephNow is a value of cephWords for the worst cluster. Ceph itself is HEALTH_OK again when a dead OSD is out, and only
	// HEALTH_WARN with inactive placement groups. Its errors about key types count as a warning.
	cephNow = `max(
  (avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5) * 0 + 3 and on (cluster) quorate:ceph_no_login{CLUSTER}
  or on (cluster)
  (avg by (cluster) (quorate_source_up{CLUSTER, source="ceph"}) < 0.5) * 0 + 4
  or on (cluster)
  max by (cluster) (quorate:problem{CLUSTER, alertname=~"CephPGsInactive|CephIOPaused"}) * 0 + 5
  or on (cluster)
  (
    max by (cluster) (cluster_name:ceph_health_detail:key_types{CLUSTER, severity="HEALTH_ERR"}) == 1
    unless on (cluster)
    (cluster_name:ceph_health_detail:unmuted{CLUSTER, severity="HEALTH_ERR"} == 1 unless cluster_name:ceph_health_detail:key_types{CLUSTER})
  )
  or on (cluster)
  max by (cluster) (ceph_health_status{CLUSTER} or (ceph_daemon:ceph_osd_up:max{CLUSTER} == 0) + 1)
)`

	recoveryBytes = `sum(cluster:quorate_ceph_recovery_bytes_per_second:max{CLUSTER})`

	// Ceph's counters of a pool fall a little when an OSD leaves or returns. rate() would take that for a restart, and show a peak.
	clientRead  = `sum(clamp_min(max by (cluster, pool_id) (deriv(ceph_pool_rd_bytes{CLUSTER}[$__rate_interval])), 0))`
	clientWrite = `sum(clamp_min(max by (cluster, pool_id) (deriv(ceph_pool_wr_bytes{CLUSTER}[$__rate_interval])), 0))`

	// guestsOff leaves out series that have ended during a restart of Prometheus, and so stay for 5 minutes.
	guestsOff = `(quorate:guest_off{CLUSTER} and present_over_time(quorate:guest_off[1m]))`

	// guestsDown is the number of guests that should run and do not. It has no value without the rules, which always record
	// instance_node. Without quorum, nodes know only their own guests, so it is never 0 then.
	guestsDown = `sum(
  count by (cluster) (` + guestsOff + `)
  or (0 * count by (cluster) (quorate:instance_node{CLUSTER}) unless on (cluster) (quorate:cluster_quorate{CLUSTER} == 0))
)`

	// haGuests has a value of haWords for each guest under HA. On a lost node, a guest keeps the state started for a minute,
	// and for three minutes if the node was the HA master. A state that ends during a restart of Prometheus stays for 5 minutes.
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

	// haWorst is the worst of haGuests, not counting guests that were stopped by order.
	haWorst = `max by (cluster) (` + haGuests + ` != 1 or on (cluster, id) ` + haStopped + `)`
	haNow   = `max(` + haWorst + `)`

	haStopped = `max by (cluster, id) (cluster_id_state:pve_ha_state:max{CLUSTER, id!~"node/.+", state="stopped"}) * 0`

	runningMigrations = `sum(max by (cluster, vmid) (qemu_migration_active{CLUSTER})) or 0 * sum(qemu_migrations_total{CLUSTER})`
)

// nodeFact is a fact of the nodes that match, with label node as the rest of the bundle names them. Lost nodes are left out, because
// Proxmox VE repeats their last values for 5 minutes.
func nodeFact(metric, nodes string) string {
	return fmt.Sprintf(`max by (cluster, node) (
  label_replace(%s{CLUSTER, id=~"node/%s"}, "node", "$1", "id", "node/(.+)")
  unless on (cluster, node) (quorate:node_up == 0 or quorate:node_off)
)`, metric, nodes)
}

func nodeShare(used, size, nodes string) string {
	return nodeFact(used, nodes) + " / " + nodeFact(size, nodes)
}

// unlessOutvoted drops the series of a node without quorum while other nodes have it. That node has old values of the cluster.
const unlessOutvoted = ` unless on (cluster, instance) (pve_up{id=~"cluster/.+"} == 0 and on (cluster) quorate:cluster_quorate == 1)`

// guests are those on the nodes that match, each on one node also while three exporters see it move
// one by one.
func guestsByNode(nodes string) string {
	return fmt.Sprintf(`topk by (cluster, id) (1, max by (cluster, id, node) (pve_guest_info{CLUSTER, template="0", node=~"%s"}%s))`, nodes, unlessOutvoted)
}

// guestUp is 1 of a guest that runs. Proxmox VE says so of a lost node's guests for 5 more minutes.
const guestUp = `max by (cluster, id) (pve_up{CLUSTER, id=~"(qemu|lxc)/.+"}` + unlessOutvoted + `) unless on (cluster, id) ` + guestsOnLostNodes + `
or on (cluster, id) max by (cluster, id) (` + guestsOnLostNodes + `) * 0`

// withoutQuorum has the guests of clusters without quorum. Their state is not known.
const guestsWithoutQuorum = `(pve_guest_info{CLUSTER, template="0"} and on (cluster) (quorate:cluster_quorate == 0))`

const guestsOnLostNodes = `(pve_guest_info{CLUSTER, template="0"} and on (cluster, node) (quorate:node_up == 0 or quorate:node_off)` +
	unlessOutvoted + `)`

// guestsOn counts running guests. Only an offline node itself can report whether its guests run.
func runningGuestCount(nodes string) string {
	return fmt.Sprintf(`max by (cluster, node) (quorate_guests_running{CLUSTER, node=~"%s"} unless on (cluster, job, instance) up == 0)
or (sum by (cluster, node) (%s * on (cluster, id) group_left () (%s)) unless %s)`, nodes, guestsByNode(nodes), guestUp, offlineNodes)
}

// onNode adds the label node to series of an exporter that have none.
func withNodeLabel(expr string) string {
	return fmt.Sprintf("(%s) * on (cluster, instance) group_left (node) quorate:instance_node", expr)
}

// inRange counts events of a counter in the time shown, of each node once however many exporters count.
func eventsInRange(counter string) string {
	return fmt.Sprintf(`round(sum(max by (cluster, node) (increase(%s{CLUSTER}[$__range]))))`, counter)
}

// frozen leaves out what nodes without quorum say of HA.
const onlyWithHAQuorum = ` and on (cluster, job, instance) (pve_ha_quorate == 1)`

// coded gives the first of the states 0, the next one 1 and so on, of series with label state that are
// 1 in the one that holds.
func stateCodes(metric, label string, states ...string) string {
	var all []string
	for i, state := range states {
		all = append(all, fmt.Sprintf("  ((%s{CLUSTER, %s} == 1)) * 0 + %d", metric, state, i))
	}
	return "max by (cluster, " + label + ") (\n" + strings.Join(all, "\n  or\n") + "\n)"
}

// guestNames has one series for each guest, with the label name. Proxmox VE forgets the names on a lost node after 5 minutes.
const guestNames = `topk by (cluster, id) (1, group by (cluster, id, name) (
  pve_guest_info{CLUSTER, name!=""} or on (cluster, id) quorate_guest_lost_info{CLUSTER, name!=""}
))`

// withGuestName adds the label name to series with the label id, if the name is known.
func withGuestName(expr string) string {
	return `(` + expr + `) * on (cluster, id) group_left (name) ` + guestNames + "\nor on (cluster, id) (" + expr + `)`
}

// byGuest replaces the label id by the label what, such as vm:100 (mail).
func byGuest(expr string) string {
	return `max by (cluster, what) (` + namingGuests(withGuestName(expr)) + `)`
}

// ifOneCluster is a filter for series with the value 1. They pass if all series of expr are of one cluster.
func ifOneCluster(expr string) string { return ` == scalar(count(group by (cluster) (` + expr + `)))` }

// guestMenu offers the guests that a selector has at the start or at the end of the time range. To read all of a long range is too slow.
// Its values are IDs. With several clusters it has no names, because an ID then selects a guest in each.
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

// namingGuests sets the label what of a guest's series to the form that all other output has: vm:100 (mail), or vm:100 if the
// series has no label name. Other series keep their label what.
func namingGuests(expr string) string {
	// Join the three labels to ID;NAME;WHAT. The first pattern that matches replaces that text, and no later one matches the result.
	expr = `label_join(` + expr + `, "what", ";", "id", "name", "what")`
	for _, r := range []struct{ from, to string }{
		{`qemu/([^;]+);(VM [1-9][0-9][0-9]+)?;.*`, "vm:$1"}, // Proxmox VE makes up such names for guests without one
		{`lxc/([^;]+);(CT[1-9][0-9][0-9]+)?;.*`, "ct:$1"},
		{`qemu/([^;]+);([^;]+);.*`, "vm:$1 ($2)"},
		{`lxc/([^;]+);([^;]+);.*`, "ct:$1 ($2)"},
		{`[^;]*;[^;]*;(.*)`, "$1"},
	} {
		expr = fmt.Sprintf("label_replace(%s,\n"+`  "what", %q, "what", %q)`, expr, r.to, r.from)
	}
	return expr
}
