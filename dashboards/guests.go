package dashboards

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// guestsAndNodes returns the page that shows which guest runs on which node, and the resources that guests and nodes use.
func guestsAndNodes() Dashboard {
	return Dashboard{
		UID: uidGuests, Title: "Guests and nodes",
		Question: "Which guests run on which node, what uses the most resources, and which guest has no backup?",
		First:    "Nodes",
		Variables: []Variable{
			{Name: "node", Label: "Node", Query: `label_values(pve_node_info{CLUSTER}, name)`},
			guestMenu(`pve_guest_info{CLUSTER, node=~"$node"}`),
		},
		Rows: []Row{
			{Title: "Current state", Panels: guestTiles()},
			{Title: "Nodes", Panels: []Panel{
				nodeTable("$node"),
				graph("CPU of nodes", "Used share of all CPUs of the node.", "percentunit", line(nodeFact("pve_cpu_usage_ratio", "$node"), "{{node}}")),
				graph("Memory of nodes", "Used share of the memory. If a node fails, the other nodes need memory for its HA guests.", "percentunit",
					line(nodeShare("pve_memory_usage_bytes", "pve_memory_size_bytes", "$node"), "{{node}}")),
			}},
			{Title: "Disks and temperatures", Collapsed: true, Panels: []Panel{
				diskTable(),
				zfsPoolTable(),
				thinPoolTable(),
				mdArrayTable(),
				graph("Temperatures of nodes", "Hottest sensor of each node, without disks.", "celsius",
					line(`max by (cluster, node) (`+onChosenNodes(`max by (cluster, instance) (node_hwmon_temp_celsius{CLUSTER})`)+`)`, "{{node}}")).
					runbooks("TemperatureCritical", "TemperatureUnusual").shows(WithHardware),
			}},
			{Title: "Guests", Panels: []Panel{
				guestTable(),
				graph("CPU of guests", "Number of used CPUs, for the five guests that use the most.", "none",
					topGuests(guestLoad("pve_cpu_usage_ratio")+` * on (cluster, id) `+guestFact("pve_cpu_usage_limit"))),
				graph("Memory of guests", "Used memory, for the five guests that use the most.", "bytes", topGuests(guestLoad("pve_memory_usage_bytes"))),
				graph("Network of guests", "Received and sent data, for the five guests with the most traffic.", "Bps",
					topGuests(guestRate("pve_network_receive_bytes_total")+` + `+guestRate("pve_network_transmit_bytes_total"))),
				graph("Disks of guests", "Read and written data, for the five guests with the most traffic.", "Bps",
					topGuests(guestRate("pve_disk_read_bytes_total")+` + `+guestRate("pve_disk_written_bytes_total"))),
			}},
			{Title: "Storages and backups", Panels: []Panel{
				storageTable(),
				table("Guests without a backup", "Guests that are in no enabled backup job. Templates are not listed.",
					[]Key{{Label: "id", Title: "Guest", Width: 100, guest: true}, {Label: "name", Title: "Name"}},
					Column{Expr: withGuestName(`max by (cluster, id) (pve_guest_info{CLUSTER, template="0"} and on (cluster, id) (pve_not_backed_up_info == 1 or quorate_guest_backup_jobs == 0))`)}).
					size(10, 8).runbooks("GuestNotBackedUp", "GuestBackupOld", "StorageUnavailable", "StorageFull", "StorageNearFull", "StorageGrowth"),
			}},
			{Title: "Replication and failed tasks", Collapsed: true, Panels: []Panel{
				replicationTable(),
				graph("Failed tasks", "Tasks of Proxmox VE that ended with an error, by type.", "none", line(
					`round(sum by (cluster, node, type) (`+onChosenNodes(`sum by (cluster, instance, type) (increase(pve_task_failed_total{CLUSTER}[$__rate_interval]))`)+`)) > 0`, "{{node}} {{type}}")).
					bars().runbooks("BackupFailed").shows(AfterTaskFailure),
			}},
		},
	}
}

// topGuests has a line for each of the five guests with the largest values.
func topGuests(expr string) Query { return line(`topk(5, `+byGuest(expr)+`)`, "{{what}}") }

