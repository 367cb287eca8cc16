package dashboards

// migration returns the page about live migrations: the progress of running ones, and how long finished ones paused their guests.
func migration() Dashboard {
	return Dashboard{
		UID: uidMigration, Title: "Live migration",
		Question:     "Do running migrations make progress, and how long were guests paused?",
		First:        "Running now",
		withoutRules: true,
		Variables: []Variable{
			{Name: "vmid", Label: "VM", Query: `label_values(qemu_migration_active{CLUSTER}, vmid)`},
		},
		Rows: []Row{
			{Title: "Current state", Panels: migrationTiles()},
			{Title: "Selected time range", Panels: migrationRangeTiles()},
			{Title: "Running and finished migrations", Panels: []Panel{
				migrationTable().size(24, 5),
				graph("Results", "Finished migrations by result.", "none",
					coloured(green, migrationsWithResult("completed"), "completed {{cluster}}"),
					coloured(orange, migrationsWithResult("failed"), "failed {{cluster}}"),
					coloured(grey, migrationsWithResult("cancelled"), "cancelled {{cluster}}")).bars().size(24, 6),
			}},
			{Title: "Effect on guests", Collapsed: true, Panels: []Panel{
				graph("Guest pause", "How long guests were paused during a migration (mean). The guest pause includes the time until Proxmox VE resumes the guest on the new node. The two downtimes do not.", "s",
					coloured(red, histogramMean("qemu_migration_guest_pause_seconds"), "guest pause {{cluster}}"),
					coloured(blue, histogramMean("qemu_migration_downtime_seconds"), "downtime in QEMU {{cluster}}"),
					coloured(grey, histogramMean("pve_vm_migrate_downtime_seconds"), "downtime in the task log {{cluster}}")).
					steps(from(2.5, orange, "MigrationLongPause")).points().shows(AfterMigration),
				graph("Memory left to send", "Falls to zero when the migration succeeds. If it rises and falls again and again, the guest changes its memory as fast as the network can copy it.", "bytes",
					vmLines(migrationValue("qemu_migration_ram_remaining_bytes"))).shows(WhileMigrating),
				graph("Memory changed minus memory sent", "Above zero, the guest changes its memory faster than the network can copy it. The migration then makes no progress.", "Bps",
					vmLines(migrationValue("qemu_migration_dirty_bytes_per_second")+` - `+migrationValue("qemu_migration_throughput_bytes_per_second"))).
					withNegativeValues().size(24, 8).runbooks("MigrationNotConverging").shows(WhileMigrating),
			}},
		},
	}
}

// migrationsWithResult returns the number of migrations that have ended with this result, at each point of a graph.
func migrationsWithResult(result string) string {
	return `round(sum by (cluster) (increase(qemu_migrations_total{CLUSTER, direction="outgoing", result="` + result + `"}[$__rate_interval])))`
}

// migrationValue returns a metric of the running migrations of the chosen VMs. It drops the labels of the exporter.
func migrationValue(metric string) string {
	return `max by (cluster, vmid) (` + metric + `{CLUSTER, vmid=~"$vmid"})`
}

// vmLines returns a query with a line for each VM, named as in vm:100 (mail). The series of expr need the label vmid.
func vmLines(expr string) Query {
	return line(byGuest(`label_replace(`+expr+`, "id", "qemu/$1", "vmid", "(.+)")`), "{{what}}")
}

// histogramMean returns the mean of the new observations of a histogram, at each point of a graph.
func histogramMean(histogram string) string {
	return `sum by (cluster) (increase(` + histogram + `_sum{CLUSTER}[$__rate_interval]))
/ (sum by (cluster) (increase(` + histogram + `_count{CLUSTER}[$__rate_interval])) > 0)`
}

func migrationTiles() []Panel {
	return sized(8, 4,
		tile("Migrations", "Live migrations that are running.", runningMigrations),
		tile("Without progress", "Migrations that send nothing, or whose guest changes its memory faster than the network can copy it.",
			`sum(max by (cluster, vmid) (qemu_migration_converging{CLUSTER}) == bool 0)`).
			steps(fromOne(orange, "MigrationNotConverging")).none("none reported").shows(WhileMigrating),
		tile("Paused after migration", "How long a guest has been paused on its new node. 0 means that no guest is paused.",
			`max(qemu_paused_after_migration_seconds{CLUSTER}) or 0 * sum(qemu_migrations_total{CLUSTER})`).
			unit("s").steps(from(30, red, "VMPausedAfterMigration")).unknownWhile(exporterIsDown),
	)
}

