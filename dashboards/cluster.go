package dashboards

// cluster returns the overview page. It fits on one screen, and each tile links to the page with the details.
func cluster() Dashboard {
	return Dashboard{
		UID: uidCluster, Title: "Cluster",
		Question: "What is wrong, which guests does it hit, and do backups, storages or updates need attention?",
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
				nodeOverviewTable().size(12, 8),
				alertTable().size(12, 8),
				reportedOffTable().size(9, 6),
				oldestBackupsTable().size(9, 6),
				fullestStoragesTable().size(6, 6),
			}},
			{Title: "Selected time range", Panels: []Panel{
				nodeTimeline("Nodes", ".+").size(6, 7).detail(uidQuorum),
				highestLoadGraph().size(6, 7).detail(uidGuests),
				pgGraph().size(6, 7).detail(uidCeph),
				recoveryGraph().size(6, 7).detail(uidCeph),
			}},
			fullSetRow(),
		},
	}
}

// ourSubjects matches the alerts of both sets of rules, and not the user's own.
const ourSubjects = `subject=~"backups|boot|ceph|exporter|guests|ha|hardware|links|migration|network|quorum"`

func alertTable() Panel {
	alerts := `max by (cluster, severity, alertname, id, where) (` + withWhere(`
  label_replace(label_replace(ALERTS{CLUSTER, alertstate="firing", `+ourSubjects+`}
    or 0 * ALERTS{CLUSTER, `+ourSubjects+`},
    "id", "qemu/$1", "vmid", "(.+)"), "link", "link $1", "link", "(.+)")`) + `)`
	return table("Alerts", "The alerts of the core or of the full set, also silenced ones. pending: the fault has not yet lasted long enough for a message.",
		[]Key{
			{Label: "severity", Title: "Severity", Width: 75, Colours: map[string]string{"critical": red, "warning": orange, "info": blue}},
			{Label: "alertname", Title: "Problem", Runbook: true, Texts: problemTexts, mayBeCut: true},
			{Label: "id", Title: "Guest", Width: 70, guest: true},
			{Label: "where", Title: "Where", Width: 125},
		},
		Column{Title: "State", Expr: alerts, Words: []Word{{0, "pending", grey, ""}, {1, "firing", grey, ""}}, Plain: true},
	).none("no alert, or no rules are loaded").ascending("Severity").thenDescending("State").shows(WhileAlerting)
}

// nodeOverviewTable lists the nodes that are down first, and then those with the most updates.
func nodeOverviewTable() Panel {
	const about = "Each node with its load, and the number of its running guests. With the package, it also has the number of " +
		"packages with an update, which is unknown from an installation until the next daily check. " +
		"A reboot is pending if it would start another kernel."
	// asLabel makes a label of a value that only the package has. Grafana shows a column for an empty query, but none for a missing label.
	asLabel := func(label, metric string) string {
		return `count_values by (cluster, node) ("` + label + `",
  max by (cluster, node) (quorate_node_info{CLUSTER} * ignoring (node) group_left () ` + metric + unlessDown + `)
  or ` + unknownNodes + `)`
	}
	keys := []Key{
		{Label: "node", Title: "Node", Link: uidGuests, minPixels: 52},
		{Label: "updates", Title: "Updates", Width: 74, isLast: true, words: []Word{unknownWord()}},
		{Label: "reboot", Title: "Reboot", Width: 74, isLast: true, words: []Word{unknownWord(), {0, "no", green, ""}, {1, "pending", grey, ""}}},
	}

	return table("State and load of nodes", about, keys,
		Column{Title: "State", Expr: nodeStates(".+"), Words: nodeWords()},
		Column{Title: "Guests", Expr: runningGuests(`pve_guest_info{CLUSTER}`), pixels: 66},
		Column{Title: "CPU", Expr: nodeLoad(".+", "pve_cpu_usage_ratio", ""), Unit: "percentunit", Bar: true, pixels: 72},
		Column{Title: "Memory", Expr: nodeLoad(".+", "pve_memory_usage_bytes", "pve_memory_size_bytes"), Unit: "percentunit", Bar: true, colour: memory, pixels: 72},
		Column{Expr: asLabel("updates", "quorate_updates_pending")},
		Column{Expr: asLabel("reboot", "quorate_reboot_pending")},
	).none("unknown").ascending("State").thenDescending("Updates").detail(uidGuests)
}

func highestLoadGraph() Panel {
	const ofOnlineNodes = ` and pve_up{id=~"node/.+"} == 1`
	return graph("Highest load of a node", "The used share of CPU and of memory, each on the online node where it is the highest.", "percentunit",
		coloured(cpu, `max by (cluster) (pve_cpu_usage_ratio{CLUSTER, id=~"node/.+"}`+ofOnlineNodes+`)`, "CPU {{cluster}}"),
		coloured(memory, `max by (cluster) (pve_memory_usage_bytes{CLUSTER, id=~"node/.+"} / pve_memory_size_bytes{id=~"node/.+"}`+ofOnlineNodes+`)`, "memory {{cluster}}"),
	)
}

// unknownNodes has -1 for each node of a cluster.
const unknownNodes = `-group by (cluster, node) (corosync_member_up{CLUSTER})`

func oldestBackupsTable() Panel {
	const about = "The age of the last good backup of each guest. none known: no node that has answered in the last day has the log of such a " +
		"backup, or the exporter has just started. Quorate does not check that a backup still exists."
	const guests = `group by (cluster, id) (pve_guest_info{CLUSTER, template!="1"})`
	return table("Oldest backups", about, guestKeys(),
		Column{
			Title: "Last backup", Unit: "dateTimeFromNow", Words: []Word{{0, "none known", purple, ""}}, Plain: true,
			Expr: `1000 * max by (cluster, id) (last_over_time(quorate_guest_backup_timestamp_seconds{CLUSTER}[1d])) and ` + guests + `
or 0 * ` + guests,
		},
		Column{Expr: guests + named},
	).none("unknown").ascending("Last backup").runbooks("GuestBackupOld", "BackupFailed")
}

func fullestStoragesTable() Panel {
	return table("Fullest storages", "The used share of each storage, on the node where it is the highest.",
		[]Key{{Label: "storage", Title: "Storage"}},
		Column{Title: "Used", Expr: storageUse(".+"), Unit: "percentunit", Bar: true, Steps: storageSteps()},
	).none("unknown").descending("Used").detail(uidGuests)
}
