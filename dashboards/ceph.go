package dashboards

// ceph returns the page about Ceph: whether the data is available and safe, and how much a recovery slows down the guests.
func ceph() Dashboard {
	return Dashboard{
		UID: uidCeph, Title: "Ceph",
		Question:     "Is all data available and safe, and are the disks of the guests fast enough?",
		First:        "PGs with problems",
		withoutRules: true,
		Variables: []Variable{
			{Name: "node", Label: "Node", Query: `label_values(corosync_member_up{CLUSTER}, node)`},
			{Name: "pool", Label: "Pool", Query: `label_values(ceph_pool_metadata{CLUSTER}, name)`},
		},
		Rows: []Row{
			{Title: "Current state", Panels: append(cephFaultTiles(), cephOtherTiles()...)},
			{Title: "Data", Panels: []Panel{
				pgGraph("PGs with problems"),
				timeline("Health checks", "Problems that Ceph reports, including muted ones.", healthChecks, "{{name}}", checkWords()...).size(12, 8).unknownWhile(cephIsSilent).
					runbooks("CephHealthMuted", "CephMonClockSkew", "CephMonDiskLow", "CephMonDiskCritical", "CephMgrModuleFailed"),
				graph("Missing and misplaced copies", "Number of copies of objects. Misplaced: safe, but not in their final place. Missing: Ceph must create them again. Unfound: lost, unless an OSD that is down comes back.", "short",
					coloured(red, `max by (cluster) (ceph_num_objects_unfound{CLUSTER})`, "unfound {{cluster}}"),
					coloured(orange, `max by (cluster) (ceph_num_objects_degraded{CLUSTER})`, "missing {{cluster}}"),
					coloured(blue, `max by (cluster) (ceph_num_objects_misplaced{CLUSTER})`, "misplaced {{cluster}}"),
				).runbooks("CephPGsDegraded", "CephObjectsUnfound"),
				recoveryGraph(),
			}},
			{Title: "OSDs", Panels: []Panel{
				// Each OSD is 0 or 1. So the minimum plus the maximum is 0 if all are down, 1 if some are, and 2 if all are up.
				timeline("OSDs by host", "Shows whether all OSDs of the host are up.",
					`min by (cluster, node) (ceph_daemon:ceph_osd_up:max{CLUSTER, node=~"$node"}) + max by (cluster, node) (ceph_daemon:ceph_osd_up:max)`, "{{node}}",
					Word{0, "all down", orange, "CephOSDHostDown"}, Word{1, "some down", orange, "CephOSDDown"}, Word{2, "all up", green, ""}).
					unknownWhile(cephIsSilent).runbooks("CephOSDFlapping", "CephOSDDiskLost"),
				graph("Write latency of the slowest OSDs", "Mean write time of the five slowest OSDs over 10 minutes. One slow OSD slows down all guests.", "ms",
					line(`topk(5, max by (cluster, ceph_daemon, node) (ceph_daemon:ceph_osd_commit_latency_ms:avg10m{CLUSTER, node=~"$node"}))`, "{{ceph_daemon}} {{node}}")).
					size(12, 7).steps(from(20, orange, "CephOSDSlow")),
				osdTable(),
			}},
			{Title: "Pools", Panels: []Panel{
				poolTable(),
				graph("Requests by pool", "Reads and writes per second.", "ops",
					line(byPool(`max by (cluster, pool_id) (clamp_min(deriv(ceph_pool_rd{CLUSTER}[$__rate_interval]) + deriv(ceph_pool_wr[$__rate_interval]), 0))`), "{{pool}}")),
				graph("Pool usage", "How full each pool is. An alert fires above the line.", "percentunit",
					line(`max by (cluster, pool) (pool:ceph_pool_percent_used:max{CLUSTER, pool=~"$pool"})`, "{{pool}}")).
					steps(from(0.85, orange, "CephPoolNearFull")).runbooks("CephPoolGrowth", "CephPoolFull"),
			}},
			{Title: "Monitors and managers", Collapsed: true, Panels: []Panel{
				timeline("Monitors", "Shows whether the monitor is in quorum. A gap means that the monitors had no quorum.",
					`max by (cluster, ceph_daemon) (ceph_daemon:ceph_mon_quorum_status:max{CLUSTER})`, "{{ceph_daemon}}", upWords("in quorum", "not in quorum", orange, "CephMonDown")...).
					unknownWhile(cephIsSilent),
				timeline("Managers", "Active and standby managers. Without an active one, the numbers of PGs and used space are old.",
					`max by (cluster, ceph_daemon) (ceph_mgr_status{CLUSTER})`, "{{ceph_daemon}}", Word{0, "standby", blue, ""}, Word{1, "active", green, ""}).
					unknownWhile(managerIsSilent).runbooks("CephNoActiveMgr", "CephMgrStandbyLost", "CephDaemonFlapping"),
				timeline("OSD flags", "Flags for maintenance. While one is set, Ceph may not repair lost copies.",
					`cluster:ceph_osd_flag:max{CLUSTER}`, "{{flag}}", Word{0, "not set", green, ""}, Word{1, "set", orange, "CephFlagsLeftSet"}).
					unknownWhile(cephIsSilent).size(24, 7).runbooks("CephIOPaused"),
			}},
		},
	}
}

