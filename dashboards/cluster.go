package dashboards

import "strings"

// cluster returns the overview page. Its first screen has the faults and the load, and each tile links to the page with the details.
func cluster() Dashboard {
	return Dashboard{
		UID: uidCluster, Title: "Cluster",
		Question: "What is wrong, which guests does it hit, what happened last night, what is busy, and do backups, storages or updates need attention?",
		First:    "Alerts",
		Rows: []Row{
			tileRow("Now", sized(4, 3,
				quorumTile().detail(uidQuorum),
				canLoseNode().detail(uidQuorum),
				nodesDownTile().detail(uidQuorum),
				reportedOffTile().detail(uidGuests),
				worstHAGuestTile("HA guests").detail(uidHA),
				cephTile("Ceph").detail(uidCeph),
			)...),
			{Title: "Alerts, guests and nodes", Panels: []Panel{
				alertTable().size(16, fiveRows),
				highestLoadGraph().size(8, fiveRows).detail(uidGuests),
				nodeOverviewTable().size(14, fiveRows),
				fullestStoragesTable().size(10, fiveRows),
				busiestGuestsTable().size(16, 14),
				cephTrafficGraph().size(8, 6).detail(uidCeph),
				oldestBackupsTable().size(8, 8),
			}},
			{Title: "Past alerts", Panels: []Panel{pastAlertsTable().size(24, 9)}},
			{Title: "Selected time range", Panels: sized(8, twentyBars,
				nodeTimeline("Nodes", ".+").detail(uidQuorum),
				pgGraph().none("no Ceph data").detail(uidCeph),
				iopsGraph().none("no Ceph data").detail(uidCeph),
			)},
			fullSetRow(),
		},
	}
}

// busiestGuestsTable is full on a healthy day, and begins with the affected guests in an outage.
func busiestGuestsTable() Panel {
	// A guest that is lost with its node keeps its last load for 5 minutes.
	load := func(expr string) string {
		return `max by (cluster, id) (` + expr + withGuestLabels + allGuests + onOnlineNodes + `)`
	}
	names := strings.ReplaceAll(guestsWithNames, `, node=~"$node", id=~"$guest"`, "")

	return table("Guests: down first, then the busiest", "All guests, by their state and then by their CPU load. "+aboutDownWords,
		guestKeys(Key{Label: "node", Title: "Node", Link: uidGuests}),
		guestStateColumn(allGuests),
		Column{Title: "CPU", Expr: load(`pve_cpu_usage_ratio`), Unit: "percentunit", Bar: true},
		Column{Title: "Memory", Expr: load(`pve_memory_usage_bytes / pve_memory_size_bytes`), Unit: "percentunit", Bar: true, colour: memory},
		lastBackupColumn(allGuests),
		Column{Expr: names},
	).none("unknown").descending("State").descending("CPU").detail(uidGuests)
}

// nodeOverviewTable lists the nodes that are down first, and then those with the most updates.
func nodeOverviewTable() Panel {
	const about = "Each node with its load, and the number of its running guests. It also has the number of packages with an update. " +
		"That needs Proxmox VE 9.3 or the package, with which it is unknown from an installation until the next daily check. " +
		"A reboot is pending if it would start another kernel."
	// asLabel makes a label of a value that can be missing. Its series has the label node only with a token.
	// Grafana shows a column for an empty query, but none for a missing label.
	asLabel := func(label, metric string) string {
		return `count_values by (cluster, node) ("` + label + `",
  max by (cluster, node) (
    (quorate_node_info{CLUSTER} * ignoring (node) group_left () (` + metric + ` and on (cluster, instance) quorate_node_info)
    or (` + metric + `{CLUSTER} unless on (cluster, instance) quorate_node_info))` + unlessDown + `)
  or ` + unknownNodes + `)`
	}
	keys := []Key{
		{Label: "node", Title: "Node", Link: uidGuests},
		{Label: "updates", Title: "Updates", isLast: true, words: []Word{unknownWord()}},
		{Label: "reboot", Title: "Reboot", isLast: true, words: []Word{unknownWord(), {0, "no", green, ""}, {1, "pending", grey, ""}}},
	}

	return table("State and load of nodes", about, keys,
		Column{Title: "State", Expr: nodeStates(".+"), Words: nodeWords()},
		Column{Title: "Guests", Expr: runningGuests(`pve_guest_info{CLUSTER}`)},
		Column{Title: "CPU", Expr: nodeLoad(".+", "pve_cpu_usage_ratio", ""), Unit: "percentunit", Bar: true},
		Column{Title: "Memory", Expr: nodeLoad(".+", "pve_memory_usage_bytes", "pve_memory_size_bytes"), Unit: "percentunit", Bar: true, colour: memory},
		Column{Expr: asLabel("updates", "quorate_updates_pending")},
		Column{Expr: asLabel("reboot", "quorate_reboot_pending")},
	).none("unknown").ascending("State").descending("Updates").detail(uidGuests)
}

func highestLoadGraph() Panel {
	const ofOnlineNodes = ` and pve_up{id=~"node/.+"} == 1`
	return graph("Highest load of a node", "The used share of CPU and of memory, each on the online node where it is the highest.", "percentunit",
		coloured(cpu, `max by (cluster) (pve_cpu_usage_ratio{CLUSTER, id=~"node/.+"}`+ofOnlineNodes+`)`, "CPU {{cluster}}"),
		coloured(memory, `max by (cluster) (pve_memory_usage_bytes{CLUSTER, id=~"node/.+"} / pve_memory_size_bytes{id=~"node/.+"}`+ofOnlineNodes+`)`, "memory {{cluster}}"),
	)
}

// cephTrafficGraph has a title that names Ceph, which its own page does not need.
func cephTrafficGraph() Panel {
	p := recoveryGraph().none("no Ceph data")
	p.Title = "Ceph traffic"
	return p
}

// unknownNodes has -1 for each node of a cluster.
const unknownNodes = `-group by (cluster, node) (corosync_member_up{CLUSTER})`

func oldestBackupsTable() Panel {
	const about = "The age of the last backup task that saved each guest. none known: no node that has answered in the last day has the log of such a " +
		"backup, or the exporter has just started. Stored backups, on the page of the guests, shows whether it still exists."
	return table("Oldest backups", about, guestKeys(),
		lastBackupColumn(allGuests),
		Column{Expr: `group by (cluster, id) (` + allGuests + `)` + named},
	).none("unknown").descending("Task OK").runbooks("GuestBackupOld", "BackupFailed")
}

func fullestStoragesTable() Panel {
	const about = "Each storage, with the worst value of all nodes. " + aboutDaysLeft +
		" Ceph, all OSDs: its raw space, with all copies. A pool is full before that space is."
	const cephSpace = `label_replace(max by (cluster) (ceph_cluster_total_used_raw_bytes{CLUSTER} / ceph_cluster_total_bytes),
  "storage", "Ceph, all OSDs", "", "")`
	least := func(expr string) string { return `min by (cluster, storage) (` + storageFromID(expr) + `)` }
	byName := func(faults string) string { return `group by (cluster, storage) (` + faults + `)` }

	return table("Fullest storages", about, []Key{{Label: "storage", Title: "Storage"}},
		Column{Title: "Used", Expr: storageUse(".+") + "\nor " + cephSpace, Unit: "percentunit", Bar: true},
		storageLimitColumn(byName, storageUse(".+")),
		daysLeftColumn(least(storageDaysLeft(".+"))),
	).none("unknown").descending("Limit").descending("Used").detail(uidGuests)
}