func guestTiles() []Panel {
	return []Panel{
		tile("Nodes online", "Nodes that are online.", `sum(max by (cluster, id) (pve_up{CLUSTER, id=~"node/.+"}`+unlessOutvoted+`))`).
			runbooks("NodeDown", "StandaloneNodeDown", "NodeStatusUnknown", "VMStoppedByError"),
		tile("Guests running", "Virtual machines and containers that are running. That includes VMs that are paused, or stopped by an error.", `sum((`+guestUp+`) unless on (cluster) quorate:cluster_quorate == 0)`),
		tile("Guests stopped", "Guests that are not running. Templates are not counted.",
			`sum(((`+guestUp+`) == bool 0) and on (cluster, id) pve_guest_info{template="0"} unless on (cluster) quorate:cluster_quorate == 0)`),
		tile("Not backed up", "Guests that are in no enabled backup job.",
			`count(max by (cluster, id) (pve_guest_info{CLUSTER, template="0"}) and on (cluster, id) (pve_not_backed_up_info == 1 or quorate_guest_backup_jobs == 0)) or 0 * count(pve_not_backed_up_total{CLUSTER})`).runbooks("GuestNotBackedUp"),
		tile("Failed backups", "Backup tasks that failed in the selected time range.", `round(sum(increase(pve_task_failed_total{CLUSTER, type="vzdump"}[$__range]))) or 0 * count(pve_node_info{CLUSTER})`).
			runbooks("BackupFailed"),
		rulesTile(),
	}
}

// guestFact returns a metric of Proxmox VE for the guests and nodes that the user has chosen in the menus.
func guestFact(metric string) string {
	return `max by (cluster, id) (` + metric + `{CLUSTER, id=~"$guest"} and on (cluster, id) pve_guest_info{template="0", node=~"$node"}` +
		unlessOutvoted + `)`
}

// guestLoad is guestFact for a metric that is only valid while the guest runs. It omits the guests of lost nodes, because Proxmox VE
// repeats their last values for 5 minutes.
func guestLoad(metric string) string {
	return `(` + guestFact(metric) + ` unless on (cluster, id) ` + guestsOnLostNodes + `)`
}

// guestRate returns the rate of a counter of Proxmox VE, for the guests and nodes that the user has chosen in the menus.
func guestRate(counter string) string {
	return `max by (cluster, id) (rate(` + counter + `{CLUSTER, id=~"$guest"}[$__rate_interval]) and on (cluster, id) pve_guest_info{template="0", node=~"$node"})`
}

func guestTable() Panel {
	return table("Guests", "All guests with their resource usage. Proxmox VE does not know how full the disks of a VM are.",
		[]Key{
			{Label: "id", Title: "Guest", Width: 100, guest: true}, {Label: "name", Title: "Name"}, {Label: "node", Title: "Node", Link: uidGuests, Width: 90},
			{Label: "cause", Title: "Why off", Texts: causeTexts},
		},
		guestStateColumn(),
		Column{Title: "CPU", Expr: guestLoad("pve_cpu_usage_ratio"), Unit: "percentunit", Bar: true},
		Column{Title: "CPUs", Expr: guestFact("pve_cpu_usage_limit")},
		Column{Title: "Memory", Expr: guestLoad("pve_memory_usage_bytes") + ` / ` + guestFact("pve_memory_size_bytes"), Unit: "percentunit", Bar: true},
		Column{Title: "Size", Expr: guestFact("pve_memory_size_bytes"), Unit: "bytes"},
		Column{Title: "Uptime", Expr: guestLoad("pve_uptime_seconds"), Unit: "dtdurations"},
		Column{Expr: withGuestName(guestsByNode("$node") + ` and on (cluster, id) pve_guest_info{id=~"$guest"}`)},
		Column{Expr: guestCauses()},
	)
}

func guestStateColumn() Column {
	// The factors are the numbers of the Words below, and the first branch that has the guest wins. pve_up supplies 0 and 1.
	states := `2 * group by (cluster, id) ` + guestsOnLostNodes + `
or 5 * ` + guestsWithActivity(pve.Faulted) + `
or 4 * ` + guestsWithActivity(pve.Paused, pve.NotBooted) + `
or ` + guestFact("pve_up") + `
or 3 * group by (cluster, id) ` + guestsWithoutQuorum
	return Column{Title: "State", Expr: `(` + states + `) and ` + guestFact("pve_guest_info"), Words: []Word{
		{0, "stopped", grey, ""}, {1, "running", green, ""}, {2, "node is down", red, "NodeDown"}, {3, "unknown", purple, ""},
		{4, "paused", grey, ""}, {5, "error", red, "VMStoppedByError"},
	}}
}

