package watch

import (
	"fmt"
	"time"
)

// addFailedMigration notes a migration that has ended with an error, unless a user has stopped it. Nor does it note a relocation by HA:
// that guest is off, and has an alert for that.
func (w *TaskWatch) addFailedMigration(c *TaskCounts, t NodeTask, tasks []NodeTask) {
	log, err := w.reader.Log(t)
	if err != nil {
		w.log.Warn("cannot read the target of a migration", "task", t.UPID, "err", err)
	}
	if WasCancelled(log) || isRelocation(t, log, tasks) {
		return
	}

	guest := guestOfTask(t).Label()
	c.NotMoved[guest] = t.End
	c.NotMovedTo[guest], _ = ParseTaskTarget(log) // a migration that was refused has none
	c.FailedMigrations[fmt.Sprintf("%s@%d", guest, t.Start.Unix())] = t.End
}

// addEarlierFailedMigrations notes the migrations that have failed shortly before the watch began, so that a restart of the exporter neither
// ends their alert nor hides them. It changes no counter. It leaves out those of an earlier boot, whose alert has ended with that boot.
func (w *TaskWatch) addEarlierFailedMigrations(c *TaskCounts, tasks []NodeTask, boot, now time.Time) {
	if boot.IsZero() || now.Sub(w.begun) > notMovedRetention {
		return
	}

	for _, t := range tasks {
		isFailed := t.Type.MigratesGuest() && !t.End.IsZero() && !t.OK()
		if !isFailed || w.caughtUp[t.UPID] || t.Start.Before(boot) {
			continue
		}

		isRecent := now.Sub(t.End) <= notMovedRetention && t.End.Before(w.begun.Add(clockTolerance))
		isLastOfGuest := t.End.After(c.NotMoved[guestOfTask(t).Label()])
		if isRecent && isLastOfGuest && !w.isLogPending(t) {
			w.caughtUp[t.UPID] = true
			w.addFailedMigration(c, t, tasks)
		}
	}
}