// cephTile shows the health of Ceph. The expression blocked has a series while I/O is blocked.
func cephTile(title, blocked string) Panel {
	const about = "Health of Ceph. NO QUORUM means that the monitors do not answer or have no quorum, NO LOGIN that the exporters cannot log in."
	return tile(title, about, cephState(blocked)).words(cephWords()...).none("no Ceph data")
}

func cephFaultTiles() []Panel {
	return []Panel{
		cephTile("Health", `cluster:ceph_pg_inactive:sum{CLUSTER} > 0 or quorate_ceph_paused{CLUSTER} == 1`),
		tile("OSDs down", "OSDs that are down, including those that are out.", `sum(ceph_daemon:ceph_osd_up:max{CLUSTER} == bool 0)`).
			steps(fromOne(orange, "CephOSDDown")).unknownWhile(cephIsSilent),
		tile("PGs inactive", "Placement groups whose data guests cannot read or write.", `sum(cluster:ceph_pg_inactive:sum{CLUSTER})`).
			steps(fromOne(red, "CephPGsInactive")).unknownWhile(managerIsSilent),
		tile("PGs degraded", "Placement groups with missing or old copies of their data.", `sum(cluster:ceph_pg_degraded:sum{CLUSTER})`).
			steps(fromOne(orange, "CephPGsDegraded")).unknownWhile(managerIsSilent),
		tile("Can lose hosts", "How many more hosts can fail before guests hang. If a pool uses another failure domain, such as OSDs, these are counted instead.",
			`clamp(min($answering(quorate_ceph_osd_down_survivable{CLUSTER})), 0, 2)`).
			words(Word{0, "0", red, "CephNextHostLossInactive"}, Word{1, "1", green, ""}, Word{2, "2 or more", green, ""}).unknownWhile(cephIsSilent),
		tile("Monitors down", "Monitors that are not in quorum.", `sum(ceph_daemon:ceph_mon_quorum_status:max{CLUSTER} == bool 0)`).
			steps(fromOne(orange, "CephMonDown")).runbooks("CephMonQuorumAtRisk").unknownWhile(cephIsSilent),
	}
}

func cephOtherTiles() []Panel {
	return sized(8, 3,
		tile("Manager", "Shows whether a manager answers. Without one, the numbers of PGs and used space are old.", `min(max by (cluster) (quorate_source_up{CLUSTER, source="ceph_mgr"}))`).
			words(upWords("OK", "NONE", red, "CephNoActiveMgr")...).none("no Ceph data"),
		tile("Space used", "Used share of the total disk space.",
			`sum(max by (cluster) (ceph_cluster_total_used_raw_bytes{CLUSTER})) / sum(max by (cluster) (ceph_cluster_total_bytes{CLUSTER}))`).unit("percentunit"),
		tile("Fullest pool", "How full the fullest pool is.", `max(pool:ceph_pool_percent_used:max{CLUSTER})`).
			unit("percentunit").steps(from(0.85, orange, "CephPoolNearFull")).unknownWhile(cephIsSilent),
	)
}

