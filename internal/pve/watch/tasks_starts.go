package watch

import (
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A FailedStart is a task that could not start its guest. It keeps only the class of the error, and none of the task's text.
type FailedStart struct {
	End   time.Time
	Class string // see pve.ClassOfStartError
}

// addFailedStarts records the guests whose last start has failed. c.Started and c.Stopped must be up to date. A failure that is known from
// an earlier read stays, even if its task was rotated out of the lists.
func (w *TaskWatch) addFailedStarts(c *TaskCounts, tasks []NodeTask) {
	before := c.FailedStarts
	c.FailedStarts = map[string]FailedStart{}
	// isLast reports whether a start that ended at this time is the last start of the guest, and no stop has followed it.
	isLast := func(id string, end time.Time) bool { return end.Equal(c.Started[id]) && !end.Before(c.Stopped[id]) }

	for id, f := range before {
		if isLast(id, f.End) {
			c.FailedStarts[id] = f
		}
	}

	for _, t := range tasks {
		if !t.ofGuest().IsFailedStart() {
			continue
		}
		id := guestOfTask(t).Label()
		isKnown := c.FailedStarts[id].End.Equal(t.End)
		if !isLast(id, t.End) || isKnown {
			continue
		}
		if class, isPending := w.startErrorClass(t); !isPending {
			c.FailedStarts[id] = FailedStart{End: t.End, Class: class}
		}
	}
}

// startErrorClass returns the class of the error of a failed start. It reads the log only if the status of the task is too general, such as
// "QEMU exited with code 1".
func (w *TaskWatch) startErrorClass(t NodeTask) (class string, isPending bool) {
	class = pve.ClassOfStartError(t.Status)
	if class != pve.OtherStartError {
		return class, false
	}

	log, err := w.reader.Log(t) // if the log cannot be read, the class stays OtherStartError
	return pve.ClassOfStartError(log), errors.Is(err, errLogPending)
}

// maxRelocationDelay is the longest time from a failed start to HA's attempt to move the guest. It usually takes two rounds of 10 s.
const maxRelocationDelay = 3 * time.Minute

// isRelocation reports whether a migration is HA's attempt to move a guest to another node, because its start has just failed.
func isRelocation(migration NodeTask, log string, tasks []NodeTask) bool {
	if !strings.Contains(log, "task started by HA resource agent") { // pve-common, RESTEnvironment.pm
		return false
	}

	var last NodeTask
	for _, t := range tasks {
		if t.ID == migration.ID && t.Type.StartsGuest() && !t.Start.After(migration.Start) && t.Start.After(last.Start) {
			last = t
		}
	}
	return !last.End.IsZero() && last.ofGuest().IsFailedStart() && migration.Start.Sub(last.End) <= maxRelocationDelay
}
