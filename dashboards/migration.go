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
			tileRow("Selected time range", migrationRangeTiles()...),
			{Title: "Running and finished migrations", Panels: []Panel{
				runningTable().size(24, 5),
				finishedTable().size(24, 8),
				transferGraph(),
				convergenceGraph(),
			}},
			Row{Title: "Progress in QEMU", Panels: []Panel{remainingMemoryGraph()}}.needsPackage(),
			tileRow("Target nodes", pausedTile()).needsPackage(),
		},
	}
}

const (
	chosenVMs = `{CLUSTER, vmid=~"$vmid"}`

	// runningTasks has the start of each running migration. Unlike QEMU's metrics, it includes the copy of disks and the pause.
	runningTasks = `quorate_migration_start_timestamp_seconds{CLUSTER, vmid=~"$vmid", result="running"}`

	// withoutProgress has 0 for a migration that has made no progress at some time in the last minute. Both metrics often change.
	withoutProgress = `min_over_time(qemu_migration_converging` + chosenVMs + `[1m]) == 0 and qemu_migration_active
  or min_over_time(quorate_migration_converging` + chosenVMs + `[1m]) == 0 and quorate_migration_converging`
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

func transferGraph() Panel {
	return graph("Transfer rate", "Data that each migration sends. With only a token, it is from the task log, and empty memory counts too.", "Bps",
		vmLines(`qemu_migration_throughput_bytes_per_second`+chosenVMs, `quorate_migration_rate_bytes_per_second`+chosenVMs)).
		size(12, 6).atMostPoints(timelinePoints).shows(WhileMigrating)
}

func convergenceGraph() Panel {
	const about = "Above zero, the guest changes its memory faster than the network can copy it. The migration then makes no progress. " +
		"With only a token, there are values only near or above zero."
	return graph("Memory changed minus memory sent", about, "Bps",
		vmLines(`qemu_migration_dirty_bytes_per_second`+chosenVMs+` - qemu_migration_throughput_bytes_per_second`,
			`quorate_migration_dirty_bytes_per_second`+chosenVMs+` - quorate_migration_rate_bytes_per_second`)).
		withNegativeValues().size(12, 6).atMostPoints(timelinePoints).runbooks("MigrationNotConverging").shows(WhileMigrating)
}

func remainingMemoryGraph() Panel {
	const about = "Falls to zero when the migration succeeds. " +
		"If it rises and falls again and again, the guest changes its memory as fast as the network can copy it."
	return graph("Memory left to send", about, "bytes", vmLines(`qemu_migration_ram_remaining_bytes`+chosenVMs, "")).
		size(24, 6).atMostPoints(timelinePoints).shows(WhileMigrating)
}

// These proofs for orZeroIfAllAnswer have the exporters that can read the progress of each migration.
const (
	qemuIsRead     = `quorate_scrape_collector_success{collector="migration"} == 1`
	allLogsAreRead = allTasksAreRead + ` unless on (cluster) quorate_migration_phase{phase="unknown"}`
)

func migrationTiles() []Panel {
	return sized(12, 3,
		tile("Migrations", "Migrations that are running, also while they copy local disks.",
			`count by (cluster) (`+ofVM(runningTasks+` or qemu_migration_active`+chosenVMs)+`)
or 0 * group by (cluster) (qemu_migrations_total{CLUSTER})
or 0 * group by (cluster) (quorate_guest_tasks_running{CLUSTER})
  unless on (cluster) (quorate_remote_node_up == 1 unless ignoring (kind) quorate_guest_tasks_running)`),
		tile("Without progress", "Migrations that send no memory, or whose guest changes its memory faster than the network can copy it.",
			`count by (cluster) (`+withoutProgress+`)`+orZeroIfAllAnswer(`(`+qemuIsRead+` or `+allLogsAreRead+`)`)).
			steps(fromOne(orange, "MigrationNotConverging")),
	)
}

func pausedTile() Panel {
	return tile("Paused after migration", "How long a guest has waited to be resumed after its migration. 0 means that no guest waits.",
		`max by (cluster) (qemu_paused_after_migration_seconds{CLUSTER})`+orZeroIfAllAnswer(qemuIsRead)).
		unit("s").steps(from(30, red, "VMPausedAfterMigration")).size(24, 3)
}

func runningTable() Panel {
	const about = "The progress can go back if the guest changes its memory. Downtime if now: QEMU's estimate for its part of the pause, " +
		"from the second pass on. target waits: a node waits for the VM, but no node reports that it sends it. " +
		"With only a token, Sent is of the current disk or of the memory, and passes 100% if changed memory is sent again. " +
		"The last three columns need the package."
	const inPhase = `quorate_migration_phase{CLUSTER, vmid=~"$vmid", phase=~`
	// The lowest value wins.
	const states = `min by (cluster, vmid) (` + withoutProgress + `
  or -` + inPhase + `"unknown"}
  or ` + inPhase + `"memory|changes"}
  or qemu_migration_active` + chosenVMs + `
  or 2 + 0 * ` + runningTasks + `
  or 3 * qemu_migration_incoming` + chosenVMs + `)`
	const sent = `1 - qemu_migration_ram_remaining_bytes` + chosenVMs + ` / qemu_migration_ram_total_bytes
  or quorate_migration_sent_bytes` + chosenVMs + ` / (quorate_migration_size_bytes > 0)`
	value := func(metric string) string { return ofVM(metric + chosenVMs) }
	either := func(ofQEMU, ofLog string) string { return ofVM(ofQEMU + chosenVMs + ` or ` + ofLog + chosenVMs) }

	return table("Running now", about,
		[]Key{
			{Label: "vmid", Title: "ID", Width: 55}, {Label: "name", Title: "Name"},
			{Label: "node", Title: "From", Link: uidGuests, Width: 70}, {Label: "target", Title: "To", Width: 70},
		},
		Column{Title: "State", Expr: states, pixels: 135, Words: []Word{
			{0, "no progress", orange, "MigrationNotConverging"}, {1, "sends memory", blue, ""}, {2, "disks, start or end", blue, ""}, {3, "target waits", purple, ""},
			unknownWord(),
		}},
		Column{Title: "Duration", Expr: ofVM(`time() - ` + runningTasks + ` > 0 or qemu_migration_elapsed_seconds` + chosenVMs), Unit: "s"},
		Column{Title: "Sent", Expr: ofVM(sent), Unit: "percentunit", Bar: true},
		Column{Title: "Modified", Expr: either("qemu_migration_dirty_bytes_per_second", "quorate_migration_dirty_bytes_per_second"), Unit: "Bps"},
		Column{Title: "Transfer", Expr: either("qemu_migration_throughput_bytes_per_second", "quorate_migration_rate_bytes_per_second"), Unit: "Bps"},
		Column{Title: "Downtime if now", Expr: ofVM(`qemu_migration_expected_downtime_seconds` + chosenVMs + ` and qemu_migration_iterations > 1`), Unit: "s"},
		Column{Title: "Pass", Expr: value("qemu_migration_iterations"), pixels: 55},
		Column{Title: "Throttle", Expr: value("qemu_migration_cpu_throttle_ratio"), Unit: "percentunit"},
		Column{Expr: `group by (cluster, vmid, node, target) (` + runningTasks + `)`},
		Column{Expr: `group by (cluster, vmid, name) (label_replace(pve_guest_info{CLUSTER, name!=""}, "vmid", "$1", "id", ".+/(.+)"))
and on (cluster, vmid) (` + runningTasks + ` or qemu_migration_incoming` + chosenVMs + `)`},
	).ascending("State").shows(WhileMigrating)
}
