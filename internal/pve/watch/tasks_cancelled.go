package watch

import (
	"errors"
	"slices"
	"strings"
)

// A Cancellation finds out from the lines of a task log whether a user has ended a migration, by the button Stop or by migrate_cancel in
// QEMU's monitor. Only the first error counts, because a user can also stop a task that hangs after a failure.
type Cancellation struct {
	cancelled bool
	failed    bool
}

// Add reads the next line of the log.
func (c *Cancellation) Add(line string) {
	line = strings.TrimSpace(line)
	interrupted := strings.HasSuffix(line, "interrupted by signal")

	switch {
	case strings.Contains(line, "resuming VM failed"): // the VM stays paused
		c.failed = true
	case c.cancelled, c.failed:
	case strings.Contains(line, "migration status error: cancelled"): // an error text of QEMU can follow
		c.cancelled = true
	case strings.HasSuffix(line, "received interrupt - delayed"): // between two phases; the next line has the error
	case strings.Contains(line, "query migrate failed") && interrupted:
		c.cancelled = true
	case strings.Contains(line, "ERROR: "):
		// Proxmox VE has the same words for SIGPIPE, which it gets if it writes to a broken tunnel.
		c.cancelled = interrupted && !strings.Contains(line, "writing to tunnel failed")
		c.failed = !c.cancelled
	}
}

// Found reports whether the lines so far show a cancelled migration.
func (c Cancellation) Found() bool { return c.cancelled && !c.failed }

// WasCancelled reports whether the whole log of a migration shows a Cancellation.
func WasCancelled(log string) bool {
	var c Cancellation
	for line := range strings.Lines(log) {
		c.Add(line)
	}
	return c.Found()
}

// countable returns the ended tasks that can be counted now. A failed migration waits for a later call while its log is pending, because
// only the log shows whether a user has cancelled it.
func (w *TaskWatch) countable(ended []NodeTask) (ready []NodeTask) {
	all := slices.Concat(w.uncounted, ended)
	w.uncounted = nil
	for _, t := range all {
		if t.Type.MigratesGuest() && !t.OK() && w.isLogPending(t) {
			w.uncounted = append(w.uncounted, t)
		} else {
			ready = append(ready, t)
		}
	}
	return ready
}

func (w *TaskWatch) isLogPending(t NodeTask) bool {
	_, err := w.reader.Log(t)
	return errors.Is(err, errLogPending)
}
