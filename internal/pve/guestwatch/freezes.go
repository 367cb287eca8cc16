package guestwatch

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
	"github.com/quorate/quorate/internal/pve/watch"
)

const (
	// A scheduled job counts as due from dueBefore its time until dueAfter it. By then, its task is listed.
	dueBefore = 30 * time.Second
	dueAfter  = time.Minute
	// maxBackupWait is how long a running backup task counts as due for the VMs that it has not reached.
	maxBackupWait = 6 * time.Hour

	// maxThawAge is the age of the oldest backup whose log is read.
	maxThawAge = 24 * time.Hour
	// logInterval is the time between two reads of the log of a running backup.
	logInterval = 2 * time.Minute
	// thawDoubt is how long the agent has to refute a failed thaw. Windows thaws by itself after 10 s.
	thawDoubt = 2 * time.Minute
)

// isFree reports whether a VM runs, and no task works on it.
func isFree(g Guest) bool { return g.Status == pve.StatusRunning && !g.Lock.IsSet() }

// isFreezeDue reports whether a backup or a replication may freeze the VM in the next seconds.
func (v *vm) isFreezeDue(g Guest, n Node, now time.Time) bool {
	isNear := func(at time.Time) bool { return at.After(n.Clock.Add(-dueAfter)) && at.Before(n.Clock.Add(dueBefore)) }
	if slices.ContainsFunc(g.NextReplication, isNear) {
		return true
	}
	for _, schedule := range g.BackupSchedules {
		if event, err := calendar.Parse(schedule); err == nil {
			if next, exists := event.Next(n.Clock.Add(-dueAfter)); exists && isNear(next) {
				return true
			}
		}
	}

	if n.Tasks == nil {
		return false
	}
	return slices.ContainsFunc(n.Tasks.RecentBackups, func(t watch.NodeTask) bool {
		return t.End.IsZero() && mayInclude(t, g) && v.backupAt.Before(t.Start) && now.Sub(t.Start) < maxBackupWait
	})
}

// mayInclude reports whether a task is for a guest, or for several guests.
func mayInclude(t watch.NodeTask, g Guest) bool { return t.ID == "" || t.ID == strconv.Itoa(g.VMID) }

// A failedThaw is the last one that the log of a backup has shown for a VM.
type failedThaw struct {
	Task    time.Time     `json:"task"`              // the start of that backup, or a later time up to which no backup has left the VM frozen
	FoundAt time.Duration `json:"foundAt,omitempty"` // 0 once the VM has written, or its agent has said that it is not frozen
}

// A backupLog is what has been read of the log of a backup.
type backupLog struct {
	task      watch.NodeTask
	neededAt  time.Time // when a VM has last stopped writing during that task
	triedAt   time.Time
	isWhole   bool
	lines     int
	guest     int // about which the last line was
	notThawed []int
}

// add reads the next lines. A failed thaw is only logged, and its backup ends with OK (qga_fs_thaw in PVE::VZDump::QemuServer).
func (l *backupLog) add(lines []string) {
	l.lines += len(lines)
	for _, line := range lines {
		if rest, isStart := strings.CutPrefix(line, "INFO: Starting Backup of VM "); isStart {
			number, _, _ := strings.Cut(rest, " ")
			l.guest, _ = strconv.Atoi(number) // no guest has the VMID 0
		}

		// Each error of a freeze begins with other words.
		isAboutThaw := strings.Contains(line, "'guest-fsfreeze-thaw' failed") || strings.HasPrefix(line, "ERROR: Agent error: ")
		if isAboutThaw && strings.HasPrefix(line, "ERROR: ") {
			l.notThawed = append(l.notThawed, l.guest)
		}
	}
}

// findFailedThaw looks into the logs of the backups during which a VM can have stopped writing, and asks for those that are unread.
func (own *node) findFailedThaw(v *vm, g Guest, n Node, now time.Time) {
	if n.Tasks == nil || !v.Writes.standsStill(v.Uptime) {
		return
	}

	since := now.Add(-min(v.Uptime, maxThawAge))
	if v.Writes.HasMoved {
		since = now.Add(-min(v.Uptime-v.Writes.MovedAt+reportDelay, maxThawAge))
	}
	for _, t := range n.Tasks.RecentBackups {
		hasEndedBefore := !t.End.IsZero() && t.End.Before(since)
		if hasEndedBefore || !mayInclude(t, g) || !t.Start.After(v.Thaw.Task) {
			continue
		}

		if own.logs == nil {
			own.logs = map[string]*backupLog{}
		}
		if own.logs[t.UPID] == nil {
			own.logs[t.UPID] = &backupLog{}
		}
		log := own.logs[t.UPID]
		log.task = t
		log.neededAt = now
		if slices.Contains(log.notThawed, g.VMID) {
			v.Thaw = failedThaw{Task: t.Start, FoundAt: v.Uptime}
		}
	}
}

// dueLogs forgets the old logs, and returns those that a VM needs now.
func (own *node) dueLogs(now time.Time) (due []*backupLog) {
	maps.DeleteFunc(own.logs, func(_ string, l *backupLog) bool { return now.Sub(l.neededAt).Abs() > maxThawAge })
	for _, upid := range slices.Sorted(maps.Keys(own.logs)) {
		if l := own.logs[upid]; !l.isWhole && l.neededAt.Equal(now) && now.Sub(l.triedAt).Abs() >= logInterval {
			due = append(due, l)
		}
	}
	return due
}

// judgeFailedThaw makes a failed thaw a fault, unless the agent can still refute it.
func (v *vm) judgeFailedThaw(mayAsk bool) {
	if v.Thaw.FoundAt > 0 && (!mayAsk || v.Uptime-v.Thaw.FoundAt >= thawDoubt) {
		v.Stuck = pve.StuckFrozen
	}
}

// noteWrite ends a stall, and a freeze of which the agent is no witness. With swap or ZFS, a frozen VM can write too.
func (v *vm) noteWrite(now time.Time) {
	if v.Stuck == pve.StuckLocked || v.Stuck == pve.StuckFrozen && v.FrozenSince == 0 {
		v.Stuck = ""
	}
	v.Thaw.FoundAt = 0

	// Its job can go on for hours, and the VM can become idle meanwhile.
	if v.backupAt.After(v.Thaw.Task) && now.Sub(v.backupAt) > thawDoubt {
		v.Thaw.Task = v.backupAt
	}
}

// followBackup takes whether the VM has the lock of a backup.
func (v *vm) followBackup(isLocked bool, now time.Time) {
	if isLocked && !v.isInBackup && v.Thaw.FoundAt == 0 {
		v.Thaw.Task = time.Time{} // this task can have begun earlier, and waited for the last one
	}
	if isLocked {
		v.backupAt = now
	}
	v.isInBackup = isLocked
}
