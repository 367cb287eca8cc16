package dashboards

import "slices"

// ceph returns the page about Ceph: whether the data is available and safe, and how much a recovery slows down the guests.
func ceph() Dashboard {
	return Dashboard{
		UID: uidCeph, Title: "Ceph",
		Question: "Is all data available and safe, when is Ceph full, and are the disks of the guests fast enough?",
		First:    "Can write",
		Variables: []Variable{
			nodeMenu(),
			{Name: "pool", Label: "Pool", Query: `label_values(ceph_pool_metadata{CLUSTER}, name)`},
		},
		Rows: []Row{
			tileRow("Current state", slices.Concat(cephFaultTiles(), cephLoadTiles(), cephSpaceTiles())...),
			{Title: "Data", Panels: sized(8, 7,
				recoveryGraph(),
				iopsGraph(),
				timeline("Health checks", "Problems that Ceph reports, including muted ones.", healthChecks, "{{name}}", checkWords()...).
					runbooks("CephHealthMuted", "CephMonClockSkew", "CephMonDiskLow", "CephMonDiskCritical", "CephMgrModuleFailed"),
			)},
			{Title: "OSDs", Panels: []Panel{
				osdTable().size(12, 8),
				graph("Write latency of the slowest OSDs", "Mean write time of the five slowest OSDs. One slow OSD slows down all guests. "+oldWithToken, "ms",
					line(`topk(5, max by (cluster, ceph_daemon) (avg_over_time(ceph_osd_commit_latency_ms{CLUSTER}[$__rate_interval]))`+withHost+`)`, "{{ceph_daemon}} {{hostname}}")).
					steps(from(20, orange, "CephOSDSlow")).atMostPoints(timelinePoints),
				osdSizeTable().size(12, twentyBars),
				timeline("OSDs by host", "Shows whether all OSDs of the host are up.", osdsByHost, "{{hostname}}",
					upWords("all up", "OSDs down", orange, "CephOSDDown")...).
					size(12, twentyBars).runbooks("CephOSDHostDown", "CephOSDFlapping", "CephOSDDiskLost"),
			}},
			{Title: "Placement groups", Panels: sized(12, 7,
				pgGraph(),
				graph("Missing and misplaced copies", "Number of copies of objects. Misplaced: safe, but not in their final place. Missing: Ceph must create them again. Unfound: lost, unless an OSD that is down comes back.", "short",
					coloured(red, `max by (cluster) (ceph_num_objects_unfound{CLUSTER})`, "unfound {{cluster}}"),
					coloured(orange, `max by (cluster) (ceph_num_objects_degraded{CLUSTER})`, "missing {{cluster}}"),
					coloured(blue, `max by (cluster) (ceph_num_objects_misplaced{CLUSTER})`, "misplaced {{cluster}}"),
				).runbooks("CephPGsDegraded", "CephObjectsUnfound"),
			)},
			{Title: "Pools", Panels: []Panel{
				graph("Pool usage", "How full each pool is. A pool with a storage has the limits of that storage."+aboutDefaultLine, "percentunit",
					line(byPool(`ceph_pool_percent_used{CLUSTER}`), "{{name}}")).
					size(24, 7).withDecimals(1).steps(from(defaultLimit("CephPoolNearFull"), orange, "CephPoolNearFull")).runbooks("CephPoolGrowth", "CephPoolFull"),
			}},
			{Title: "Monitors and managers", Collapsed: true, Panels: []Panel{
				timeline("Monitors", "Shows whether the monitor is in quorum. A gap means that the monitors had no quorum.",
					`min by (cluster, ceph_daemon) (`+lowest(`ceph_mon_quorum_status{CLUSTER}`)+` == 0
  or ceph_mon_quorum_status{CLUSTER}`+cephInStep+`)`, "{{ceph_daemon}}", upWords("in quorum", "not in quorum", orange, "CephMonDown")...),
				timeline("Managers", "Active and standby managers. Without an active one, the numbers of PGs and used space are old.",
					`max by (cluster, ceph_daemon) (ceph_mgr_status{CLUSTER}
  and on (cluster, instance) min_over_time(quorate_source_up{source="ceph_mgr"}[$__rate_interval]) == 1`+upInStep+`)`,
					"{{ceph_daemon}}", Word{0, "standby", blue, ""}, Word{1, "active", green, ""}).
					none("no Ceph data").runbooks("CephNoActiveMgr", "CephMgrStandbyLost", "CephDaemonFlapping"),
				flagTimeline(),
			}},
			tileRow("Redundancy", canLoseHostsTile()).needsPackage(),
			Row{Title: "Details of pools", Panels: []Panel{
				poolTable().size(24, fiveRows),
				// Ceph's counters of a pool fall a little when an OSD leaves or returns. rate() would take that for a reset, and show a peak.
				graph("Requests by pool", "Reads and writes per second.", "ops",
					line(byPool(`clamp_min(deriv(ceph_pool_rd{CLUSTER}[$__rate_interval]) + deriv(ceph_pool_wr[$__rate_interval]), 0)`), "{{name}}")).size(24, 8),
			}}.needsPackage(),
		},
	}
}

