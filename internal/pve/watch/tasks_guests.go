package watch

import (
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A shutdownDuringBackup identifies the shutdown task of a VM and a backup task that was running when the shutdown began.
type shutdownDuringBackup struct {
	vmid   string
	end    time.Time
	backup string // the UPID of the backup task
}

// addGuests records the last start and stop of each guest. final is false if the log of a backup was unreadable or incomplete, and must be
// read again.
func (w *TaskWatch) addGuests(c *TaskCounts, tasks []NodeTask, boot time.Time) (final bool) {
	guests := map[pve.GuestID][]pve.GuestTask{}
	var backups []NodeTask
	for _, t := range tasks {
		switch {
		case t.Type == pve.TaskBackup:
			backups = append(backups, t)
		case t.Type.GuestKind() != "" && t.ID != "" && !t.End.IsZero():
			id := guestOfTask(t)
			guests[id] = append(guests[id], t.ofGuest())
		}
	}

	known := map[shutdownDuringBackup]bool{}
	final = true
	for guest, own := range guests {
		all := pve.StartsAndStops(c.forgetDestroyed(guest.Label(), own))
		if guest.Kind == pve.KindVM {
			made, certain := w.shutDownByBackup(strconv.Itoa(guest.VMID), all, backups, known)
			if made {
				all = all.WithBackupRestart()
			}
			final = final && certain
		}
		c.addLastTasks(guest.Label(), all)
	}
	w.shutdowns = known

	// The last shutdown of the node has stopped its guests, but they are not off on purpose, so forget these stops. The exception is a
	// migration: if its guest is still on this node, it has moved to another cluster, and the old copy here must stay off.
	began := shutdownStart(tasks, boot)
	for id, at := range c.Stopped {
		duringShutdown := !at.Before(began) && !at.After(boot)
		if duringShutdown && !c.LastStop[id].Type.MigratesGuest() {
			delete(c.Stopped, id)
			delete(c.LastStop, id)
		}
	}

	return final
}

// addLastTasks records the last start and stop of a guest. If c already has a later time, that time stays, because its task may have been
// rotated out of the task lists since.
func (c *TaskCounts) addLastTasks(id string, all pve.GuestTasks) {
	for _, t := range all {
		switch {
		case t.Stops() && !t.End.Before(c.Stopped[id]):
			c.Stopped[id] = t.End
			c.LastStop[id] = t
		case t.IsRefusedAfter(c.LastStop[id]) && c.Stopped[id].After(c.Started[id]):
			// Each boot tries to start the old copy that a migration has left, and is refused. That does not count as a start.
		case t.Starts() && t.End.After(c.Started[id]):
			c.Started[id] = t.End
		}
	}
}

// forgetDestroyed separates a guest from an earlier, destroyed guest with the same VMID. It removes the start and the stop of the destroyed
// guest from c, and returns only the tasks that ended after its destruction.
func (c *TaskCounts) forgetDestroyed(id string, tasks []pve.GuestTask) []pve.GuestTask {
	var destroyed time.Time
	for _, t := range tasks {
		if t.Type.Effect() == pve.Destroys && t.Result.Succeeded() && t.End.After(destroyed) {
			destroyed = t.End
		}
	}

	if !c.Started[id].After(destroyed) {
		delete(c.Started, id)
	}
	if !c.Stopped[id].After(destroyed) {
		delete(c.Stopped, id)
		delete(c.LastStop, id)
	}

	return slices.DeleteFunc(tasks, func(t pve.GuestTask) bool { return !t.End.After(destroyed) })
}

// maxShutdownDuration is an upper limit for the time that a node needs to shut down all its guests.
const maxShutdownDuration = 30 * time.Minute

// shutdownStart estimates when the node began to shut down before its last boot. It takes the end of the last task before boot, and
// subtracts maxShutdownDuration. A guest that was stopped earlier than that counts as off on purpose until a task starts it. This agrees
// with `quorate shutdown`, after which the start of the cluster leaves out the guests that were already off.
func shutdownStart(tasks []NodeTask, boot time.Time) time.Time {
	var last time.Time
	for _, t := range tasks {
		if t.End.After(last) && !t.End.After(boot) {
			last = t.End
		}
	}
	return last.Add(-maxShutdownDuration)
}

// shutDownByBackup reports whether the last task of a VM is a shutdown that one of the backups has made, which a backup in mode "stop"
// does. certain is false if the answer can still change, because a log is unreadable or its backup still runs. Answers that cannot change
// are added to known, so that later reads need not open their logs.
func (w *TaskWatch) shutDownByBackup(
	vmid string, all pve.GuestTasks, backups []NodeTask, known map[shutdownDuringBackup]bool,
) (byBackup, certain bool) {
	certain = true
	for _, b := range backups {
		if !all.EndsWithShutdownDuring(b.Start, b.End) {
			continue
		}

		key := shutdownDuringBackup{vmid: vmid, end: all[len(all)-1].End, backup: b.UPID}
		made, final := w.shutdowns[key]
		if !final {
			// If the log cannot be read, the shutdown counts as a stop by a user. If a backup made it after all, the alert rule GuestDown
			// still sees that the VM runs again.
			log, err := w.reader.Log(b)
			made = pve.BackupShutsDown(log, vmid)
			logIsComplete := err == nil && !b.End.IsZero()
			final = made || logIsComplete
		}
		if final {
			known[key] = made
		}

		if made {
			return true, true
		}
		certain = certain && final
	}
	return false, certain
}
