package dashboards

// migration returns the page about live migrations: the progress of running ones, and how long finished ones paused their guests.
func migration() Dashboard {
	return Dashboard{
		UID: uidMigration, Title: "Live migration",
		Question: "Do running migrations make progress, and how long were guests paused?",
		First:    "Running now",
		Variables: []Variable{
			{Name: "vmid", Label: "Guest", Query: `label_values(quorate_migration_start_timestamp_seconds{CLUSTER}, vmid)`},
		},
		Rows: []Row{
			tileRow("Current state", migrationTiles()...),
			{Title: "Running and finished migrations", Panels: []Panel{
				runningTable().size(24, fiveRows),
				finishedTable().size(24, fiveRows),
				sentGraph(),
				transferGraph(),
			}},
			tileRow("Selected time range", migrationRangeTiles()...),
			{Title: "Changed memory", Collapsed: true, Panels: []Panel{convergenceGraph()}},
			Row{Title: "Progress in QEMU", Panels: []Panel{qemuTable().size(24, fiveRows), remainingMemoryGraph()}}.needsPackage(),
		},
	}
}

const (
	noTransfer = "no transfer reported in this time range"

	chosenVMs = `{CLUSTER, vmid=~"$vmid"}`

	// runningTasks has the start of each running migration. Unlike QEMU's metrics, it includes the copy of disks and the pause.
	runningTasks = `quorate_migration_start_timestamp_seconds{CLUSTER, vmid=~"$vmid", result="running"}`

	// These have 0 for a migration that has made no progress at some time in the last minute, and else 1. Both metrics often change.
	qemuConverges = `min_over_time(qemu_migration_converging` + chosenVMs + `[1m]) and qemu_migration_active`
	logConverges  = `min_over_time(quorate_migration_converging` + chosenVMs + `[1m]) and quorate_migration_converging`

	withoutProgress = `(` + qemuConverges + `
  or ` + logConverges + `) == 0`
)

// ofVM drops the labels of the exporter.
func ofVM(expr string) string { return `max by (cluster, vmid) (` + expr + `)` }

// vmLines returns a query with a line for each VM, from QEMU's metrics or from those of the task log. fromLog may be empty. Without the
// list of guests, a line of QEMU has no name.
func vmLines(fromQEMU, fromLog string) Query {
	byID := `label_replace(` + fromQEMU + `, "id", "qemu/$1", "vmid", "(.+)")`
	all := byID
	if fromLog != "" {
		all += "\n  or " + fromLog
	}

	return line(`max by (cluster, id) (`+all+`)
  * on (cluster, id) group_left (name) topk by (cluster, id) (1, pve_guest_info{CLUSTER} @ end())
or on (cluster, id) max by (cluster, id) (`+byID+`)`, guestLegend)
}

func sentGraph() Panel {
	const about = "Data that each migration has sent so far. Changed memory is sent again, so it can exceed the memory of the guest."
	return graph("Data sent", about, "bytes", vmLines(`qemu_migration_ram_transferred_bytes`+chosenVMs, `quorate_migration_sent_bytes`+chosenVMs)).
		none(noTransfer).size(12, 8).atMostPoints(timelinePoints).shows(WhileMigrating)
}

func transferGraph() Panel {
	return graph("Transfer rate", "Data that each migration sends. With only a token, it is from the task log, and empty memory counts too.", "Bps",
		vmLines(`qemu_migration_throughput_bytes_per_second`+chosenVMs, `quorate_migration_rate_bytes_per_second`+chosenVMs)).
		none(noTransfer).size(12, 8).atMostPoints(timelinePoints).shows(WhileMigrating)
}

func convergenceGraph() Panel {
	const about = "Above zero, the guest changes its memory faster than the network can copy it. The migration then makes no progress. " +
		"With only a token, there are values only near or above zero."
	return graph("Memory changed minus memory sent", about, "Bps",
		vmLines(`qemu_migration_dirty_bytes_per_second`+chosenVMs+` - qemu_migration_throughput_bytes_per_second`,
			`quorate_migration_dirty_bytes_per_second`+chosenVMs+` - quorate_migration_rate_bytes_per_second`)).
		withNegativeValues().size(24, 7).atMostPoints(timelinePoints).runbooks("MigrationNotConverging").shows(WhileMigrating)
}

func remainingMemoryGraph() Panel {
	const about = "Falls to zero when the migration succeeds. " +
		"If it rises and falls again and again, the guest changes its memory as fast as the network can copy it."
	return graph("Memory left to send", about, "bytes", vmLines(`qemu_migration_ram_remaining_bytes`+chosenVMs, "")).
		none(noTransfer).size(24, 7).atMostPoints(timelinePoints).shows(WhileMigrating)
}

// onlineNodeIsUnread has the online nodes whose tasks an exporter with only a token has not read. An offline node cannot move a guest.
const onlineNodeIsUnread = `quorate_remote_node_up == 1 unless ignoring (kind) quorate_guest_tasks_running`

// These proofs for orZeroIfAllAnswer have the exporters that can read the progress of each migration.
const (
	qemuIsRead     = `quorate_scrape_collector_success{collector="migration"} == 1`
	allLogsAreRead = `quorate_remote_node_up unless on (cluster) (` + onlineNodeIsUnread + ` or quorate_migration_phase{phase="unknown"})`
)