const (
	oldWithToken = "With only a token, the values can be 5 minutes old."

	// inactivePGs has the placement groups of each pool that guests cannot use. A stale PG still counts as active in Ceph.
	inactivePGs = `(ceph_pg_total{CLUSTER} - ceph_pg_active - ceph_pg_creating > ceph_pg_stale or ceph_pg_stale{CLUSTER})`

	// blockedPGs is above 0 while guests hang on inactive placement groups. The exporters know if these only peer in a split or a merge.
	blockedPGs = `(` + inactivePGs + ` > 0
    unless on (cluster) max by (cluster) (quorate_ceph_pgs_unavailable{CLUSTER}` + unlessDown + `) == 0)`

	// cephState is a number that cephWords translates. Ceph's own health has three exceptions. Inactive PGs block I/O, although Ceph only
	// warns. Errors about insecure keys are only a warning. And an OSD that is down stays a warning after Ceph has marked it out.
	cephState = `max by (cluster) ((
  4 * clamp_max(` + blockedPGs + ` or quorate_ceph_paused{CLUSTER} > 0, 1)
  or ceph_health_status{CLUSTER} and on (cluster) ceph_health_detail{severity="HEALTH_ERR", name!~"AUTH_INSECURE_.+"} == 1
  or ceph_health_status{CLUSTER} > bool 0
  or 1 - ceph_osd_up{CLUSTER} > 0
)` + unlessDown + `)`

	// chosenOSDs has the OSDs of the chosen nodes. Ceph can have the name of a host with its domain.
	chosenOSDs = `ceph_osd_metadata{hostname=~"$node([.].+)?"}`

	// withHost adds the label hostname to the series of the chosen OSDs.
	withHost = `
  * on (cluster, ceph_daemon) group_left (hostname) topk by (cluster, ceph_daemon) (1, ` + chosenOSDs + `)`

	// osdsByHost is 1 if all OSDs of a host were up, and else 0.
	osdsByHost = `min by (cluster, hostname) (min by (cluster, ceph_daemon) (
  min_over_time(ceph_osd_up{CLUSTER}[$__rate_interval]) == 0
  or ceph_osd_up{CLUSTER}` + cephInStep + `
)` + withHost + `)`

	// healthChecks has a series for each health check that Ceph has raised: 1 for a warning, and 2 for an error. It also has a series named
	// "health" for Ceph's overall health, so that the panel of a healthy cluster is not empty.
	healthChecks = `label_replace(max by (cluster) (max_over_time(ceph_health_status{CLUSTER}[$__rate_interval])
 ` + cephInStep + `), "name", "health", "", "")
or max by (cluster, name) (2 * max_over_time(ceph_health_detail{CLUSTER, severity="HEALTH_ERR"}[$__rate_interval])
  or max_over_time(ceph_health_detail{CLUSTER}[$__rate_interval])) > 0`
)

func cephTile(title string) Panel {
	const about = "Health of Ceph. NO ANSWER means that the monitors have no quorum, or that no exporter can reach them or log in."
	const silent = `3 + max by (cluster) (quorate_source_up{CLUSTER, source="ceph"}` + unlessDown + `) == 3`
	return tile(title, about, silent+"\nor "+cephState).words(cephWords()...).none("no Ceph data")
}

// sumOfPools adds up a number of PGs. With only a token, there is one series for all pools.
func sumOfPools(expr string) string {
	return `sum by (cluster) (max by (cluster, pool_id) (` + expr + `))`
}

// daemonsDown returns a tile that counts the daemons for which a metric is 0.
func daemonsDown(title, about, metric string) Panel {
	daemons := `min by (cluster, ceph_daemon) (` + metric + `{CLUSTER}` + withCeph + `)`
	return tile(title, about, `sum by (cluster) (1 - `+daemons+`)`).of(`count by (cluster) (` + daemons + `)`)
}

