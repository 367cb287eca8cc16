package dashboards

// unlessEndedBefore drops the migrations that had ended before the time range. An exporter reports each one for an hour.
const unlessEndedBefore = `
unless on (cluster, id, task) last_over_time(quorate_migration_start_timestamp_seconds{result!="running"}[1h] offset $__range)`

// wholePauses has the pause of each live migration: the downtime on its source, and the wait for the resume on its target. Both are
// durations, so no clock changes the sum. The target reports only the last migration of a VM. So the subquery adds the parts at the times
// at which a migration had the latest start. A task can fail after the VM has moved. A VM that was paused before is left out.
const wholePauses = `last_over_time((
  max by (cluster, id, vmid, task, target) (quorate_migration_downtime_seconds` + chosenVMs + `
    and topk by (cluster, id) (1, quorate_migration_start_timestamp_seconds and quorate_migration_downtime_seconds)
    unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[1h]))
  + on (cluster, vmid, target) group_left () max by (cluster, vmid, target) (qemu_migration_resume_wait_seconds
    * on (cluster, instance) group_left (target) topk by (cluster, instance) (1, label_join(quorate_node_info, "target", "", "node")))
)[$__range:$__interval])` + unlessEndedBefore

// pausePoints is the number of steps of the subquery in wholePauses. Up to a time range of a month, there is one in each hour.
const pausePoints = 1000

// finished returns a metric of the migrations that have ended in the time range, and have these labels.
func finished(metric, matchers string) string {
	return `last_over_time(` + metric + `{CLUSTER, ` + matchers + `}[$__range])` + unlessEndedBefore
}

func finishedTable() Panel {
	const about = "Migrations that ended in the selected time range, those that failed first. Pause: how long a VM did not run; a container has none. " +
		"It is the downtime in the task log, plus the wait for the resume on the target. " +
		"That wait is missing with only a token, if the target did not measure it, or if the VM soon moved on: then zoom in."
	const chosen = `vmid=~"$vmid", result!="running"`
	ofTask := func(expr string) string { return `max by (cluster, id, task) (` + expr + `)` }
	starts := finished("quorate_migration_start_timestamp_seconds", chosen)
	pauses := ofTask(wholePauses) + "\nor " + ofTask(finished("quorate_migration_downtime_seconds", chosen))
	long := []Step{from(2.5, orange, "MigrationLongPause")}

	return table("Finished migrations", about,
		[]Key{
			{Label: "id", Title: "Guest", guest: true},
			{Label: "result", Title: "Result", values: []string{"failed", "completed", "cancelled"}, Colours: map[string]string{"failed": orange}},
			{Label: "name", Title: "Name"}, {Label: "task"}, {Label: "node", Title: "From", Link: uidGuests}, {Label: "target", Title: "To"},
		},
		Column{Title: "Started", Expr: `1000 * max by (cluster, id, task, node, target, result) (` + starts + `)`, Unit: "time:MM-DD HH:mm:ss"},
		Column{Title: "Duration", Expr: ofTask(finished("quorate_migration_duration_seconds", chosen)), Unit: "s"},
		Column{Title: "Pause, at least", Expr: pauses, Unit: "s", Steps: long},
		Column{Expr: `group by (cluster, id, task) (` + starts + `)` + named},
	).none("no migration reported in this time range").descending("Result").descending("Started").
		atMostPoints(pausePoints).runbooks("HAMigrationFailed", "MigrationLongPause").shows(AfterMigration)
}

// migrationRangeTiles summarize the migrations in the dashboard's time range. They have no colours, because a past event is no current
// fault.
func migrationRangeTiles() []Panel {
	// The counters supply the 0. That of QEMU also has the live migrations of an exporter that lists no tasks. Two targets can list the
	// same task, for example after the exporter has got another address.
	count := func(result string) string {
		tasks := finished("quorate_migration_start_timestamp_seconds", `result="`+result+`"`)
		return `sum by (cluster) (group by (cluster, id, task) (` + tasks + `)
or round(increase(qemu_migrations_total{CLUSTER, direction="outgoing", result="` + result + `"}[$__range]))
  unless on (cluster, instance) last_over_time(quorate_migration_start_timestamp_seconds{result="` + result + `"}[$__range]))
or 0 * group by (cluster) (pve_vm_migrate_total{CLUSTER})`
	}

	return sized(6, 3,
		tile("Completed", "Migrations of all guests that succeeded in the selected time range.", count("completed")),
		tile("Failed", "Migrations of all guests that failed in the selected time range.", count("failed")).runbooks("HAMigrationFailed", "MigrationFailing"),
		tile("Cancelled", "Migrations of all guests that a user stopped in the selected time range.", count("cancelled")),
		longestPauseTile(),
	)
}

// longestPauseTile also reads the parts, so that a long pause does not vanish if one of its parts is missing.
func longestPauseTile() Panel {
	// longest has the highest value of a metric for each VM, unless that is from before the time range.
	longest := func(metric string) string {
		highest := `max_over_time(` + metric + chosenVMs + `[$__range])`
		return highest + "\n    unless " + highest + ` == ` + metric + ` offset $__range`
	}

	p := tile("Longest pause", "The longest pause of the chosen VMs in the selected time range. at least: only a part of it was measured.",
		`topk by (cluster) (1, max by (cluster) (`+wholePauses+`)
or label_replace(max by (cluster) ((
  max by (cluster, vmid) (`+longest("qemu_migration_resume_wait_seconds")+`)
  or `+longest("qemu_migration_longest_pause_seconds")+`
  or `+longest("quorate_migration_downtime_seconds")+`
) unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[1w])), "note", "at least", "", ""))`)
	p.Queries[0].Legend = noteLegend
	return p.unit("s").none("none measured").atMostPoints(pausePoints).runbooks("MigrationLongPause").shows(AfterMigration)
}
