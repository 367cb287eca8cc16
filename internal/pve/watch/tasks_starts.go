package watch

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A FailedStart is a task that could not start its guest. It has no text of the task.
type FailedStart struct {
	End   time.Time
	Class string // see pve.ClassOfStartError
}

// addFailedStarts notes the guests whose last start has failed. c must have the starts. A failure stays if the lists rotate.
func (w *TaskWatch) addFailedStarts(c *TaskCounts, tasks []NodeTask) {
	before := c.FailedStarts
	c.FailedStarts = map[string]FailedStart{}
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
		if isLast(id, t.End) && !isKnown {
			c.FailedStarts[id] = FailedStart{End: t.End, Class: w.startErrorClass(t)}
		}
	}
}

// startErrorClass reads the log only if the status is too general, such as "QEMU exited with code 1".
func (w *TaskWatch) startErrorClass(t NodeTask) string {
	class := pve.ClassOfStartError(t.Status)
	if class == pve.OtherStartError {
		log, _ := w.files.Log(t) // without the log, the class stays
		class = pve.ClassOfStartError(log)
	}
	return class
}