// guestsWithActivity has the VMs whose status belongs to one of the activities. pve_up cannot show these states, because it is also 1 for a
// VM that QEMU has halted.
func guestsWithActivity(activities ...pve.Activity) string {
	var statuses []string
	for _, status := range pve.GuestStatuses() {
		if slices.Contains(activities, pve.GuestStatus(status).Activity()) {
			statuses = append(statuses, status)
		}
	}

	return `group by (cluster, id) (quorate_guest_status{CLUSTER, status=~"` + strings.Join(statuses, "|") + `"}` + unlessOutvoted + `)`
}

// guestCauses has a series for each chosen guest. If the guest is stopped and the exporters report why, the series has that reason in the
// label cause.
func guestCauses() string {
	return `topk by (cluster, id) (1, group by (cluster, id, cause) (quorate_guest_off_timestamp_seconds{CLUSTER, cause=~"oom_kill|interrupted|node_lost"} > 0))
  and on (cluster, id) ` + guestFact("pve_up") + ` == 0
or on (cluster, id) ` + guestFact("pve_guest_info")
}

func causeTexts() map[string]string {
	return map[string]string{"oom_kill": "out of memory", "interrupted": "node failure", "node_lost": "node lost"}
}

func diskTable() Panel {
	disk := func(metric string) string {
		return `max by (cluster, node, device, serial) (quorate_disk_` + metric + `)`
	}
	state := func(code, states string) string {
		return code + ` * ` + disk(`state{CLUSTER, node=~"$node", state=~"`+states+`"}`)
	}
	failing := disk(`failing{CLUSTER, node=~"$node"}`)
	ioErrors := `4 * sgn(` + disk(`io_errors{CLUSTER, node=~"$node"}`) + ` > 0)`
	states := failing + ` == 1 or ` + state("2", "unreadable|missing") + ` or ` + ioErrors + ` or ` + failing + ` or ` + state("3", "no_data")

	return table("Disks", "Disks of each node, also those that are lost or have no health data.",
		[]Key{
			{Label: "node", Title: "Node", Width: 90}, {Label: "device", Title: "Disk", Width: 80}, {Label: "use", Title: "Used for"},
			{Label: "model", Title: "Model"}, {Label: "serial", Title: "Serial"},
		},
		Column{Title: "State", Expr: states, Words: []Word{
			{0, "OK", green, ""}, {1, "failing", orange, "DiskFailing"}, {2, "lost", orange, "DiskLost"}, {3, "no health data", orange, "DiskHealthUnknown"},
			{4, "I/O errors", orange, "DiskErrors"},
		}},
		Column{Title: "Wear", Expr: disk(`wear_ratio{CLUSTER, node=~"$node"}`), Unit: "percentunit", Steps: []Step{from(0.99, orange, "DiskWearOut")}},
		Column{Title: "Errors", Expr: disk(`errors{CLUSTER, node=~"$node", type="media"}`), Steps: []Step{from(50, orange, "DiskDamaged")}},
		Column{Title: "Temperature", Expr: disk(`temperature_celsius{CLUSTER, node=~"$node"}`), Unit: "celsius"},
		Column{Expr: `max by (cluster, node, device, serial, use, model) (quorate_disk_state{CLUSTER, node=~"$node"} or quorate_disk_info{CLUSTER, node=~"$node"})`},
	).size(24, 8).runbooks("DiskErrors", "DiskHot", "DiskSpareLow", "DisksNotRead", "RootFileSystemFailed").shows(WithHardware)
}