// migrationRangeTiles summarize the migrations in the dashboard's time range. They have no colours, because a past event is no current
// fault.
func migrationRangeTiles() []Panel {
	return sized(6, 3,
		tile("Finished", "Migrations that finished in the selected time range, including failed ones.", eventsInRange("pve_vm_migrate_total")),
		tile("Failed", "Migrations that failed in the selected time range.", eventsInRange("pve_vm_migrate_failed_total")).
			runbooks("HAMigrationFailed", "MigrationFailing"),
		tile("Mean pause", "Mean time for which guests were paused by migrations in the selected time range.",
			`sum(increase(qemu_migration_guest_pause_seconds_sum{CLUSTER}[$__range])) / (sum(increase(qemu_migration_guest_pause_seconds_count{CLUSTER}[$__range])) > 0)`).
			unit("s").none("none").shows(AfterMigration),
		// Depending on the scrape format, the bucket has the label le="3" or le="3.0".
		tile("Pauses over 3 s", "How often a migration paused a guest for more than 3 s in the selected time range.",
			`round(sum(increase(qemu_migration_guest_pause_seconds_count{CLUSTER}[$__range])) - sum(increase(qemu_migration_guest_pause_seconds_bucket{CLUSTER, le=~"3([.]0)?"}[$__range])))`).
			runbooks("MigrationLongPause").none("none"),
	)
}

func migrationTable() Panel {
	return table("Running now", "All running migrations. The progress can go back if the guest changes its memory. Pause if now: the estimate of QEMU for the pause if the migration ended now.",
		[]Key{
			{Label: "vmid", Title: "VM", Width: 70, guest: true}, {Label: "name", Title: "Name"}, {Label: "node", Title: "From", Link: uidGuests, Width: 75},
			{Label: "target", Title: "To", Width: 75}, {Label: "status", Title: "Status"},
		},
		Column{Title: "Sent", Expr: `1 - ` + migrationValue("qemu_migration_ram_remaining_bytes") + ` / ` + migrationValue("qemu_migration_ram_total_bytes"), Unit: "percentunit", Bar: true},
		Column{Title: "Left", Expr: migrationValue("qemu_migration_ram_remaining_bytes"), Unit: "bytes"},
		Column{Title: "Modified", Expr: migrationValue("qemu_migration_dirty_bytes_per_second"), Unit: "Bps"},
		Column{Title: "Transfer", Expr: migrationValue("qemu_migration_throughput_bytes_per_second"), Unit: "Bps"},
		Column{Title: "Pause if now", Expr: migrationValue("qemu_migration_expected_downtime_seconds"), Unit: "s"},
		Column{Title: "Pass", Expr: migrationValue("qemu_migration_iterations")},
		Column{Title: "Throttle", Expr: migrationValue("qemu_migration_cpu_throttle_ratio"), Unit: "percentunit"},
		Column{Title: "Duration", Expr: migrationValue("qemu_migration_elapsed_seconds"), Unit: "s"},
		// The columns without a title show no value. They supply the labels status, node, target and name for the keys.
		Column{Expr: `max by (cluster, vmid, status) (qemu_migration_status{CLUSTER, vmid=~"$vmid"} == 1)`},
		Column{Expr: `max by (cluster, vmid, node) (` + withNodeLabel(`qemu_migration_ram_total_bytes{CLUSTER, vmid=~"$vmid"}`) + `)`},
		Column{Expr: migrationTarget()},
		Column{Expr: `topk by (cluster, vmid) (1, max by (cluster, vmid, name) (label_replace(pve_guest_info{CLUSTER}, "vmid", "$1", "id", "qemu/(.+)")))
and on (cluster, vmid) ` + migrationValue("qemu_migration_ram_total_bytes")},
	).shows(WhileMigrating)
}

// migrationTarget has a series for each running migration. Its label target names the node that waits for the VM. That label is missing
// until this node reports the incoming VM.
func migrationTarget() string {
	running := migrationValue("qemu_migration_ram_total_bytes")
	arriving := `label_replace(` + withNodeLabel(`qemu_migration_incoming{CLUSTER, vmid=~"$vmid"}`) + `, "target", "$1", "node", "(.+)")`
	return `max by (cluster, vmid, target) (` + arriving + `) and on (cluster, vmid) ` + running + `
or on (cluster, vmid) ` + running
}
