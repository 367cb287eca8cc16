package pve

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The types of tasks that start and stop guests. HA uses the same. A rollback and a restore leave the guest off, without another task.
var (
	startTypes = regexp.MustCompile(`^(qm|vz)(start|resume|reboot)$`)
	stopTypes  = regexp.MustCompile(`^(qm|vz)(stop|shutdown|suspend|rollback|restore)$`)
)

// StartsGuest reports whether a task of this type starts its guest.
func StartsGuest(taskType string) bool { return startTypes.MatchString(taskType) }

// StopsGuest reports whether a task of this type stops its guest.
func StopsGuest(taskType string) bool { return stopTypes.MatchString(taskType) }

// IsHarmlessTask reports whether a task of this type neither locks a guest nor keeps its node from going down.
func IsHarmlessTask(taskType string) bool {
	return slices.Contains([]string{"vncproxy", "vncshell", "spiceproxy", "spiceshell", "termproxy", "aptupdate"}, taskType)
}

// LockingTasks counts the running tasks of a node that can lock a guest.
type LockingTasks struct{ Backups, Others int }

// Add counts a task that runs.
func (l *LockingTasks) Add(taskType string) {
	switch {
	case IsHarmlessTask(taskType):
	case taskType == "vzdump":
		l.Backups++
	default:
		l.Others++
	}
}

// CanHold reports whether one of the tasks can be the reason for a lock.
func (l LockingTasks) CanHold(lock string) bool {
	return l.Others > 0 || l.Backups > 0 && lock == "backup"
}

// MigratesGuest reports whether a task of this type migrates a VM or a container.
func MigratesGuest(taskType string) bool { return taskType == "qmigrate" || taskType == "vzmigrate" }

// A GuestTask is a task that has started or stopped a guest. A start can have failed, a stop has not.
type GuestTask struct {
	Type       string
	Start, End time.Time
}

// GuestTasks are the starts and stops of one guest, oldest first.
type GuestTasks []GuestTask

// Add adds a task that has ended, if it is a start or a successful stop.
func (all GuestTasks) Add(t GuestTask, ok bool) GuestTasks {
	if !StartsGuest(t.Type) && !(StopsGuest(t.Type) && ok) || slices.Contains(all, t) {
		return all
	}
	i := len(all)
	for i > 0 && all[i-1].End.After(t.End) {
		i--
	}
	return slices.Insert(all, i, t)
}

// Last returns the ends of the last start and of the last stop. A time is zero if there is no such task.
func (all GuestTasks) Last() (started, stopped time.Time) {
	for _, t := range all {
		if StartsGuest(t.Type) {
			started = t.End
		} else {
			stopped = t.End
		}
	}
	return started, stopped
}

// EndsWithShutdown reports whether the last task is the shutdown of a VM, which a backup can have made.
func (all GuestTasks) EndsWithShutdown() bool {
	return len(all) > 0 && all[len(all)-1].Type == "qmshutdown"
}

// EndsWithShutdownDuring reports whether the last task can be the shutdown that a backup task has made. end is zero while
// the backup runs. The backup makes one shutdown, and no start task follows it. So a later shutdown is that of a user.
func (all GuestTasks) EndsWithShutdownDuring(start, end time.Time) bool {
	if !all.EndsWithShutdown() {
		return false
	}
	last := len(all) - 1
	if all[last].Start.Before(start) || !end.IsZero() && all[last].Start.After(end) {
		return false
	}
	for i, t := range all[:last] {
		if t.Type == "qmshutdown" && !t.Start.Before(start) && all[i+1].Type != "qmstart" {
			return false
		}
	}
	return true
}

// WithBackupRestart returns the tasks with a start one second after the last one. A backup in mode "stop" runs `qm shutdown`,
// which is a task, and starts the VM again without a task.
func (all GuestTasks) WithBackupRestart() GuestTasks {
	at := all[len(all)-1].End.Add(time.Second)
	return append(slices.Clip(all), GuestTask{Type: "qmstart", Start: at, End: at})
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
	var all GuestTasks
	for _, t := range slices.Backward(rows) { // the API lists the newest first
		if !t.Runs() {
			all = all.Add(GuestTask{Type: t.Type, Start: UnixTime(t.StartTime), End: t.End()}, !t.Failed())
		}
	}
	if !all.EndsWithShutdown() {
		return all, nil
	}
	// The task of a backup job with several guests has no VMID.
	query := fmt.Sprintf("tasks?typefilter=vzdump&source=all&until=%d", all[len(all)-1].Start.Unix())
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
