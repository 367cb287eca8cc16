package watch

import (
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
)

// A BackupSetup has the nodes, guests, backup jobs and pools that /etc/pve defines.
type BackupSetup struct {
	Members pve.Members
	Guests  map[int]pve.PlacedGuest
	Jobs    []ScheduledBackup
	Pools   string // the lines of user.cfg that define pools
}

// A ScheduledBackup is a job that will run again.
type ScheduledBackup struct {
	Schedule, Storage string
	Guests            []int // the VMIDs that the job selects, on all nodes
}

// ReadBackupSetup reads the nodes, the guests and the backup jobs.
func ReadBackupSetup(etcPVE fs.FS, now time.Time) (s BackupSetup, err error) {
	if s.Members, err = pve.ReadMembersFile(etcPVE); err != nil {
		return s, err
	}
	if s.Guests, err = pve.ReadPlacedGuests(etcPVE); err != nil {
		return s, err
	}

	jobs, err := readBackupJobs(etcPVE)
	if err != nil {
		return s, err
	}
	s.addJobs(jobs, now)

	users, _, err := readWithTime(etcPVE, "user.cfg")
	for line := range strings.Lines(users) {
		if strings.HasPrefix(line, "pool:") {
			s.Pools += line
		}
	}
	return s, err
}

// addJobs adds those of the jobs that will run again. s.Guests must be set.
func (s *BackupSetup) addJobs(jobs []backupJob, now time.Time) {
	planned, _ := planJobs(jobs, now) // the error is about invalid schedules, which ScheduleWatch reports
	for _, j := range planned {
		s.Jobs = append(s.Jobs, ScheduledBackup{Schedule: j.schedule, Storage: j.storage, Guests: s.selectedBy(j.backupJob)})
	}
}

// selectedBy returns the existing guests that a job selects, on all nodes.
func (s BackupSetup) selectedBy(j backupJob) (vmids []int) {
	for vmid, g := range s.Guests {
		if j.selects(strconv.Itoa(vmid), g.Node) {
			vmids = append(vmids, vmid)
		}
	}
	return vmids
}

// onNode returns those of the guests that are on a node.
func (s BackupSetup) onNode(node string, vmids []int) (own []int) {
	for _, vmid := range vmids {
		if s.Guests[vmid].Node == node {
			own = append(own, vmid)
		}
	}
	return own
}

// uses reports whether the job saves to storage. An unknown storage, "", matches each job.
func (j ScheduledBackup) uses(storage string) bool { return storage == "" || storage == j.Storage }

// isScheduled reports whether a job will save the guest to the storage.
func (s BackupSetup) isScheduled(vmid int, storage string) bool {
	return slices.ContainsFunc(s.Jobs, func(j ScheduledBackup) bool { return j.uses(storage) && slices.Contains(j.Guests, vmid) })
}

// maxJobStartDelay is the longest time from the scheduled time of a job to the start of its task. pvescheduler checks once a minute.
const maxJobStartDelay = 2 * time.Minute

// jobsOf returns the jobs that may have started the task of r: those that use its storage and have guests on its node. If some of them were
// due when the task started, it returns only these, and scheduled is true. zone is that of the node; while it is nil, no job is due.
func (s BackupSetup) jobsOf(r BackupRun, zone *time.Location) (jobs []ScheduledBackup, scheduled bool) {
	var due []ScheduledBackup
	for _, j := range s.Jobs {
		event, err := calendar.Parse(j.Schedule)
		if err != nil || !j.uses(r.Storage) || s.onNode(r.Task.Node, j.Guests) == nil {
			continue
		}
		jobs = append(jobs, j)
		if zone == nil {
			continue
		}

		// A job was due if the task started shortly after one of the job's scheduled times.
		if at, found := event.Last(r.Task.Start.In(zone)); found && r.Task.Start.Sub(at) < maxJobStartDelay {
			due = append(due, j)
		}
	}
	if due != nil {
		return due, true
	}
	return jobs, false
}

// storageOf returns the storage to which the task of r wrote, or "" if that is unknown.
//
// The log of a task that did not get the lock of vzdump names no storage. If such a task is for a single guest, the schedules can still
// show the storage. The task belongs to a job that was due at its start, and that selects only this guest on the node. If exactly one job
// fits, its storage is the result.
func (s BackupSetup) storageOf(r BackupRun, zone *time.Location) string {
	// The command line names no storage, so the task wrote to the default of vzdump.conf, which is not known here.
	if r.DefaultStorage {
		return ""
	}

	jobs, scheduled := s.jobsOf(r, zone)
	jobs = slices.DeleteFunc(jobs, func(j ScheduledBackup) bool {
		own := s.onNode(r.Task.Node, j.Guests)
		hasOnlyThisGuest := len(own) == 1 && strconv.Itoa(own[0]) == r.Task.ID
		return !hasOnlyThisGuest
	})
	if scheduled && len(jobs) == 1 {
		return jobs[0].Storage
	}
	return r.Storage
}
