package watch

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// lastTime returns the end of a task, or its start if it still runs or was killed.
func lastTime(t NodeTask) time.Time { return later(t.Start, savedAt(t)) }

// shutdownSigns returns what tasks, ordered by their start, show about a shutdown of their node.
func shutdownSigns(tasks []NodeTask) pve.ShutdownSigns {
	signs := pve.ShutdownSigns{AskedToStop: map[pve.GuestID]bool{}}
	for _, t := range tasks {
		followsStopAll := !signs.StoppedAll.IsZero() && t.Start.Sub(signs.StoppedAll) <= pve.ShutdownDelay
		startsGuests := t.Type == pve.TaskStartAll || t.Type.StartsGuest()

		switch {
		case t.Type == pve.TaskStopAll:
			signs.StoppedAll = lastTime(t)
		case startsGuests && t.Start.After(signs.StoppedAll): // HA can restart a guest while stopall runs
			signs.StoppedAll = time.Time{}
		case followsStopAll && (t.Type.PowersOff() || t.Type.MigratesGuest()):
			signs.StoppedAll = later(signs.StoppedAll, lastTime(t))
		}

		if t.Type.StartsGuest() || t.Type.PowersOff() {
			signs.AskedToStop[guestOfTask(t)] = t.Type.PowersOff()
		}
		signs.LastTask = later(signs.LastTask, lastTime(t))
	}
	return signs
}

// wasShutDownBefore reports whether the node was shut down before a boot. tasks are ordered by their start.
func wasShutDownBefore(boot time.Time, tasks []NodeTask) pve.Bool {
	count, _ := slices.BinarySearchFunc(tasks, boot, func(t NodeTask, boot time.Time) int { return t.Start.Compare(boot) })
	if count == 0 {
		return pve.Bool{}
	}

	// If startall still waits for quorum at a shutdown, systemd ends it, and does not run stopall.
	if last := tasks[count-1]; last.Type == pve.TaskStartAll && !last.OK() {
		return pve.Bool{}
	}

	// Proxmox VE can notice the end of a task only after the boot.
	before := slices.Clone(tasks[:count])
	for i, t := range before {
		if t.End.After(boot) {
			before[i].End = t.Start
		}
	}

	signs := shutdownSigns(before)
	return pve.Bool{V: signs.StoppedAllBefore(signs.LastTask), Known: true}
}
