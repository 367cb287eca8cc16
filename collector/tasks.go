package collector

import (
	"context"

	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	taskMigrations = newCounter(metricname.PVEVMMigrateTotal,
		"Finished migrations of guests from this node to others since the exporter started, including failed ones.", "node")
	taskMigrationsFailed = newCounter("pve_vm_migrate_failed_total",
		"Failed or cancelled migrations of guests from this node to others since the exporter started.", "node")
	taskMigrationDuration = newHistogram("pve_vm_migrate_duration_seconds",
		"Duration of the tasks of successful migrations.")
	taskMigrationDowntime = newHistogram("pve_vm_migrate_downtime_seconds",
		"Downtime of successful live migrations, as reported in the task log. It is only the first part of the guest's pause; qemu_migration_guest_pause_seconds has the second.")
	taskTotal = newCounter("pve_task_total",
		"Finished tasks of this node, or with only a token of all nodes, since the exporter started. If the HA manager starts a guest, the type is qmstart or vzstart; hastart is the request of a user.", "type")
	taskFailed = newCounter(metricname.PVETaskFailedTotal,
		"Those tasks of pve_task_total that have failed. Tasks with warnings are not included.", "type")
	guestStarted = NewGauge(metricname.GuestStartTimestamp,
		"Time of the last task of this node that started the guest, successful or not. A backup in mode stop counts as a start.", "id")
	guestStartFailed = NewGauge(metricname.GuestStartFailedTimestamp,
		"End of the last task of this node that started the guest, if it has failed. cause is the class of its error: "+
			"storage, network, device, memory, cpu, lock, quorum, hookscript, timeout or other.", "node", "id", "cause")
	guestBackup = NewGauge(metricname.GuestBackupTimestamp,
		"End of the last backup task of this node, or with only a token of any node, that saved the guest. The backup can have been deleted or damaged since. "+
			"Absent if the task log no longer exists.", "id")
	guestBackupStorage = NewGauge("quorate_guest_backup_storage_timestamp_seconds",
		"Like quorate_guest_backup_timestamp_seconds, for the backups on this storage.", "id", "storage")
	nodeBackupFailed = NewGauge(metricname.NodeBackupFailed,
		"1 if a backup task of this node has failed and its guests have not been saved since, else 0.", "node")
	guestBackupFailed = NewGauge(metricname.GuestBackupFailed,
		"1 for each guest that such a task is known to have left without a backup. storage is empty if it is not known.", "node", "id", "storage")
	guestReplaced = NewGauge(metricname.GuestReplacedTimestamp,
		"Time of the last task of this node that destroyed or created a guest with this ID. Older backups are of another guest.", "id")
	guestBackupInterval = NewGauge("quorate_guest_backup_interval_seconds",
		"Time between the last two backup tasks of this node that saved the guest.", "id")
	guestNotMoved = NewGauge("quorate_guest_migration_failed_timestamp_seconds",
		"End of the last failed migration of the guest from this node. A cancelled one does not count, nor does a relocation by HA after a failed start. Present for 10 minutes.", "node", "id")
	guestNotMovedTo = NewGauge("quorate_guest_migration_failed_target_info",
		"1, with the target node of the last failed migration of the guest, if its task log names one. Present for 10 minutes.", "node", "id", "target")
	migrationFailedAt = NewGauge("quorate_migration_failed_timestamp_seconds",
		"End of each failed migration from this node. Label task has the guest and the start of its task. Present for an hour.", "node", "task")
	guestRestarted = NewGauge("quorate_guest_restart_timestamp_seconds",
		"Time of the last start of the guest on this node after it had ended without a task, as in a crash.", "id")
	guestInterrupted = NewGauge("quorate_guest_interrupted",
		"1 for a guest that was started before this node failed, 0 if a task had stopped it. "+
			"Present for a day after the boot, until the next task of the guest.", "node", "id")
	tasksRunning = NewGauge(metricname.GuestTasksRunning,
		"Tasks that run on this node and can lock a guest. kind is backup or other. A lock without such a task is left over.", "node", "kind")
	guestStopped = NewGauge(metricname.GuestStopTimestamp,
		"Time of the last task of this node that stopped the guest, asked it in vain to shut down, or migrated it away. Absent if it was part of the last shutdown of the node.", "id")
)

