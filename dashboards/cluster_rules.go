package dashboards

const (
	// guestsOff has the time since which each guest is off or does not answer. A series counts only if it has a sample in the last minute.
	// That drops a series that has ended during a restart of Prometheus, which queries would otherwise return for 5 more minutes.
	guestsOff = `(quorate:guest_off{CLUSTER} and present_over_time(quorate:guest_off[1m]))`

	// offlineNodes has 1 for each node that is not a member, or that does not answer while its cluster has no quorum.
	offlineNodes = `group by (cluster, node) (quorate:node_up{CLUSTER} == 0 or quorate:node_off{CLUSTER})`
)

// fullSetRow has the only panels that read recording rules.
func fullSetRow() Row {
	return Row{Title: "Causes and forecasts (need the full set of rules)", Collapsed: true, Panels: []Panel{
		problemTable().size(24, fiveRows),
		guestsOffTable().size(20, fiveRows),
		rulesTile().size(4, fiveRows),
		backupTable().size(12, fiveRows),
		fullFirstTable().size(12, fiveRows),
	}}
}

// rulesTile shows whether the recording rules are loaded. It also reports exporters in a job that the rules do not read.
func rulesTile() Panel {
	const about = "This row needs the full set of Quorate's rules, and the scrape jobs that they read: see `quorate bundle write`."
	const expr = `0 * group(up{CLUSTER, job="proxmox"} unless on (cluster) quorate:instance_node)
or group(quorate:instance_node{CLUSTER})
or 0 * absent(group(quorate:instance_node{CLUSTER}))`
	return tile("Full rules", about, expr).words(Word{0, "MISSING", purple, ""}, Word{1, "loaded", transparent, ""})
}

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

// mayRestart has the guests that are off, and that HA may still restart. After a gap in the data, the record of the states of HA
// returns later than that of its requests.
const mayRestart = guestsOff + ` and on (cluster, id) (
  quorate:guest_of_absent_node{outcome=~"starts|may-not-start|unknown"}
  or cluster_id_state:pve_ha_state:max{state!="error"} == 1 unless on (cluster, id) (quorate:guest_node_lost unless quorate:guest_not_running)
  or quorate:ha_requested{state="started"} unless on (cluster, id) cluster_id_state:pve_ha_state:max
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
	const about = "Guests that are off or do not answer, although no task has stopped them. node offline: the cluster has lost its node, which can still run it. " +
		"moved: it runs on another node, and its own is still offline. The time until HA restarts one is an estimate."
	const rows = `(` + guestsOff + ` or ` + movedGuests + `)`
	keys := []Key{
		{Label: "id", Title: "Guest", guest: true},
		{Label: "name", Title: "Name"},
		{Label: "node", Title: "Node", Link: uidGuests},
	}

	return table("Restarts of guests", about, keys,
		Column{
			Title: "State",
			Expr: `0 * (` + guestsOff + ` and quorate:guest_node_lost unless on (cluster, node) quorate:node_alive == 0)
or ` + guestsOff + ` > bool 0
or 0 * ` + movedGuests + ` + 2`,
			Words: []Word{{0, "node offline", red, "NodeDown"}, {1, "off", red, "GuestDown"}, {2, "moved", blue, ""}},
		},
		Column{Title: "Seen for", Expr: `time() - ` + guestsOff, Unit: "s", whole: true},
		Column{
			Title: "Restart in",
			Expr:  `round(quorate:guest_restart:seconds{CLUSTER}, 10) or 0 * (` + mayRestart + `) - 2 or 0 * ` + guestsOff + ` - 1`,
			Unit:  "suffix: s",
			Words: []Word{{-2, "unknown", grey, ""}, {-1, "no restart", orange, ""}, {0, "any moment", blue, ""}},
			Plain: true,
		},
		ageColumn("Task OK", `0 * `+rows+` + on (cluster, id) group_left () `+backupAge+` or 0 * `+rows+` - 1`),
	).none("no guest is reported, or the rules give no data").ascending("State").descending("Task OK").shows(WhileAlerting)
}

func problemKeys() []Key {
	return []Key{
		{Label: "severity", Title: "Severity", values: severities(), Colours: map[string]string{"critical": red, "warning": orange}},
		{Label: "what", Title: "Where", example: "vm:1000 (fileserver1)"},
		{Label: "alertname", Title: "Problem", Runbook: true, Texts: problemTexts},
		{Label: "node"}, {Label: "link"}, {Label: "ceph_daemon"}, {Label: "id"}, {Label: "name"},
	}
}
