package pve

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
)

// A GuestTask is a task of one guest that has ended.
type GuestTask struct {
	Type       TaskType
	Result     TaskResult
	Start, End time.Time
}

// OfGuest returns a task that has ended as one of its guest.
func (t Task) OfGuest() GuestTask {
	return GuestTask{Type: t.Type, Result: t.Result(), Start: UnixTime(t.StartTime), End: t.End()}
}

// Starts reports whether the task shows that its guest should run. That includes a start that has failed.
func (t GuestTask) Starts() bool { return t.Type.StartsGuest() }

// Stops reports whether the task shows that its guest should not run on this node. If a guest is still here after its migration, it
// has moved to another cluster, and this is the old copy.
func (t GuestTask) Stops() bool {
	if t.Type.StopsGuest() || t.Type.MigratesGuest() {
		return t.Result.Succeeded() || t.MayStopLater()
	}

	return false
}

// MayStopLater reports whether the task is a shutdown that has ended while its guest still ran.
func (t GuestTask) MayStopLater() bool {
	return t.Type.Effect() == ShutsDown && t.Result == TaskGaveUpWaiting
}

// IsRefusedAfter reports whether the task is a start of the old copy that an earlier migration has left. Each boot of the node tries
// that if the guest has "Start at boot".
func (t GuestTask) IsRefusedAfter(earlier GuestTask) bool {
	return t.Starts() && t.Result == TaskFoundMigrationLock && earlier.Type.MigratesGuest() && earlier.Result.Succeeded()
}

// isVMShutdown reports whether the task is of the type that a backup in mode "stop" makes.
func (t GuestTask) isVMShutdown() bool {
	return t.Type.Effect() == ShutsDown && t.Type.GuestKind() == KindVM
}

// GuestTasks are the starts and stops of one guest, oldest first.
type GuestTasks []GuestTask

// StartsAndStops returns those tasks of one guest that show whether it should run. They can be in any order, and repeated.
func StartsAndStops(tasks []GuestTask) GuestTasks {
	var all GuestTasks
	for _, t := range slices.SortedStableFunc(slices.Values(tasks), func(a, b GuestTask) int { return a.End.Compare(b.End) }) {
		startsOrStops := t.Starts() || t.Stops()
		if startsOrStops && !all.hasAtEnd(t) && !t.IsRefusedAfter(all.Newest()) {
			all = append(all, t)
		}
	}

	return all
}

// hasAtEnd reports whether a task is among those that have ended last.
func (all GuestTasks) hasAtEnd(t GuestTask) bool {
	for _, known := range slices.Backward(all) {
		if known == t {
			return true
		}
		if known.End.Before(t.End) {
			break
		}
	}

	return false
}

// Newest returns the last task. It is zero if there is none.
func (all GuestTasks) Newest() GuestTask {
	if len(all) == 0 {
		return GuestTask{}
	}

	return all[len(all)-1]
}

// Last returns the ends of the last start and of the last stop. A time is zero if there is no such task.
func (all GuestTasks) Last() (started, stopped time.Time) {
	for _, t := range all {
		if t.Starts() {
			started = t.End
		} else {
			stopped = t.End
		}
	}
	return started, stopped
}

// EndsWithShutdown reports whether the last task is the shutdown of a VM, which a backup can have made.
func (all GuestTasks) EndsWithShutdown() bool { return all.Newest().isVMShutdown() }

// EndsWithShutdownDuring reports whether the last task can be the shutdown that a backup task has made. end is zero while
// the backup runs. The backup makes one shutdown, and no start task follows it. So a later shutdown is that of a user.
func (all GuestTasks) EndsWithShutdownDuring(start, end time.Time) bool {
	if !all.EndsWithShutdown() {
		return false
	}

	last := len(all) - 1
	isBeforeBackup := all[last].Start.Before(start)
	isAfterBackup := !end.IsZero() && all[last].Start.After(end)
	if isBeforeBackup || isAfterBackup {
		return false
	}

	for i, t := range all[:last] {
		isShutdownOfBackup := t.isVMShutdown() && !t.Start.Before(start) && all[i+1].Type != TaskStartVM
		if isShutdownOfBackup {
			return false
		}
	}
	return true
}

