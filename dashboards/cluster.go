package dashboards

import "slices"

// cluster returns the overview page. It fits on one screen, and each tile links to the page with the details.
func cluster() Dashboard {
	return Dashboard{
		UID: uidCluster, Title: "Cluster",
		Question: "What is wrong, which guests does it hit, and do backups, storages or updates need attention?",
		First:    "What is wrong",
		Rows: []Row{
			{Title: "Now", Panels: slices.Concat(
				clusterTiles(),
				[]Panel{guestsOffTable().size(14, 5), nodeUpdatesTable().size(10, 5), problemTable().size(24, 5)},
				morningTables(),
			)},
			{Title: "Selected time range", Panels: []Panel{
				timeline("Nodes", "Nodes that were not online all the time. maintenance/off: the node is in HA maintenance mode, or was shut down normally.",
					nodeHistory(changedNodes), "{{node}}", nodeWords()...).size(6, 5).detail(uidQuorum),
				timeline("HA guests", "The worst state of all HA guests. A gap means that the cluster had no quorum.",
					haHistory, "worst", haWords()...).unknownWhile(quorumIsUnconfirmed).size(6, 5).detail(uidHA),
				pgGraph("PGs with problems").size(6, 5).detail(uidCeph),
				recoveryGraph().size(6, 5).detail(uidCeph),
			}},
			{Title: "Problems in the selected time range", Collapsed: true, Panels: []Panel{pastProblemTable()}},
		},
	}
}

// changedNodes has each node that was offline or without quorum at some point in the time range.
const changedNodes = `min_over_time(quorate:node_up{CLUSTER}[$__range] @ end()) != 1
  or on (cluster, node) max_over_time(quorate:node_off{CLUSTER}[$__range] @ end())
  or on (cluster, node) quorate:instance_node{CLUSTER} and on (cluster) min_over_time(quorate:cluster_quorate[$__range] @ end()) == 0`

// problemTable lists the current problems, the critical ones first. It includes problems whose alert is about to fire.
func problemTable() Panel {
	return table("What is wrong", "All alerts that fire, and what is down now. Problems that are only effects of another one are left out.",
		problemKeys(), Column{Title: "Seen since", Expr: namingGuests(`quorate:problem{CLUSTER} * 1000`), Unit: "dateTimeFromNow"},
		Column{Title: "Guests hit", Expr: namingGuests(guestsOffByProblem), Words: []Word{{0, "-", grey, ""}}, Plain: true},
		Column{Title: "What happens next", Expr: namingGuests(outlookExpr()), Words: outlookWords(), Plain: true}).
		none("no problem is reported, or the rules give no data").ascending("Severity").shows(WhileAlerting)
}

// guestsOffByProblem counts the guests that are off because of each problem. "> bool 0" turns the value of a problem, which is a time, into
// 1. The table shows "-" instead of 0, because 0 would suggest that no guest is affected: a problem can also hit guests that still run.
const guestsOffByProblem = `(quorate:problem{CLUSTER, alertname=~"Node.+"} > bool 0) * on (cluster, node) group_left ()
  count by (cluster, node) (quorate:guest_node_lost{CLUSTER})
or (quorate:problem{CLUSTER, alertname="HAFenceNotConfirmed"} > bool 0) * on (cluster, node) group_left ()
  count by (cluster, node) (quorate:guest_node_lost{CLUSTER} and on (cluster, id) cluster_id_state:pve_ha_state:max)
or (quorate:problem{CLUSTER, alertname=~"ClusterQuorumLost|ClusterUnreachable"} > bool 0) * on (cluster) group_left ()
  count by (cluster) (` + guestsOff + `)
or (quorate:problem{CLUSTER} > bool 0) and on (cluster, id) ` + guestsOff + `
or 0 * quorate:problem{CLUSTER}`

// mayRestart has the guests that are off, and that HA may still restart.
const mayRestart = guestsOff + ` and on (cluster, id) (
  quorate:guest_of_absent_node{outcome=~"starts|may-not-start|unknown"}
  or cluster_id_state:pve_ha_state:max{state!="error"} == 1 unless on (cluster, id) (quorate:guest_node_lost unless quorate:guest_not_running)
)`

