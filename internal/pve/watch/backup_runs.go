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
	// DefaultStorage is true if the command names no storage. Then /etc/vzdump.conf can have another one than Storage.
	DefaultStorage bool
	// Selection has the options that select guests. It is empty without a log, or if the task failed before its first guest.
	Selection map[string]string
	Saved     []int
	Failed    []int // also the guest during which the task was killed
}

// BackupRuns are the backup tasks in the lists of a node.
type BackupRuns struct {
	Runs     []BackupRun          // in the order of their ends
	Replaced map[string]time.Time // as in TaskCounts
}

var (
	// A guest can fail before the line about its start (exec_backup_task in PVE::VZDump).
	guestInBackup = regexp.MustCompile(`(?m)^(?:INFO: (Starting|Finished)|ERROR:) Backup of VM (\d{1,9}) (failed - unable to find VM)?`)
	failedStorage = regexp.MustCompile(`could not (?:activate storage|get storage information for) '([\w.-]+)'`)
)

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

// triedAll reports whether a failed task has tried each of its guests.
func (r BackupRun) triedAll() bool { return r.Task.Status == "job errors" }

// triedNone reports whether a task has failed because its storage was not available.
func (r BackupRun) triedNone() bool { return failedStorage.MatchString(r.Task.Status) }