// healthChecks has a series for each health check that Ceph has raised: 1 for a warning, and 2 for an error. It also has a series named
// "health" for Ceph's overall health, so that the panel of a healthy cluster is not empty.
const healthChecks = `label_replace(max by (cluster) (ceph_health_status{CLUSTER}), "name", "health", "", "")
or max by (cluster, name) (ceph_health_detail{CLUSTER, severity="HEALTH_ERR"} * 2 or ceph_health_detail{CLUSTER, severity!="HEALTH_ERR"}) > 0`

func osdTable() Panel {
	osd := func(metric string) string { return `max by (cluster, ceph_daemon) $answering(` + metric + `{CLUSTER})` }
	onHosts := ` * on (cluster, ceph_daemon) group_left (node, device_class) ceph_daemon:ceph_osd_metadata:info{node=~"$node"}`
	return table("OSDs", "All OSDs that have ever started. For an OSD that is down, some values are missing.",
		[]Key{{Label: "node", Title: "Host"}, {Label: "ceph_daemon", Title: "OSD", Width: 80}, {Label: "device_class", Title: "Class", Width: 70}},
		Column{Title: "Up", Expr: osd("ceph_osd_up") + onHosts, Words: upWords("up", "down", orange, "CephOSDDown")},
		Column{Title: "In", Expr: osd("ceph_osd_in") + onHosts, Words: []Word{{0, "out", blue, ""}, {1, "in", grey, ""}}, Plain: true},
		Column{Title: "Used", Expr: osd("ceph_osd_stat_bytes_used") + ` / (` + osd("ceph_osd_stat_bytes") + ` > 0)` + onHosts, Unit: "percentunit", Bar: true},
		Column{Title: "Size", Expr: osd("ceph_osd_stat_bytes") + onHosts, Unit: "bytes"},
		Column{Title: "PGs", Expr: osd("ceph_osd_numpg") + onHosts},
		Column{Title: "Write time", Expr: osd("ceph_osd_commit_latency_ms") + onHosts, Unit: "ms"},
		Column{Title: "Weight", Expr: osd("ceph_osd_weight") + onHosts},
	).ascending("Up")
}

func poolTable() Panel {
	pool := func(metric string) string {
		return byPool(`max by (cluster, pool_id) $answering(` + metric + `{CLUSTER})`)
	}
	return table("Pools", "All pools. The free space depends on the fullest OSD.",
		[]Key{{Label: "pool", Title: "Pool"}},
		Column{Title: "Used", Expr: pool("ceph_pool_percent_used"), Unit: "percentunit", Bar: true, Steps: []Step{from(0.85, orange, "CephPoolNearFull")}},
		Column{Title: "Stored", Expr: pool("ceph_pool_stored"), Unit: "bytes"},
		Column{Title: "Free", Expr: pool("ceph_pool_max_avail"), Unit: "bytes"},
		Column{Title: "Quota", Expr: pool("ceph_pool_quota_bytes"), Unit: "bytes", Words: []Word{{0, "none", grey, ""}}},
		Column{Title: "Objects", Expr: pool("ceph_pool_objects"), Unit: "short"},
		Column{Title: "PGs", Expr: pool("ceph_pg_total")},
		Column{Title: "Inactive", Expr: byPool(`max by (cluster, pool_id) (pool:ceph_pg_inactive:max{CLUSTER})`), Steps: []Step{fromOne(red, "CephPGsInactive")}},
		Column{Title: "Undersized", Expr: pool("ceph_pg_undersized"), Steps: []Step{fromOne(orange, "CephPGsUndersized")}},
		Column{Title: "Recovery", Expr: pool("ceph_pool_recovering_bytes_per_sec"), Unit: "Bps"},
	)
}

// byPool replaces the label pool_id with the label pool, which has the name of the pool. It keeps only the pools that the user has chosen
// in the menu.
func byPool(expr string) string {
	return `max by (cluster, pool) (` + expr + ` * on (cluster, pool_id) group_left (pool) pool:ceph_pool_metadata:info{pool=~"$pool"})`
}
