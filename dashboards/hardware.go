package dashboards

func diskTable() Panel {
	disk := func(metric string) string {
		return `max by (cluster, node, device, serial) (quorate_disk_` + metric + `)`
	}
	state := func(code, states string) string {
		return code + ` * ` + disk(`state{CLUSTER, node=~"$node", state=~"`+states+`"}`)
	}
	failing := disk(`failing{CLUSTER, node=~"$node"}`)
	ioErrors := `3 * clamp_max(` + disk(`io_errors{CLUSTER, node=~"$node"}`) + ` > 0, 1)`
	withAlert := func(faults string) string {
		return disk(`info{CLUSTER, node=~"$node"} and on (cluster, node, model, serial) (` + faults + `)`)
	}
	excused := `-1 * ` + withAlert(`quorate_disk_failing == 1 and on (cluster, node, model, serial) quorate_alert_value{alert="DiskFailing"} == 0`)
	wornOut := `2 * ` + withAlert(pastLimit("DiskWearOut"))
	states := excused + "\nor 5 * " + failing + ` > 0 or ` + state("4", "unreadable|missing") + ` or ` + ioErrors + "\nor " + wornOut +
		"\nor " + failing + ` or ` + state("1", "no_data")

	return table("Disks", "Disks of each node, also those that are lost or have no health data. With only a token, it has the state and the wear.",
		[]Key{
			{Label: "node", Title: "Node"}, {Label: "device", Title: "Disk"}, {Label: "use", Title: "Used for", example: "osd.100"},
			{Label: "model", Title: "Model", example: "SAMSUNG MZQL23T8HCLS-00A07"}, {Label: "serial", Title: "Serial", example: "PHYF000000003P8EGN"},
		},
		Column{Title: "State", Expr: states, Words: []Word{
			{0, "OK", green, ""}, {1, "no health data", orange, "DiskHealthUnknown"}, {2, "worn out", orange, "DiskWearOut"},
			{3, "I/O errors", orange, "DiskErrors"}, {4, "lost", orange, "DiskLost"}, {5, "failing", orange, "DiskFailing"}, {-1, "fails, as usual", transparent, ""},
		}},
		Column{Title: "Wear", Expr: disk(`wear_ratio{CLUSTER, node=~"$node"}`), Unit: "percentunit"},
		Column{Title: "Errors", Expr: disk(`errors{CLUSTER, node=~"$node", type="media"}`), Steps: []Step{from(50, orange, "DiskDamaged")}},
		Column{Title: "Temperature", Expr: disk(`temperature_celsius{CLUSTER, node=~"$node"}`), Unit: "celsius"},
		Column{Expr: `max by (cluster, node, device, serial, use, model) (quorate_disk_state{CLUSTER, node=~"$node"} or quorate_disk_info{CLUSTER, node=~"$node"})`},
	).size(24, 8).descending("State").descending("Errors").descending("Wear").
		runbooks("DiskErrors", "DiskHot", "DiskSpareLow", "DisksNotRead", "RootFileSystemFailed").shows(WithHardware)
}

func zfsPoolTable() Panel {
	state := func(code, matcher string) string {
		return code + ` * max by (cluster, node, pool) (quorate_zfs_pool_state{CLUSTER, node=~"$node", ` + matcher + `})`
	}
	states := state("3", `state=~"suspended|faulted|unavail"`) + ` or ` + state("2", `state!="online"`) + ` or ` + state("1", `state="online"`)
	return table("ZFS pools", "Imported ZFS pools of each node. With only a token, it has their state.",
		[]Key{{Label: "node", Title: "Node"}, {Label: "pool", Title: "Pool"}},
		Column{Title: "State", Expr: states, Words: []Word{
			{1, "online", green, ""}, {2, "degraded", orange, "ZFSPoolDegraded"}, {3, "not available", red, "ZFSPoolUnavailable"},
		}},
		Column{
			Title: "Errors",
			Expr:  `max by (cluster, node, pool) (quorate_zfs_pool_errors{CLUSTER, node=~"$node"})`,
			Steps: []Step{from(1, orange, "ZFSPoolErrors")},
		},
		poolSpaceColumn("quorate_zfs_pool_state"),
	).size(12, fiveRows).descending("State").descending("Space").descending("Errors").ascending("Node").shows(WithHardware)
}

// poolSpaceColumn shows whether the pools that have this metric are full.
func poolSpaceColumn(metric string) Column {
	return Column{
		Title: "Space",
		Expr:  `max by (cluster, node, pool) (quorate_local_pool_full{CLUSTER, node=~"$node"} and on (cluster, node, pool) ` + metric + `{CLUSTER})`,
		Words: []Word{{0, "not full", green, ""}, {1, "full", red, "LocalPoolFull"}},
	}
}

func mdArrayTable() Panel {
	state := func(code, name string) string {
		return code + ` * max by (cluster, node, pool) (quorate_md_array_state{CLUSTER, node=~"$node", state="` + name + `"})`
	}
	states := state("4", "failed") + ` or ` + state("3", "degraded") + ` or ` + state("2", "building") + ` or ` + state("1", "online")
	return table("RAID arrays", "Active Linux software RAIDs (md) of each node.",
		[]Key{{Label: "node", Title: "Node"}, {Label: "pool", Title: "Array"}},
		Column{Title: "State", Expr: states, Words: []Word{
			{1, "online", green, ""}, {2, "building", green, ""}, {3, "degraded", orange, "RAIDArrayDegraded"}, {4, "failed", red, "RAIDArrayFailed"},
		}},
	).size(24, fiveRows).descending("State").ascending("Node").shows(WithHardware)
}

func thinPoolTable() Panel {
	pool := func(metric string) string {
		return `max by (cluster, node, pool) (quorate_thin_pool_` + metric + `{CLUSTER, node=~"$node"})`
	}
	past := func(alert string) string {
		return `group by (cluster, node, pool) (` + pastLimit(alert) + ` and on (cluster, node, pool) ` + pool("metadata_ratio") + `)`
	}
	return table("Thin pools", "LVM thin pools of each node. Their metadata can be full while there is space for data. With only a token, it has the metadata.",
		[]Key{{Label: "node", Title: "Node"}, {Label: "pool", Title: "Pool"}},
		Column{Title: "State", Expr: pool("failed"), Words: []Word{{0, "OK", green, ""}, {1, "failed", red, "ThinPoolMetadataFull"}}},
		poolSpaceColumn("quorate_thin_pool_failed"),
		Column{Title: "Metadata", Expr: pool("metadata_ratio"), Unit: "percentunit"},
		limitColumn(`2 * `+past("ThinPoolMetadataFull")+"\nor "+past("ThinPoolMetadataNearFull"), pool("metadata_ratio"),
			Word{1, "near", orange, "ThinPoolMetadataNearFull"}, Word{2, "full", red, "ThinPoolMetadataFull"}),
	).size(12, fiveRows).descending("State").descending("Space").descending("Limit").ascending("Node").shows(WithHardware)
}
