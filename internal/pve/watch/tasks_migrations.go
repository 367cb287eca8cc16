package watch

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// MigrationRetention is the time for which a migration stays in TaskCounts.RecentMigrations after its end.
const MigrationRetention = time.Hour

// maxEndedMigrations limits TaskCounts.RecentMigrations, because HA can repeat a failing migration every few seconds.
const maxEndedMigrations = 200

// A MigrationResult says how a migration task has ended, or that it runs.
type MigrationResult string

// The results of a migration task.
const (
	MigrationRunning   MigrationResult = "running"
	MigrationCompleted MigrationResult = "completed"
	MigrationFailed    MigrationResult = "failed"
	MigrationCancelled MigrationResult = "cancelled"
)

// A Migration is a task that moves a guest from this node to another.
type Migration struct {
	Task       string // the part of the UPID that identifies the task on its node; it lacks the user's name
	Guest      pve.GuestID
	Target     string // "" if the log names none
	Result     MigrationResult
	Start, End time.Time
	Downtime   pve.Float // of a live migration, in seconds
}

type knownMigration struct {
	Migration
	hasLog bool
}

// recentMigrations returns the migrations that run or have recently ended. It needs only the files, so a restart of the exporter neither
// loses nor repeats one.
func (w *TaskWatch) recentMigrations(tasks []NodeTask, boot, now time.Time) []Migration {
	var all []Migration
	known := map[string]knownMigration{}
	for _, t := range recentMigrationTasks(tasks, boot, now) {
		m := w.migrations[t.UPID]
		awaitsTarget := m.Result == MigrationRunning && m.Target == ""
		if !m.hasLog || awaitsTarget || !m.End.Equal(t.End) {
			log, err := w.reader.Log(t) // without its log, a migration lacks the downtime, and is failed in place of cancelled
			if !errors.Is(err, errLogPending) {
				target := m.Target
				m = knownMigration{Migration: newMigration(t, log), hasLog: err == nil}
				m.Target = cmp.Or(m.Target, target)
			}
		}

		known[t.UPID] = m
		if m.Result != "" { // a new one is left out while its log is pending
			all = append(all, m.Migration)
		}
	}

	w.migrations = known
	return all
}

// addLateDowntimes adds the downtimes of the migrations that were counted before their logs could be read.
func (w *TaskWatch) addLateDowntimes(c *TaskCounts) {
	for upid := range w.lacksDowntime {
		m, isRecent := w.migrations[upid]
		if m.Downtime.Known {
			c.Downtimes = append(c.Downtimes, time.Duration(m.Downtime.V*float64(time.Second)).Round(time.Millisecond))
		}
		hasWholeLog := m.hasLog && !m.End.IsZero()
		if hasWholeLog || !isRecent {
			delete(w.lacksDowntime, upid)
		}
	}
}

// recentMigrationTasks returns each such task once: first the ended ones, the newest first, and then the running ones.
func recentMigrationTasks(tasks []NodeTask, boot, now time.Time) []NodeTask {
	var running []NodeTask
	ended := map[string]NodeTask{}
	for _, t := range tasks {
		switch {
		case !t.Type.MigratesGuest():
		case t.End.IsZero():
			running = append(running, t)
		case now.Sub(t.End) <= MigrationRetention && t.End.Sub(now) <= clockTolerance:
			ended[t.UPID] = t
		}
	}

	recent := slices.SortedFunc(maps.Values(ended), func(a, b NodeTask) int {
		return cmp.Or(b.End.Compare(a.End), cmp.Compare(a.UPID, b.UPID))
	})
	recent = recent[:min(len(recent), maxEndedMigrations)]

	for _, t := range running {
		// A task can end between the reads of two lists. After a crash of the node, the list still has the tasks that ran before.
		if _, hasEnded := ended[t.UPID]; !hasEnded && !t.Start.Before(boot) {
			recent = append(recent, t)
		}
	}
	return recent
}

func newMigration(t NodeTask, log string) Migration {
	processAndStart := strings.Split(t.UPID, ":")[2:5]
	m := Migration{Task: strings.Join(processAndStart, ":"), Guest: guestOfTask(t), Start: t.Start, End: t.End}
	m.Target, _ = ParseTaskTarget(log)

	switch {
	case t.End.IsZero():
		m.Result = MigrationRunning
		return m
	case t.OK():
		m.Result = MigrationCompleted
	case WasCancelled(log):
		m.Result = MigrationCancelled
	default:
		m.Result = MigrationFailed
	}

	downtime, hasDowntime := ParseTaskDowntime(log)
	m.Downtime = pve.Float{V: downtime.Seconds(), Known: hasDowntime}
	return m
}