func zfsPoolTable() Panel {
	state := func(code, matcher string) string {
		return code + ` * max by (cluster, node, pool) (quorate_zfs_pool_state{CLUSTER, node=~"$node", ` + matcher + `})`
	}
	states := state("3", `state=~"suspended|faulted|unavail"`) + ` or ` + state("2", `state!="online"`) + ` or ` + state("1", `state="online"`)
	return table("ZFS pools", "Imported ZFS pools of each node.",
		[]Key{{Label: "node", Title: "Node", Width: 90}, {Label: "pool", Title: "Pool"}},
		Column{Title: "State", Expr: states, Words: []Word{
			{1, "online", green, ""}, {2, "degraded", orange, "ZFSPoolDegraded"}, {3, "not available", red, "ZFSPoolUnavailable"},
		}},
		Column{
			Title: "Errors",
			Expr:  `max by (cluster, node, pool) (quorate_zfs_pool_errors{CLUSTER, node=~"$node"})`,
			Steps: []Step{from(1, orange, "ZFSPoolErrors")},
		},
		poolSpaceColumn("quorate_zfs_pool_state"),
	).size(12, 6).shows(WithHardware)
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
		[]Key{{Label: "node", Title: "Node", Width: 90}, {Label: "pool", Title: "Array"}},
		Column{Title: "State", Expr: states, Words: []Word{
			{1, "online", green, ""}, {2, "building", green, ""}, {3, "degraded", orange, "RAIDArrayDegraded"}, {4, "failed", red, "RAIDArrayFailed"},
		}},
	).size(24, 5).shows(WithHardware)
}

func thinPoolTable() Panel {
	pool := func(metric string) string {
		return `max by (cluster, node, pool) (quorate_thin_pool_` + metric + `{CLUSTER, node=~"$node"})`
	}
	return table("Thin pools", "LVM thin pools of each node. Their metadata can be full while there is space for data.",
		[]Key{{Label: "node", Title: "Node", Width: 90}, {Label: "pool", Title: "Pool"}},
		Column{Title: "State", Expr: pool("failed"), Words: []Word{{0, "OK", green, ""}, {1, "failed", red, "ThinPoolMetadataFull"}}},
		poolSpaceColumn("quorate_thin_pool_failed"),
		Column{Title: "Metadata", Expr: pool("metadata_ratio"), Unit: "percentunit", Steps: []Step{
			from(0.8, orange, "ThinPoolMetadataNearFull"), from(0.95, red, "ThinPoolMetadataFull"),
		}},
	).size(12, 6).shows(WithHardware)
}

func storageTable() Panel {
	// The state of a storage on an offline node is unknown (-1), although Proxmox VE repeats its last state for 5 minutes.
	const onOfflineNode = `-1 * group by (cluster, id) (pve_storage_info{CLUSTER, node=~"$node"} and on (cluster, node) ` + offlineNodes + `)`
	storage := func(metric string) string {
		return `max by (cluster, id) (` + metric + `{CLUSTER, id=~"storage/$node/.+"}` + unlessOutvoted + `)`
	}
	return table("Storages", "All storages of each node.",
		[]Key{{Label: "storage", Title: "Storage"}, {Label: "node", Title: "Node", Width: 90}, {Label: "id"}, {Label: "plugintype", Title: "Type", Width: 80}},
		Column{Title: "State", Expr: onOfflineNode + ` or ` + storage("pve_up"), Words: append(upWords("available", "offline", orange, ""), unknownWord())},
		Column{Title: "Used", Expr: storage("pve_disk_usage_bytes") + ` / (` + storage("pve_disk_size_bytes") + ` > 0)`, Unit: "percentunit", Bar: true},
		Column{Title: "Size", Expr: storage("pve_disk_size_bytes"), Unit: "bytes"},
		Column{Expr: `max by (cluster, id, storage, node, plugintype) (pve_storage_info{CLUSTER, node=~"$node"})`},
	).size(14, 8)
}

func replicationTable() Panel {
	job := func(expr string) string { return `max by (cluster, id) (` + expr + `)` }
	return table("Replication", "Jobs that copy local disks to another node. After a failover, the changes since the last copy are lost.",
		[]Key{{Label: "id", Title: "Job", Width: 70}, {Label: "guest", Title: "Guest", guest: true}, {Label: "source", Title: "From", Width: 70}, {Label: "target", Title: "To", Width: 70}},
		Column{Title: "Age", Expr: job(`time() - (pve_replication_last_sync_timestamp_seconds{CLUSTER} > 0)`), Unit: "s"},
		Column{Title: "Failures", Expr: job(`pve_replication_failed_syncs{CLUSTER}`), Steps: []Step{from(2, orange, "ReplicationFailed")}},
		Column{Expr: `max by (cluster, id, guest, source, target) (pve_replication_info{CLUSTER})`},
	).size(12, 8).shows(WithReplication)
}
