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

// OfGuest converts a task that has ended to a GuestTask.
func (t Task) OfGuest() GuestTask {
	return GuestTask{Type: t.Type, Result: t.Result(), Start: UnixTime(t.StartTime), End: t.End()}
}

// Starts reports whether the task shows that its guest should run. That includes a start that has failed.
func (t GuestTask) Starts() bool { return t.Type.StartsGuest() }

// Stops reports whether the task shows that its guest should not run on this node. A successful migration counts too: if the guest is still
// on the node afterwards, it has moved to another cluster, and only its old copy is left.
func (t GuestTask) Stops() bool {
	if t.Type.StopsGuest() || t.Type.MigratesGuest() {
		return t.Result.Succeeded() || t.MayStopLater()
	}

	return false
}

// MayStopLater reports whether the task is a shutdown that timed out while its guest still ran. The guest can still power off.
func (t GuestTask) MayStopLater() bool {
	return t.Type.Effect() == ShutsDown && t.Result == TaskGaveUpWaiting
}

// IsRefusedAfter reports whether t is a start that was refused because earlier had migrated the guest to another cluster. Such a migration
// leaves a locked copy of the guest on this node. If that copy has "Start at boot", each boot of the node tries to start it, and fails on
// the lock.
func (t GuestTask) IsRefusedAfter(earlier GuestTask) bool {
	return t.Starts() && t.Result == TaskFoundMigrationLock && earlier.Type.MigratesGuest() && earlier.Result.Succeeded()
}

// isVMShutdown reports whether the task is the shutdown of a VM. A user makes such a task, and so does a backup in mode "stop".
func (t GuestTask) isVMShutdown() bool {
	return t.Type.Effect() == ShutsDown && t.Type.GuestKind() == KindVM
}

// GuestTasks are the starts and stops of one guest, oldest first.
type GuestTasks []GuestTask

// StartsAndStops returns those tasks of one guest that show whether it should run. The argument can be in any order, and can have a task
// several times.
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

// hasAtEnd reports whether the list already has t. The list must be sorted by end time, and no task in it may end later than t. So only the
// end of the list has to be searched.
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

// Last returns when the last start task and the last stop task have ended. A time is zero if there is no such task.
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

// EndsWithShutdown reports whether the last task is the shutdown of a VM. A backup in mode "stop" may have made that task, not a user.
func (all GuestTasks) EndsWithShutdown() bool { return all.Newest().isVMShutdown() }

// EndsWithShutdownDuring reports whether the last task can be the shutdown made by a backup that ran from start to end. end is zero while
// the backup runs.
//
// A backup shuts a VM down only once, and starts it again without a task. So an earlier shutdown during the backup was the backup's own if
// no start task follows it. In that case a user made the last shutdown, and the result is false.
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

// WithBackupRestart returns the tasks with an added start, one second after the last task. The added start stands for the restart by a
// backup in mode "stop". Such a backup shuts the VM down with a task, but starts it again without one.
func (all GuestTasks) WithBackupRestart() GuestTasks {
	at := all[len(all)-1].End.Add(time.Second)
	return append(slices.Clip(all), GuestTask{Type: TaskStartVM, Result: TaskOK, Start: at, End: at})
}

// BackupShutsDown reports whether the log of a backup task shows that the backup shuts a VM down. The line "backup mode: stop" is not
// enough, because Proxmox VE also logs it for a guest that was already off.
func BackupShutsDown(log, vmid string) bool {
	const begin = "INFO: Starting Backup of VM "
	// Take the part of the log from the start of this VM's backup to the start of the next guest's.
	_, part, found := strings.Cut(log, begin+vmid+" (qemu)")
	part, _, _ = strings.Cut(part, begin)
	return found && strings.Contains(part, "INFO: backup mode: stop") && !strings.Contains(part, "INFO: status = stopped")
}

// ReadGuestTasks reads the starts and stops of a guest on its node. If the last one is a shutdown that a backup has made, it adds a start,
// because the backup restarts the VM without a task.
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

	// Find out whether a backup made that shutdown. The query cannot filter by VMID, because the task of a job with several guests has
	// none.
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
		if start == 0 && len(lines) == 1 && lines[0].Text == "no content" { // the API returns this line for an empty log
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