func newMigrationHistograms() (durations, downtimes *durationHistogram) {
	durations = newDurationHistogram(taskMigrationDuration, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600)
	downtimes = newDurationHistogram(taskMigrationDowntime, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10)
	return durations, downtimes
}

// TasksSpec returns the collector of this node's tasks.
func TasksSpec() Spec {
	durations, downtimes := newMigrationHistograms()

	return Spec{
		Name: "tasks", Scope: Node,
		Help: "Finished tasks of this node: migrations, backups, starts of guests, replication.",
		Families: []*Family{
			taskMigrations, taskMigrationsFailed, taskMigrationDuration, taskMigrationDowntime, taskTotal, taskFailed,
			guestStarted, guestStopped, guestBackup, guestBackupInterval, guestBackupStorage, guestReplaced, guestNotMoved, guestNotMovedTo,
			guestRestarted, guestInterrupted, tasksRunning, guestStartFailed, migrationFailedAt, nodeBackupFailed, guestBackupFailed,
			migrationTaskStart, migrationTaskDuration, migrationTaskDowntime,
		},
		Has:   func(s Sources) bool { return s.Tasks != nil },
		Lacks: "no Proxmox VE on this machine: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			t, err := s.Tasks(ctx)
			m.addNodeTasks(t, err == nil)
			m.addCounts(taskTotal, t.Total)
			m.addCounts(taskFailed, t.Failed)

			for id, at := range t.Started {
				m.Add(guestStarted, float64(at.Unix()), id)
			}
			for id, at := range t.Stopped {
				m.Add(guestStopped, float64(at.Unix()), id)
			}

			for id, b := range t.Backups {
				m.Add(guestBackup, float64(b.Last.Unix()), id)
				if b.Interval > 0 {
					m.Add(guestBackupInterval, b.Interval.Seconds(), id)
				}
			}
			for g, at := range t.Stored {
				m.Add(guestBackupStorage, float64(at.Unix()), g.ID, g.Storage)
			}
			if s.FailedBackups != nil {
				addFailedBackups(m, t.Node, s.FailedBackups())
			}

			for id, at := range t.Replaced {
				m.Add(guestReplaced, float64(at.Unix()), id)
			}
			for id, at := range t.Restarted {
				m.Add(guestRestarted, float64(at.Unix()), id)
			}

			if !t.Boot.IsZero() { // the tasks were read, even if err reports one unreadable log
				m.tasks = &t
			}

			durations.add(m, t.Durations)
			downtimes.add(m, t.Downtimes)
			return err
		},
	}
}

// addNodeTasks adds those metrics of the tasks that name their node, so that one exporter can have them for all nodes. Unless the tasks
// are current, it is unknown which ones still run.
func (m *Metrics) addNodeTasks(t watch.TaskCounts, isCurrent bool) {
	m.Add(taskMigrations, float64(t.Migrations), t.Node)
	m.Add(taskMigrationsFailed, float64(t.MigrationsFail), t.Node)
	for id, f := range t.FailedStarts {
		m.Add(guestStartFailed, float64(f.End.Unix()), t.Node, id, f.Class)
	}

	for id, at := range t.NotMoved {
		m.Add(guestNotMoved, float64(at.Unix()), t.Node, id)
		if target := t.NotMovedTo[id]; target != "" {
			m.Add(guestNotMovedTo, 1, t.Node, id, target)
		}
	}
	for task, at := range t.FailedMigrations {
		m.Add(migrationFailedAt, float64(at.Unix()), t.Node, task)
	}

	for _, id := range t.Interrupted {
		m.Add(guestInterrupted, 1, t.Node, id)
	}
	for _, id := range t.StoppedBeforeBoot {
		m.Add(guestInterrupted, 0, t.Node, id)
	}

	if isCurrent {
		m.Add(tasksRunning, float64(t.Running.Backups), t.Node, "backup")
		m.Add(tasksRunning, float64(t.Running.Others), t.Node, "other")
	}

	addMigrationTasks(m, t, isCurrent)
}

func addFailedBackups(m *Metrics, node string, failed *watch.FailedBackups) {
	if failed == nil || node == "" {
		return
	}
	m.Add(nodeBackupFailed, boolean(failed.Any), node)
	for g := range failed.Guests {
		m.Add(guestBackupFailed, 1, node, g.ID, g.Storage)
	}
}
