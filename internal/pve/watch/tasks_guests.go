package watch

import (
	"maps"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A shutdown is the last task of a VM, which began during a backup.
type shutdown struct {
	vmid   string
	end    time.Time
	backup string // UPID
}

// addGuests notes the last start and stop of each guest. final is false if the log of a backup must be read again.
func (w *TaskWatch) addGuests(c *TaskCounts, tasks []NodeTask, boot time.Time) (final bool) {
	guests := map[pve.GuestID]pve.GuestTasks{}
	var backups []NodeTask
	for _, t := range tasks {
		switch {
		case t.Type == "vzdump":
			backups = append(backups, t)
		case t.ID != "" && !t.End.IsZero():
			id := guestOfTask(t)
			guests[id] = guests[id].Add(pve.GuestTask{Type: t.Type, Start: t.Start, End: t.End}, t.OK())
		}
	}
	known := map[shutdown]bool{}
	final = true
	for guest, all := range guests {
		id := guest.Label()
		if guest.Kind == pve.KindVM {
			made, certain := w.shutDownByBackup(strconv.Itoa(guest.VMID), all, backups, known)
			if made {
				all = all.WithBackupRestart()
			}
			final = final && certain
		}
		started, stopped := all.Last()
		if started.After(c.Started[id]) {
			c.Started[id] = started
		}
		if stopped.After(c.Stopped[id]) {
			c.Stopped[id] = stopped
		}
	}
	w.shutdowns = known
	began := shutdownStart(tasks, boot)
	maps.DeleteFunc(c.Stopped, func(_ string, at time.Time) bool { return !at.Before(began) && !at.After(boot) })
	return final
}

// shutdownTime is longer than the shutdown of all guests of a node takes.
const shutdownTime = 30 * time.Minute

// shutdownStart returns the time from which stops can belong to the shutdown before a boot. Those guests must run again. A guest that was
// stopped earlier stays off on purpose until a task starts it: the start after `quorate shutdown` leaves it out.
func shutdownStart(tasks []NodeTask, boot time.Time) time.Time {
	var last time.Time
	for _, t := range tasks {
		if t.End.After(last) && !t.End.After(boot) {
			last = t.End
		}
	}
	return last.Add(-shutdownTime)
}

// shutDownByBackup reports whether one of the backups has made the last task of a VM. It adds results that cannot change to
// known, so that each log is read once.
func (w *TaskWatch) shutDownByBackup(vmid string, all pve.GuestTasks, backups []NodeTask, known map[shutdown]bool) (byBackup, certain bool) {
	certain = true
	for _, b := range backups {
		if !all.EndsWithShutdownDuring(b.Start, b.End) {
			continue
		}
		key := shutdown{vmid: vmid, end: all[len(all)-1].End, backup: b.UPID}
		made, final := w.shutdowns[key]
		if !final {
			log, err := w.files.Log(b) // without the log, the rule of GuestDown still sees that the VM runs again
			made = pve.BackupShutsDown(log, vmid)
			final = made || err == nil && !b.End.IsZero()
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