func cephFaultTiles() []Panel {
	allPGs := sumOfPools(`ceph_pg_total{CLUSTER}` + withCeph)
	return []Panel{
		cephTile("Health").size(3, 3),
		canWriteTile().size(3, 3),
		daemonsDown("OSDs down", "OSDs that are down, including those that are out.", "ceph_osd_up").steps(fromOne(orange, "CephOSDDown")).size(3, 3),
		tile("PGs inactive", "Placement groups whose data guests cannot read or write. In a split or a merge, each is inactive for a moment.",
			sumOfPools(inactivePGs+withCeph)).
			of(allPGs).steps(fromOne(red, "CephPGsInactive")).size(4, 3),
		tile("PGs degraded", "Placement groups with missing or old copies of their data. As in the alert, undersized ones count too.",
			sumOfPools(`(ceph_pg_degraded{CLUSTER} > ceph_pg_undersized or ceph_pg_undersized{CLUSTER})`+withCeph)).
			of(allPGs).steps(fromOne(orange, "CephPGsDegraded")).size(4, 3),
		daemonsDown("Monitors down", "Monitors that are not in quorum.", "ceph_mon_quorum_status").
			steps(fromOne(orange, "CephMonDown")).runbooks("CephMonQuorumAtRisk").size(4, 3),
		tile("Manager", "Shows whether a manager answers. Without one, the numbers of PGs and used space are old.",
			`max by (cluster) (quorate_source_up{CLUSTER, source="ceph_mgr"}`+unlessDown+`)`).
			words(upWords("OK", "NONE", red, "CephNoActiveMgr")...).none("no Ceph data").size(3, 3),
	}
}

// canWriteTile has no green: Ceph notices a lost OSD only after about 20 s, and does not see the network of its clients.
func canWriteTile() Panel {
	const about = "Shows whether Ceph accepts the writes of guests. NO: all guests can hang, or those of one pool. " +
		"some wait: requests are slow, or need an unfound object. Without the manager, or if a node with guests does not reach the monitors, only faults are known."
	raised := func(checks string) string { return `(ceph_health_detail{CLUSTER, name=~"` + checks + `"} == 1)` }

	// The highest value wins. Ceph looks healthy to the other nodes while one node with guests does not reach it.
	return tile("Can write", about, `max by (cluster) ((
  4 * (quorate_ceph_paused{CLUSTER} == 1)
  or 3 * `+raised("OSD_FULL|POOL_FULL")+`
  or 2 * clamp_max(`+blockedPGs+`, 1)
  or `+raised("SLOW_OPS|OBJECT_UNFOUND")+`
  or 0 * ceph_pg_total{CLUSTER} unless on (cluster) quorate_guest_affected_info{effect="monitors"}
)`+withCeph+`)`).words(
		Word{0, "yes", transparent, ""}, Word{1, "some wait", orange, "CephSlowOps"}, Word{2, "NO: PGs inactive", red, "CephPGsInactive"},
		Word{3, "NO: full", red, "CephPoolFull"}, Word{4, "NO: paused", red, "CephIOPaused"},
	)
}

func canLoseHostsTile() Panel {
	return tile("Can lose hosts", "How many more hosts can fail before guests hang. If a pool uses another failure domain, such as OSDs, these are counted instead.",
		`clamp(min by (cluster) (quorate_ceph_osd_down_survivable{CLUSTER}`+withCeph+`), 0, 2)`).
		words(Word{0, "0", red, "CephNextHostLossInactive"}, Word{1, "1", green, ""}, Word{2, "2 or more", green, ""}).size(24, 3)
}

func cephLoadTiles() []Panel {
	ofClients := func(metric string) string {
		return `sum by (cluster) (max by (cluster, operation) (` + metric + `{CLUSTER}` + unlessDown + `))`
	}

	return []Panel{
		tile("Throughput now", "Data that guests and other clients read and write now.", ofClients("quorate_ceph_client_bytes_per_second")).
			unit("Bps").size(4, 3),
		tile("IOPS now", "Reads and writes per second of guests and other clients.", ofClients("quorate_ceph_client_operations_per_second")).
			unit("short").size(3, 3),
		tile("Slowest OSD", "Write time of the slowest OSD. "+oldWithToken, `max by (cluster) (ceph_osd_commit_latency_ms{CLUSTER}`+unlessDown+`)`).
			unit("ms").runbooks("CephOSDSlow").size(3, 3),
	}
}