// WithBackupRestart returns the tasks with a start one second after the last one. A backup in mode "stop" runs `qm shutdown`,
// which is a task, and starts the VM again without a task.
func (all GuestTasks) WithBackupRestart() GuestTasks {
	at := all[len(all)-1].End.Add(time.Second)
	return append(slices.Clip(all), GuestTask{Type: TaskStartVM, Result: TaskOK, Start: at, End: at})
}

// BackupShutsDown reports whether the log of a backup task shows that it shuts a VM down. Proxmox VE also writes the mode
// "stop" for each guest that does not run.
func BackupShutsDown(log, vmid string) bool {
	const begin = "INFO: Starting Backup of VM "
	_, part, found := strings.Cut(log, begin+vmid+" (qemu)")
	part, _, _ = strings.Cut(part, begin)
	return found && strings.Contains(part, "INFO: backup mode: stop") && !strings.Contains(part, "INFO: status = stopped")
}

// ReadGuestTasks reads the starts and stops of a guest on its node. A start follows the shutdown of a backup.
func ReadGuestTasks(ctx context.Context, api API, g Guest) (GuestTasks, error) {
	rows, err := Read[[]Task](ctx, api, NodePath(g.Node, fmt.Sprintf("tasks?vmid=%d", g.VMID)))
	if err != nil {
		return nil, err
	}

	var ended []GuestTask
	for _, t := range slices.Backward(rows) { // the API lists the newest first
		if !t.Runs() {
			ended = append(ended, t.OfGuest())
		}
	}
	all := StartsAndStops(ended)
	if !all.EndsWithShutdown() {
		return all, nil
	}

	// The task of a backup job with several guests has no VMID.
	query := fmt.Sprintf("tasks?typefilter=%s&source=all&until=%d", TaskBackup, all.Newest().Start.Unix())
	backups, err := Read[[]Task](ctx, api, NodePath(g.Node, query))
	if err != nil {
		return nil, err
	}
	for _, b := range backups {
		var end time.Time
		if !b.Runs() {
			end = UnixTime(b.EndTime)
		}
		if !all.EndsWithShutdownDuring(UnixTime(b.StartTime), end) {
			continue
		}
		log, err := ReadTaskLog(ctx, api, cmp.Or(b.Node, g.Node), b.UPID)
		if err != nil {
			return nil, err
		}
		if BackupShutsDown(log, fmt.Sprint(g.VMID)) {
			return all.WithBackupRestart(), nil
		}
	}
	return all, nil
}

// ReadTaskLog reads the whole log of a task.
func ReadTaskLog(ctx context.Context, api API, node, upid string) (string, error) {
	lines, err := ReadTaskLines(ctx, api, node, upid, 0)
	if err != nil {
		return "", err
	}
	return strings.Join(append(lines, ""), "\n"), nil
}

// ReadTaskLines reads the log of a task, without its first skip lines. With an error, it returns the lines that it has read.
func ReadTaskLines(ctx context.Context, api API, node, upid string, skip int) ([]string, error) {
	const page = 5000
	type line struct {
		Text Text `json:"t"`
	}

	var log []string
	for start := skip; ; start += page {
		query := fmt.Sprintf("tasks/%s/log?start=%d&limit=%d", url.PathEscape(upid), start, page)
		lines, err := Read[[]line](ctx, api, NodePath(node, query))
		if err != nil {
			return log, err
		}
		if start == 0 && len(lines) == 1 && lines[0].Text == "no content" { // an empty log
			return nil, nil
		}

		for _, l := range lines {
			log = append(log, string(l.Text))
		}
		if len(lines) < page {
			return log, nil
		}
	}
}
