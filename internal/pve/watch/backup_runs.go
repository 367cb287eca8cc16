package watch

import (
	"regexp"
	"slices"
	"strconv"
	"time"
)

// A BackupRun is a backup task that has ended, with the facts of its log.
type BackupRun struct {
	Task    NodeTask
	Storage string // "" if it is not known
	// DefaultStorage is true if the command line names no storage. Storage is then "local", which is wrong if /etc/vzdump.conf sets another
	// default.
	DefaultStorage bool
	// Selection has those options of the command line that select guests: pool, vmid, all and exclude. It is empty if the log is missing,
	// or if the task failed before its first guest.
	Selection map[string]string
	Saved     []int
	Failed    []int // includes the guest that was being saved when the task was killed
	// IsUnread is true if the log could not be read yet. The run then has only what its task shows.
	IsUnread bool
}

// BackupRuns are the ended backup tasks in the task lists of a node.
type BackupRuns struct {
	Runs     []BackupRun          // sorted by their end times
	Replaced map[string]time.Time // when each guest was last destroyed or created, as in TaskCounts.Replaced
}

var (
	// guestInBackup matches the log lines about one guest. The "ERROR:" line of a guest can come without a "Starting" line before it
	// (exec_backup_task in PVE::VZDump).
	guestInBackup = regexp.MustCompile(`(?m)^(?:INFO: (Starting|Finished)|ERROR:) Backup of VM (\d{1,9}) (failed - unable to find VM)?`)
	failedStorage = regexp.MustCompile(`could not (?:activate storage|get storage information for) '([\w.-]+)'`)
)

// newBackupRun reads the storage, the selection and the result for each guest from the log of a backup task. log may be "".
func newBackupRun(t NodeTask, log string) BackupRun {
	r := BackupRun{Task: t}
	if m := backupCommand.FindStringSubmatch(log); m != nil {
		o := parseVzdumpArguments(m[1])
		r.Storage = o.storage()
		r.DefaultStorage = o["storage"] == "" && o["dumpdir"] == ""
		r.Selection = map[string]string{}
		for _, name := range []string{"pool", "vmid", "all", "exclude"} {
			if value, set := o[name]; set {
				r.Selection[name] = value
			}
		}
	} else if m := failedStorage.FindStringSubmatch(t.Status); m != nil {
		r.Storage = m[1]
	}

	// The last line about a guest decides. A guest with only a "Starting" line has failed, because the task was killed during its backup.
	for _, m := range guestInBackup.FindAllStringSubmatch(log, -1) {
		finished := m[1] == "Finished"
		vmid, _ := strconv.Atoi(m[2]) // cannot fail: the pattern allows at most 9 digits
		guestIsMissing := m[3] != ""

		r.Failed = slices.DeleteFunc(r.Failed, func(other int) bool { return other == vmid })
		switch {
		case finished:
			r.Saved = append(r.Saved, vmid)
		case !guestIsMissing: // a job can list a deleted guest, which needs no backup
			r.Failed = append(r.Failed, vmid)
		}
	}
	return r
}

// unreadBackupRun returns the run of a task whose log could not be read yet.
func unreadBackupRun(t NodeTask) BackupRun {
	r := newBackupRun(t, "")
	r.IsUnread = true
	return r
}

// triedAll reports whether a failed task has tried each of its guests. vzdump ends with the status "job errors" in that case.
func (r BackupRun) triedAll() bool { return r.Task.Status == "job errors" }

// triedNone reports whether a task has failed before its first guest, because its storage was not available.
func (r BackupRun) triedNone() bool { return failedStorage.MatchString(r.Task.Status) }
