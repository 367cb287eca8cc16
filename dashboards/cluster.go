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
				alertTable().size(15, 9),
				reportedOffTable().size(9, 9),
				nodeUpdatesTable().size(9, 6),
				oldestBackupsTable().size(9, 6),
				fullestStoragesTable().size(6, 6),
			}},
			{Title: "Selected time range", Panels: []Panel{
				nodeTimeline("Nodes", ".+").size(8, 6).detail(uidQuorum),
				pgGraph().size(8, 6).detail(uidCeph),
				recoveryGraph().size(8, 6).detail(uidCeph),
			}},
			fullSetRow(),
		},
	}
}

// ourSubjects matches the alerts of both sets of rules, and not the user's own.
const ourSubjects = `subject=~"backups|boot|ceph|exporter|guests|ha|hardware|links|migration|network|quorum"`

func alertTable() Panel {
	const alerts = `max by (cluster, severity, alertname, id, where) (label_replace(label_join(
  label_replace(label_replace(ALERTS{CLUSTER, alertstate="firing", ` + ourSubjects + `}
    or 0 * ALERTS{CLUSTER, ` + ourSubjects + `},
    "id", "qemu/$1", "vmid", "(.+)"), "link", "link $1", "link", "(.+)"),
  "where", " ", "name", "ceph_daemon", "pool", "storage", "device", "link", "source", "node", "hostname", "instance"
), "where", "-", "where", " +"))`
	return table("Alerts", "The alerts of the core or of the full set, also silenced ones. pending: the fault has not yet lasted long enough for a message.",
		[]Key{
			{Label: "severity", Title: "Severity", Width: 85, Colours: map[string]string{"critical": red, "warning": orange, "info": blue}},
			{Label: "alertname", Title: "Problem", Runbook: true, Texts: problemTexts, mayBeCut: true},
			{Label: "id", Title: "Guest", Width: 80, guest: true},
			{Label: "where", Title: "Where", Width: 170},
		},
		Column{Title: "State", Expr: alerts, Words: []Word{{0, "pending", grey, ""}, {1, "firing", grey, ""}}, Plain: true},
	).none("no alert, or no rules are loaded").ascending("Severity").thenDescending("State").shows(WhileAlerting)
}

// nodeUpdatesTable lists the nodes that are down first, and then those with the most updates.
func nodeUpdatesTable() Panel {
	const about = "Each node with the number of its packages with an update. After an installation of packages, " +
		"that is unknown until the next daily check. A reboot is pending if it would start another kernel. Both need Quorate's package."
	ofNode := func(metric string) string {
		return `max by (cluster, node) (quorate_node_info{CLUSTER} * ignoring (node) group_left () ` + metric + unlessDown + `)`
	}

	return table("Nodes, updates and reboots", about, []Key{{Label: "node", Title: "Node", Link: uidGuests}},
		Column{Title: "State", Expr: nodeStates(".+"), Words: nodeWords()},
		Column{Title: "Updates", Expr: ofNode("quorate_updates_pending") + "\nor " + unknownNodes, Words: []Word{unknownWord()}, Plain: true},
		Column{Title: "Reboot", Expr: ofNode("quorate_reboot_pending") + "\nor " + unknownNodes, Plain: true,
			Words: []Word{unknownWord(), {0, "no", green, ""}, {1, "pending", grey, ""}}},
	).none("unknown").ascending("State").thenDescending("Updates")
}

// unknownNodes has -1 for each node of a cluster.
const unknownNodes = `-group by (cluster, node) (corosync_member_up{CLUSTER})`

func oldestBackupsTable() Panel {
	const about = "The age of the last good backup of each guest. none known: no node that answers has the log of such a backup. " +
		"Quorate does not check that a backup still exists."
	const guests = `group by (cluster, id) (pve_guest_info{CLUSTER, template!="1"} and on (cluster) quorate_node_info)`
	return table("Oldest backups", about, guestKeys(),
		Column{
			Title: "Last backup", Unit: "dateTimeFromNow", Words: []Word{{0, "none known", purple, ""}}, Plain: true,
			Expr: `1000 * max by (cluster, id) (quorate_guest_backup_timestamp_seconds{CLUSTER}) and ` + guests + `
or 0 * ` + guests,
		},
		Column{Expr: guests + named},
	).none("unknown").ascending("Last backup").runbooks("GuestBackupOld", "BackupFailed").needsPackage()
}

func fullestStoragesTable() Panel {
	return table("Fullest storages", "The used share of each storage, on the node where it is the highest.",
		[]Key{{Label: "storage", Title: "Storage"}},
		Column{Title: "Used", Expr: storageUse(".+"), Unit: "percentunit", Bar: true, Steps: storageSteps()},
	).none("unknown").descending("Used").detail(uidGuests)
}
