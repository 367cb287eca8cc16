package watch

import (
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A shutdownDuringBackup is the last task of a VM, which began during a backup.
type shutdownDuringBackup struct {
	vmid   string
	end    time.Time
	backup string // UPID
}

// addGuests notes the last start and stop of each guest. final is false if the log of a backup must be read again.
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

	// The guests that the last shutdown of the node has stopped must run again. That does not hold for the old copy of a guest.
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

// addLastTasks notes the last start and stop of a guest, unless later ones are known from before the lists have rotated.
func (c *TaskCounts) addLastTasks(id string, all pve.GuestTasks) {
	for _, t := range all {
		switch {
		case t.Stops() && !t.End.Before(c.Stopped[id]):
			c.Stopped[id] = t.End
			c.LastStop[id] = t
		case t.IsRefusedAfter(c.LastStop[id]) && c.Stopped[id].After(c.Started[id]):
		case t.Starts() && t.End.After(c.Started[id]):
			c.Started[id] = t.End
		}
	}
}

// forgetDestroyed forgets the starts and stops of the guests that had an ID before. It returns the tasks of the present one.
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

// maxShutdownDuration is longer than the shutdown of all guests of a node takes.
const maxShutdownDuration = 30 * time.Minute

// shutdownStart returns the time from which stops can belong to the shutdown before a boot. Those guests must run again. A guest that was
// stopped earlier stays off on purpose until a task starts it: the start after `quorate shutdown` leaves it out.
func shutdownStart(tasks []NodeTask, boot time.Time) time.Time {
	var last time.Time
	for _, t := range tasks {
		if t.End.After(last) && !t.End.After(boot) {
			last = t.End
		}
	}
	return last.Add(-maxShutdownDuration)
}

// shutDownByBackup reports whether one of the backups has made the last task of a VM. It adds results that cannot change to
// known, so that each log is read once.
func (w *TaskWatch) shutDownByBackup(vmid string, all pve.GuestTasks, backups []NodeTask, known map[shutdownDuringBackup]bool) (byBackup, certain bool) {
	certain = true
	for _, b := range backups {
		if !all.EndsWithShutdownDuring(b.Start, b.End) {
			continue
		}

		key := shutdownDuringBackup{vmid: vmid, end: all[len(all)-1].End, backup: b.UPID}
		made, final := w.shutdowns[key]
		if !final {
			log, err := w.files.Log(b) // without the log, the rule of GuestDown still sees that the VM runs again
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
