package collector

import (
	"strconv"

	"github.com/quorate/quorate/internal/pve/watch"
)

var (
	migrationTaskStart = NewGauge("quorate_migration_start_timestamp_seconds",
		"Start of each task that migrates a guest from this node. Label result is running, completed, failed or cancelled. "+
			"Present until an hour after its end, for at most 200 ended tasks.", "node", "id", "vmid", "task", "target", "result")
	migrationTaskDuration = NewGauge("quorate_migration_duration_seconds",
		"Duration of each such task that has ended.", "node", "id", "vmid", "task", "target", "result")
	migrationTaskDowntime = NewGauge("quorate_migration_downtime_seconds",
		"Downtime in the log of each such task. It is the first part of the guest's pause: add qemu_migration_resume_wait_seconds of the target.",
		"node", "id", "vmid", "task", "target", "result")
)

// addMigrationTasks adds the recent migrations. Unless the tasks are current, it is unknown which ones still run.
func addMigrationTasks(m *Metrics, t watch.TaskCounts, isCurrent bool) {
	for _, task := range t.RecentMigrations {
		runs := task.Result == watch.MigrationRunning
		if runs && !isCurrent {
			continue
		}

		labels := []string{t.Node, task.Guest.Label(), strconv.Itoa(task.Guest.VMID), task.Task, task.Target, string(task.Result)}
		m.Add(migrationTaskStart, float64(task.Start.Unix()), labels...)
		if !runs && !task.End.Before(task.Start) {
			m.Add(migrationTaskDuration, task.End.Sub(task.Start).Seconds(), labels...)
		}
		if task.Downtime.Known {
			m.Add(migrationTaskDowntime, task.Downtime.V, labels...)
		}
	}
}