// movedGuests has the guests that went down with a node and now run on another one, while that node is still offline. The label node names
// the lost node. To exclude an earlier outage, the time at which the guest was lost (quorate:guest_node_lost) must not be before the node
// went offline. 180 s are allowed, because the rules can correct that time by three minutes.
const movedGuests = `topk by (cluster, id) (1,
  max_over_time(quorate:guest_node_lost{CLUSTER}[7d]) >= on (cluster, node) group_left () (quorate:node_offline:since - 180)
  and on (cluster, node) quorate:node_up == 0
  and on (cluster, id) (quorate:guest_up == 1 unless on (cluster, node) quorate:node_up == 0)
  unless on (cluster, id) ` + guestsOff + `
)`

func guestsOffTable() Panel {
	const about = "Guests that are off or do not answer, although no task has stopped them. lost: the cluster has lost its node, which can still run it. " +
		"moved: it runs on another node, and its own is still offline. The time until HA restarts one is an estimate."
	const rows = `(` + guestsOff + ` or ` + movedGuests + `)`
	keys := []Key{
		{Label: "id", Title: "Guest", Width: 70, guest: true},
		{Label: "name", Title: "Name"},
		{Label: "node", Title: "Node", Link: uidGuests, Width: 70},
	}

	return table("Guests that are off or lost", about, keys,
		Column{
			Title: "State",
			Expr: `0 * (` + guestsOff + ` and quorate:guest_node_lost unless on (cluster, node) quorate:node_alive == 0)
or ` + guestsOff + ` > bool 0
or 0 * ` + movedGuests + ` + 2`,
			Words: []Word{{0, "lost", red, "NodeDown"}, {1, "off", red, "GuestDown"}, {2, "moved", blue, ""}},
		},
		Column{Title: "Seen for", Expr: `time() - ` + guestsOff, Unit: "s", whole: true},
		Column{
			Title: "Restart in",
			Expr:  `round(quorate:guest_restart:seconds{CLUSTER}, 10) or 0 * (` + mayRestart + `) - 2 or 0 * ` + guestsOff + ` - 1`,
			Unit:  "suffix: s",
			Words: []Word{{-2, "unknown", grey, ""}, {-1, "no restart", orange, ""}, {0, "any moment", blue, ""}},
			Plain: true,
		},
		ageColumn("Last backup", `0 * `+rows+` + on (cluster, id) group_left () `+backupAge+` or 0 * `+rows+` - 1`),
	).none("no guest is reported, or the rules give no data").ascending("State").thenDescending("Last backup").shows(WhileAlerting)
}

// pastProblems applies a PromQL function, such as max_over_time, to the samples of each problem in a period, such as 1d.
func pastProblems(function, period string) string {
	// Omit a problem that lasted 45 s or less. The duration is measured in samples, and a remote store may keep fewer of them. So the limit
	// is the number of samples that quorate:cluster_quorate has in 45 s, because both series have the same interval in any store.
	return `(` + function + `(quorate:problem{CLUSTER}[` + period + `])
  unless count_over_time(quorate:problem{CLUSTER}[` + period + `]) <= on (cluster) group_left ()
    max by (cluster) (count_over_time(quorate:cluster_quorate{CLUSTER}[45s])))`
}

// pastProblemTable lists the problems of the dashboard's time range.
func pastProblemTable() Panel {
	return table("Problems in this time range", "All problems that existed for more than 45 seconds in the selected time range, the newest first.",
		problemKeys(),
		Column{Title: "Seen since", Expr: namingGuests(pastProblems("max_over_time", "$__range") + ` * 1000`), Unit: "time:MM-DD HH:mm"},
		Column{Title: "Times", Expr: namingGuests(pastProblems("changes", "$__range") + ` + 1`)}).
		none("no problem is reported, or the rules give no data").descending("Seen since").shows(WhileAlerting)
}

