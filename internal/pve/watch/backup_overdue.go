package watch

import (
	"time"

	"github.com/quorate/quorate/internal/pve/calendar"
)

// A JobHealth says whether a scheduled job works. Of two, the higher one counts.
type JobHealth int

// The judgements.
const (
	// Works means that nothing is missing.
	Works JobHealth = iota
	// Undecided means that a fact is missing, or that the job is trying again.
	Undecided
	// Excused means that something is missing for a known reason. That begins no fault, and ends none that has lasted some minutes.
	Excused
	// Fails is a fault.
	Fails
)

// runStartMargin is how long after its scheduled time a run counts as missed, if no backup runs on the node.
const runStartMargin = 10 * time.Minute

// BackupEvidence is what an exporter has read about the backups of the guests of one node.
type BackupEvidence struct {
	Now    time.Time      // in the zone of the node
	Tasks  TaskCounts     // of the node
	Failed *FailedBackups // of the node; nil if they are unknown

	// LastBackup returns the zero time if no backup is known.
	LastBackup func(StoredGuest) time.Time
	// Replaced has when each guest was last destroyed or created, on any node that was read.
	Replaced map[string]time.Time

	// HasUnreadLogs is true while older logs are still being read. Each backup that LastBackup returns is then the last one, but it can
	// lack others.
	HasUnreadLogs bool
	// SeesAllNodes is false if another node can have made backups that LastBackup lacks.
	SeesAllNodes bool
}

// JudgeBackups judges each storage to which a job should save a guest of the node. A backup is overdue if a job was due twice since the
// last one, and the first of these runs is backupGracePeriod ago. One run would not do, because Proxmox VE does not record when a job was
// created or changed.
func (e BackupEvidence) JudgeBackups(guests []GuestSchedule) map[StoredGuest]JobHealth {
	all := map[StoredGuest]JobHealth{}
	limits := map[string]backupLimits{} // by schedule
	for _, g := range guests {
		for _, job := range g.Selections {
			limit, isKnown := limits[job.Schedule]
			if !isKnown {
				limit = e.limitsOf(job.Schedule)
				limits[job.Schedule] = limit
			}

			stored := StoredGuest{ID: g.ID, Storage: job.Storage}
			all[stored] = max(all[stored], e.judge(g, job, limit))
		}
	}
	return all
}

// backupLimits are the times before which a backup is overdue for one schedule. Each is zero if the job was not due twice.
type backupLimits struct {
	plain time.Time
	// withoutRunning leaves out the runs that a running backup task can belong to.
	withoutRunning time.Time
	// withoutDowntime also leaves out the runs between the last shutdown of the node and its boot.
	withoutDowntime time.Time
}

func (e BackupEvidence) limitsOf(schedule string) backupLimits {
	event, err := calendar.Parse(schedule)
	if err != nil { // a watch selects guests only with a valid schedule
		return backupLimits{}
	}

	// A task saves one guest after the other, and its backups count when it has ended.
	begun := e.Now.Add(-runStartMargin)
	ended := begun
	if e.Tasks.Running.Backups > 0 {
		ended = e.Now.Add(-backupGracePeriod)
	}

	limit := func(lastRun func(until time.Time) time.Time, until time.Time) time.Time {
		second := lastRun(until)
		if second.IsZero() {
			return second
		}
		return lastRun(earlier(second.Add(-time.Second), e.Now.Add(-backupGracePeriod)))
	}
	lastRun := func(until time.Time) time.Time {
		at, _ := event.Last(until.In(e.Now.Location())) // zero if there is none
		return at
	}
	lastRunWhileOn := func(until time.Time) time.Time {
		at := lastRun(until)
		if at.After(e.Tasks.ShutDown) && at.Before(e.Tasks.Boot) {
			return lastRun(e.Tasks.ShutDown)
		}
		return at
	}
	return backupLimits{plain: limit(lastRun, begun), withoutRunning: limit(lastRun, ended), withoutDowntime: limit(lastRunWhileOn, ended)}
}

func (e BackupEvidence) judge(g GuestSchedule, job JobSelection, limit backupLimits) JobHealth {
	stored := StoredGuest{ID: g.ID, Storage: job.Storage}
	last := e.LastBackup(stored)
	created := later(g.Created, e.Replaced[g.ID])
	switch {
	case !last.Before(limit.plain):
		return Works
	case !created.Before(limit.plain): // this also ends the fault of an earlier guest with the same VMID
		return Works
	case last.IsZero() && e.HasUnreadLogs:
		return Undecided
	case e.Failed.has(stored): // the failed task is the fault
		return Excused
	}

	// From this time on, the job should have saved the guest, and this exporter would have seen the backup.
	since := later(last, created)
	if job.IsNew || last.IsZero() { // Proxmox VE can have removed the log of an earlier backup
		since = later(since, job.SeenSince)
	}
	if !e.SeesAllNodes { // a running guest has been on this node since its start
		since = later(since, earlier(g.Arrived, e.Tasks.Started[g.ID]))
	}

	// If the guest was saved after the last shutdown, that shutdown was not the start of the last downtime.
	before := limit.withoutRunning
	if since.Before(e.Tasks.ShutDown) {
		before = limit.withoutDowntime
	}
	if since.Before(before) {
		return Fails
	}
	return Excused
}

// has reports whether a task is known to have left a guest without its backup. f may be nil.
func (f *FailedBackups) has(g StoredGuest) bool {
	return f != nil && (f.Guests[g] || f.Guests[StoredGuest{ID: g.ID}])
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