// pgGraph shows the number of Ceph's placement groups (PGs) in each unhealthy state. The worst state is drawn last, so that no other one
// covers it. Only the harmless state has a line at zero, which shows that there is data.
func pgGraph() Panel {
	// The lowest total keeps the new PGs of a pool from counting as inactive.
	stale := highest(`ceph_pg_stale{CLUSTER}`)
	inactive := lowest(`ceph_pg_total{CLUSTER}`) + ` - ` + lowest(`ceph_pg_active`) + "\n  > " + stale + ` or ` + stale
	return graph("PGs with problems", "Placement groups (PGs) with a problem. Inactive: guests cannot use the data. Undersized: copies are missing. Degraded: copies are missing or old. Remapped: data is being moved.", "none",
		coloured(blue, sumOfPools(highest(`ceph_pg_remapped{CLUSTER}`)), "remapped {{cluster}}"),
		coloured(yellow, sumOfPools(highest(`ceph_pg_degraded{CLUSTER}`)), "degraded {{cluster}}"),
		coloured(orange, sumOfPools(highest(`ceph_pg_undersized{CLUSTER}`)), "undersized {{cluster}}"),
		coloured(red, sumOfPools(inactive), "inactive {{cluster}}"),
	).withoutZeroLines().atMostPoints(timelinePoints).runbooks("CephPGsInactive", "CephPGsUndersized", "CephPGsStuck", "CephPGsDamaged", "CephPGRepairFailed")
}

// clientLines returns the lines for the reads and writes in a metric. Ceph measures each value over a few seconds, so a point is their mean.
// The mean of an exporter that has fallen silent is left out, because it would hide a drop.
func clientLines(metric, legend string) []Query {
	mean := func(operation string) string {
		return `max by (cluster) (avg_over_time(` + metric + `{CLUSTER, operation="` + operation + `"}[$__rate_interval]) and ` + metric + `)`
	}
	return []Query{coloured(read, mean("read"), legend+"read {{cluster}}"), coloured(write, mean("write"), legend+"write {{cluster}}")}
}

// recoveryGraph shows Ceph's throughput.
func recoveryGraph() Panel {
	recovery := coloured(yellow, `max by (cluster) (quorate_ceph_recovery_bytes_per_second{CLUSTER})`, "recovery {{cluster}}")
	return graph("Recovery and guest traffic", "Data that guests and other clients read and write, and data that Ceph moves for recovery. Strong recovery can slow down guests.", "Bps",
		append(clientLines("quorate_ceph_client_bytes_per_second", "clients "), recovery)...,
	).runbooks("CephRecoveryStarvesClients")
}

// iopsGraph shows the number of Ceph's reads and writes.
func iopsGraph() Panel {
	return graph("Guest IOPS", "Reads and writes per second of guests and other clients, in all pools.", "iops",
		clientLines("quorate_ceph_client_operations_per_second", "")...)
}

func flagTimeline() Panel {
	p := timeline("OSD flags", "Flags for maintenance. While one is set, Ceph may not repair lost copies.", "", "",
		Word{0, "not set", grey, ""}, Word{1, "set", orange, "CephFlagsLeftSet"})

	p.Queries = nil
	for _, flag := range []string{"noout", "nodown", "noup", "noin", "norebalance", "nobackfill", "norecover", "noscrub", "nodeep_scrub"} {
		p.Queries = append(p.Queries, line(`max by (cluster) (`+highest(`ceph_osd_flag_`+flag+`{CLUSTER}`)+`)`, flag+" {{cluster}}"))
	}
	return p.size(24, 7).none("no Ceph data").runbooks("CephIOPaused")
}

// ofOSD has one series for each chosen OSD.
func ofOSD(expr string) string {
	return `min by (cluster, ceph_daemon) (` + expr + ` and on (cluster, ceph_daemon) ` + chosenOSDs + `)`
}

// osdLabels returns a hidden column that adds labels of the chosen OSDs to a table.
func osdLabels(labels string) Column {
	return Column{Expr: `group by (cluster, ceph_daemon, ` + labels + `) (ceph_osd_metadata{CLUSTER, hostname=~"$node([.].+)?"})`}
}