func problemKeys() []Key {
	return []Key{
		{Label: "severity", Title: "Severity", Width: 75, Colours: map[string]string{"critical": red, "warning": orange}}, {Label: "what", Title: "Where"},
		{Label: "alertname", Title: "Problem", Runbook: true, Texts: problemTexts},
		{Label: "node"}, {Label: "link"}, {Label: "ceph_daemon"}, {Label: "id"}, {Label: "name"},
	}
}

func clusterTiles() []Panel {
	return []Panel{
		tile("Quorum", "LOST means that no node of the cluster has quorum.", quorumNow).
			words(quorumWords()...).detail(uidQuorum).size(3, 3),
		canLoseNode().detail(uidQuorum).size(4, 3),
		tile("Nodes down", "Nodes that failed or lost contact with the cluster, not those that were shut down normally. Without quorum: nodes that do not answer.", nodesDown).
			steps(fromOne(red, "NodeDown")).unknownWhile(quorumIsLost).detail(uidQuorum).size(3, 3),
		tile("Guests off/lost", "Guests that are off or do not answer, although no task has stopped them, and those of lost nodes. Without quorum there can be more.", guestsDown).
			steps(fromOne(red, "GuestDown")).unknownWhile(quorumIsLost).detail(uidGuests).size(4, 3),
		tile("HA guests", "The worst state of all HA guests.", haNow).
			words(haWords()...).none("no HA data").unknownWhile(quorumIsLost).detail(uidHA).size(3, 3),
		cephTile("Ceph", blockedByProblem).detail(uidCeph).size(4, 3),
		rulesTile().size(3, 3),
	}
}

func canLoseNode() Panel {
	return tile("Can lose a node", "Shows whether the cluster continues to work if any one node fails now: quorum, data in Ceph, and HA guests. `quorate status` shows the reasons.", nodeLossTolerated).words(nodeLossWords()...)
}

// sized gives the same size to all the tiles.
func sized(width, height int, tiles ...Panel) []Panel {
	for i := range tiles {
		tiles[i] = tiles[i].size(width, height)
	}
	return tiles
}

// nodeStateColumn has the state of the nodes that match a regular expression.
func nodeStateColumn(nodes string) Column {
	return Column{Title: "State", Expr: `max by (cluster, node) (` + nodeStates + `)
and on (cluster, node) (quorate:node_up{node=~"` + nodes + `"} or quorate:instance_node{node=~"` + nodes + `"})`, Words: nodeWords()}
}

// nodeTable shows the state, the guests and the load of the nodes that match a regular expression.
func nodeTable(nodes string) Panel {
	return table("Nodes", "Each node with its load, the number of its running guests, and of those that are off or lost.",
		[]Key{{Label: "node", Title: "Node", Link: uidGuests}},
		nodeStateColumn(nodes),
		Column{Title: "Guests up", Expr: runningGuestCount(nodes)},
		Column{Title: "Off/lost", Expr: `count by (cluster, node) (` + guestsOff + ` and quorate:guest_off{node=~"` + nodes + `"})
or 0 * (` + runningGuestCount(nodes) + `)`, Steps: []Step{fromOne(red, "GuestDown")}},
		Column{Title: "Memory", Expr: nodeShare("pve_memory_usage_bytes", "pve_memory_size_bytes", nodes), Unit: "percentunit", Bar: true},
		Column{Title: "CPU", Expr: nodeFact("pve_cpu_usage_ratio", nodes), Unit: "percentunit", Bar: true},
		Column{Title: "Root disk", Expr: nodeShare("pve_disk_usage_bytes", "pve_disk_size_bytes", nodes), Unit: "percentunit", Bar: true},
		Column{Title: "Uptime", Expr: nodeFact("pve_uptime_seconds", nodes), Unit: "dtdurations"},
		Column{Title: "OSDs up", Expr: `sum by (cluster, node) (ceph_daemon:ceph_osd_up:max{CLUSTER, node=~"` + nodes + `"})`},
	).ascending("State") // nodes that are down first
}