func migrationTiles() []Panel {
	const noneInQEMU = `0 * group by (cluster) (qemu_migrations_total{CLUSTER})`
	running := tile("Migrations", "Migrations that are running, also while they copy local disks.",
		`count by (cluster) (`+ofVM(runningTasks+` or qemu_migration_active`+chosenVMs)+`)
or on (cluster) label_replace(`+noneInQEMU+` and on (cluster) up{job="proxmox"} == 0, "note", "nodes that answer have", "", "")
or on (cluster) `+noneInQEMU+`
or on (cluster) 0 * group by (cluster) (quorate_guest_tasks_running{CLUSTER}) unless on (cluster) (`+onlineNodeIsUnread+`)`)
	running.Queries[0].Legend = noteLegend

	return []Panel{
		running.size(16, 3),
		tile("Without progress", "Migrations that send no memory, or whose guest changes its memory faster than the network can copy it.",
			`count by (cluster) (`+ofVM(withoutProgress)+`)`+orZeroIfAllAnswer(`(`+qemuIsRead+` or `+allLogsAreRead+`)`)).
			steps(fromOne(orange, "MigrationNotConverging")).size(8, 3),
	}
}

// runningKeys returns the keys of a table of running migrations, and then the further ones.
func runningKeys(more ...Key) []Key {
	return append([]Key{{Label: "vmid", Title: "Guest", guest: true}, {Label: "name", Title: "Name"}}, more...)
}

// vmNames returns a hidden column that adds the names to the VMs that an expression has.
func vmNames(expr string) Column {
	return Column{Expr: `group by (cluster, vmid, name) (label_replace(pve_guest_info{CLUSTER, name!=""}, "vmid", "$1", "id", ".+/(.+)"))
and on (cluster, vmid) (` + expr + `)`}
}

// runningTable has only columns that QEMU and the task log can both fill.
func runningTable() Panel {
	const about = "converging: the guest changes less memory than is sent, so the migration will end. " +
		"likely to finish: it sends changed memory, and the task log shows no problem. " +
		"target waits: a node waits for the VM, but no node reports that it sends it. " +
		"Copied can go back if the guest changes its memory. With only a token, it is of the current disk, or of the first pass over the memory."
	const inPhase = `quorate_migration_phase{CLUSTER, vmid=~"$vmid", phase=~`
	// The lowest value wins.
	const states = `min by (cluster, vmid) (` + qemuConverges + `
  or 2 * ` + logConverges + `
  or -` + inPhase + `"unknown"}
  or 3 * ` + inPhase + `"memory|changes"}
  or 3 * qemu_migration_active` + chosenVMs + `
  or 4 + 0 * ` + runningTasks + `
  or 5 * qemu_migration_incoming` + chosenVMs + `)`
	const copied = `1 - qemu_migration_ram_remaining_bytes` + chosenVMs + ` / qemu_migration_ram_total_bytes
  or clamp_max(quorate_migration_sent_bytes` + chosenVMs + ` / (quorate_migration_size_bytes > 0), 1)`
	either := func(ofQEMU, ofLog string) string { return ofVM(ofQEMU + chosenVMs + ` or ` + ofLog + chosenVMs) }

	return table("Running now", about,
		runningKeys(Key{Label: "node", Title: "From", Link: uidGuests}, Key{Label: "target", Title: "To"}),
		Column{Title: "State", Expr: states, Words: []Word{
			{0, "no progress", orange, "MigrationNotConverging"}, {1, "converging", green, ""}, {2, "likely to finish", blue, ""},
			{3, "sends memory", blue, ""}, {4, "disks, start or end", blue, ""}, {5, "target waits", purple, ""}, unknownWord(),
		}},
		Column{Title: "Duration", Expr: ofVM(`time() - ` + runningTasks + ` > 0 or qemu_migration_elapsed_seconds` + chosenVMs), Unit: "s"},
		Column{Title: "Copied", Expr: ofVM(copied), Unit: "percentunit", Bar: true, Words: []Word{{1, "sends changes", blue, ""}}, Plain: true},
		Column{Title: "Size", Expr: either("qemu_migration_ram_total_bytes", "quorate_migration_size_bytes"), Unit: "bytes"},
		Column{Title: "Sent", Expr: either("qemu_migration_ram_transferred_bytes", "quorate_migration_sent_bytes"), Unit: "bytes"},
		Column{Title: "Transfer", Expr: either("qemu_migration_throughput_bytes_per_second", "quorate_migration_rate_bytes_per_second"), Unit: "Bps"},
		Column{Expr: `group by (cluster, vmid, node, target) (` + runningTasks + `)`},
		vmNames(runningTasks+` or qemu_migration_incoming`+chosenVMs),
	).none("no running migration reported").ascending("State").shows(WhileMigrating)
}

func qemuTable() Panel {
	const about = "Modified: how fast the guest changes its memory. Downtime if now: QEMU's estimate for its part of the pause. " +
		"Both are known from the second pass on. Throttle: the CPU time that QEMU takes from the guest, so that the migration can end."
	const active = `qemu_migration_active` + chosenVMs
	afterFirstPass := func(metric string) string { return ofVM(metric + chosenVMs + ` and qemu_migration_iterations > 1`) }

	return table("Passes over the memory", about, runningKeys(),
		Column{Title: "Pass", Expr: ofVM(`qemu_migration_iterations` + chosenVMs)},
		Column{Title: "Left", Expr: ofVM(`qemu_migration_ram_remaining_bytes` + chosenVMs), Unit: "bytes"},
		Column{Title: "Modified", Expr: afterFirstPass("qemu_migration_dirty_bytes_per_second"), Unit: "Bps"},
		Column{Title: "Downtime if now", Expr: afterFirstPass("qemu_migration_expected_downtime_seconds"), Unit: "s"},
		Column{Title: "Throttle", Expr: ofVM(`qemu_migration_cpu_throttle_ratio` + chosenVMs + ` or 0 * ` + active), Unit: "percentunit"},
		vmNames(active),
	).none("no running migration reported").descending("Downtime if now").shows(WhileMigrating)
}