func osdTable() Panel {
	return table("OSDs", "All OSDs that have ever started. Those that are down come first, and some of their values are missing.",
		[]Key{{Label: "ceph_daemon", Title: "OSD"}, {Label: "hostname", Title: "Host"}},
		Column{Title: "Up", Expr: ofOSD(`ceph_osd_up{CLUSTER}` + withCeph), Words: upWords("up", "down", orange, "CephOSDDown")},
		Column{Title: "In", Expr: ofOSD(`ceph_osd_in{CLUSTER}`), Words: []Word{{0, "out", blue, ""}, {1, "in", grey, ""}}, Plain: true},
		Column{Title: "Write time", Expr: ofOSD(`ceph_osd_commit_latency_ms{CLUSTER} and ceph_osd_up == 1`), Unit: "ms"},
		Column{Title: "Used", Expr: ofOSD(`ceph_osd_stat_bytes_used{CLUSTER} / (ceph_osd_stat_bytes > 0)`), Unit: "percentunit", Bar: true},
		osdLabels("hostname"),
	).none("no Ceph data").ascending("Up").ascending("In").descending("Used")
}

func osdSizeTable() Panel {
	return table("Sizes of OSDs", "The size of each OSD, and its share of the data. A weight below 1 moves data to other OSDs.",
		[]Key{{Label: "ceph_daemon", Title: "OSD"}, {Label: "hostname", Title: "Host"}, {Label: "device_class", Title: "Class"}},
		Column{Title: "Size", Expr: ofOSD(`ceph_osd_stat_bytes{CLUSTER}`), Unit: "bytes"},
		Column{Title: "PGs", Expr: ofOSD(`ceph_osd_numpg{CLUSTER}`)},
		Column{Title: "Weight", Expr: ofOSD(`ceph_osd_weight{CLUSTER}`)},
		osdLabels("hostname, device_class"),
	).none("no Ceph data").ascending("Weight").ascending("OSD")
}

func poolTable() Panel {
	return table("Pools", "All pools. The free space depends on the fullest OSD. A pool with a storage has no limit here, but that of its storage.",
		[]Key{{Label: "name", Title: "Pool", example: "cephfs_metadata"}},
		Column{Title: "Used", Expr: byPool(`ceph_pool_percent_used{CLUSTER}`), Unit: "percentunit", Bar: true},
		Column{Title: "Stored", Expr: byPool(`ceph_pool_stored{CLUSTER}`), Unit: "bytes"},
		Column{Title: "Free", Expr: byPool(`ceph_pool_max_avail{CLUSTER}`), Unit: "bytes"},
		Column{Title: "Quota", Expr: byPool(`ceph_pool_quota_bytes{CLUSTER}`), Unit: "bytes", Words: []Word{{0, "none", grey, ""}}, Plain: true},
		Column{Title: "Objects", Expr: byPool(`ceph_pool_objects{CLUSTER}`), Unit: "short"},
		Column{Title: "PGs", Expr: byPool(`ceph_pg_total{CLUSTER}`)},
		Column{Title: "Inactive", Expr: byPool(inactivePGs), Steps: []Step{fromOne(red, "CephPGsInactive")}},
		Column{Title: "Undersized", Expr: byPool(`ceph_pg_undersized{CLUSTER}`), Steps: []Step{fromOne(orange, "CephPGsUndersized")}},
		Column{Title: "Recovery", Expr: byPool(`ceph_pool_recovering_bytes_per_sec{CLUSTER}`), Unit: "Bps"},
		limitColumn(ofPools(pastLimit("CephPoolNearFull")), ofPools(`quorate_ceph_pool_used_ratio{CLUSTER}`),
			Word{1, "near", orange, "CephPoolNearFull"}),
	).none("no Ceph data").descending("Inactive").descending("Undersized").descending("Limit").descending("Used")
}

// ofPools replaces the label pool with the label name, and keeps only the pools that the user has chosen in the menu.
func ofPools(expr string) string {
	return `group by (cluster, name) (ceph_pool_metadata{CLUSTER, name=~"$pool"}
  and on (cluster, name) label_replace(` + expr + `, "name", "$1", "pool", "(.+)"))`
}

// byPool replaces the label pool_id with the label name, and keeps only the pools that the user has chosen in the menu.
func byPool(expr string) string {
	return `max by (cluster, name) (max by (cluster, pool_id) (` + expr + `) * on (cluster, pool_id) group_right () ceph_pool_metadata{name=~"$pool"})`
}
