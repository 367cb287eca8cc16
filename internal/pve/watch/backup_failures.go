package watch

import (
	"slices"
	"time"
)

// A backupFailure records that a failed backup task has not saved one guest.
type backupFailure struct {
	VMID    int       `json:"vmid,omitempty"` // 0 if no guest is known or suspected
	ID      string    `json:"id,omitempty"`   // qemu/100
	Storage string    `json:"storage,omitempty"`
	Certain bool      `json:"certain,omitempty"` // false if the guest is only suspected; it is then left out of FailedBackups.Guests
	Start   time.Time `json:"start"`             // of the failed task
	End     time.Time `json:"end"`
	Noticed time.Time `json:"noticed"` // when Proxmox VE noticed the end; later than End if the task was killed
	// AheadAt is when End was first seen to be in the future. It is zero while End is in the past.
	AheadAt time.Time `json:"aheadAt,omitzero"`

	upid string // of the failed task; it is not saved
}

// followClock sets AheadAt if the end of the failed task is in the future, and clears it otherwise. It leaves Start, End and Noticed as
// they are, because they may be right and the present clock wrong.
func (f *backupFailure) followClock(now time.Time) {
	switch {
	case f.End.Before(now.Add(clockTolerance)):
		f.AheadAt = time.Time{}
	case f.AheadAt.IsZero(), f.AheadAt.After(now):
		f.AheadAt = now
	}
}

func (f backupFailure) isAhead() bool { return !f.AheadAt.IsZero() }

// withTimesInPast returns the failure with its times set to AheadAt if they are in the future. Otherwise no new backup would be later than
// the failure, and the failure would not be resolved.
func (f backupFailure) withTimesInPast() backupFailure {
	if f.isAhead() {
		f.Start = f.AheadAt
		f.End = f.AheadAt
		f.Noticed = f.AheadAt
	}
	return f
}

// unscheduledRetention is how long a failure stays open if no job will repeat the backup, for example if it was started by hand and
// cancelled. It is longer than a day, so that it lasts until the next run of a daily script.
const unscheduledRetention = 26 * time.Hour

// failuresOf returns a failure for each guest that the failed task r has not saved. If the log does not show these guests, it returns a
// failure for each guest that the task may have selected. If even those are unknown, it returns one failure with the VMID 0.
func failuresOf(r BackupRun, s BackupSetup, zone *time.Location) (all []backupFailure) {
	const certain, suspected = true, false
	t := r.Task
	r.Storage = s.storageOf(r, zone)
	add := func(vmids []int, storage string, isCertain bool) {
		for _, vmid := range vmids {
			all = append(all, backupFailure{
				VMID:    vmid,
				ID:      s.Guests[vmid].ID,
				Storage: storage,
				Certain: isCertain,
				Start:   t.Start,
				End:     savedAt(t),
				Noticed: t.End,
				upid:    t.UPID,
			})
		}
	}

	selected := s.guestsOf(r)
	unsaved := r.unsavedGuests(selected)
	selectionIsKnown := len(r.Selection) > 0 || t.ID != ""
	switch {
	case len(unsaved) > 0:
		add(unsaved, r.Storage, certain)
	case selectionIsKnown:
		// The task has failed although none of its guests has: a hook script has failed, or the job lists a deleted guest.
		add(selected, r.Storage, suspected)
	default:
		// The log names no guests, so take those of the jobs that can have started the task. They have certainly failed only if
		// exactly one job was due, and its storage was not available.
		jobs, scheduled := s.jobsOf(r, zone)
		isCertain := scheduled && len(jobs) == 1 && r.triedNone()
		for _, j := range jobs {
			add(s.onNode(t.Node, j.Guests), j.Storage, isCertain)
		}
	}

	if all == nil {
		const unknownGuest = 0
		add([]int{unknownGuest}, r.Storage, suspected)
	}
	return all
}

// guestsOf returns the guests that a backup task was meant to save, as far as its ID or its command line shows them.
func (s BackupSetup) guestsOf(r BackupRun) []int {
	if r.Task.ID != "" { // a task for a single guest has the VMID as its ID
		return s.selectedBy(backupJob{vmids: vmidSet(r.Task.ID)})
	}
	return s.onNode(r.Task.Node, s.selectedBy(newBackupJob(r.Selection, s.Pools)))
}

// unsavedGuests returns the guests that the log shows as failed, and those of selected that the task has not saved.
func (r BackupRun) unsavedGuests(selected []int) []int {
	unsaved := slices.Clone(r.Failed)
	if r.triedAll() && r.Task.ID == "" { // the job has run to its end, so its log names each guest that has failed
		return unsaved
	}

	for _, vmid := range selected {
		if !slices.Contains(r.Saved, vmid) {
			unsaved = append(unsaved, vmid)
		}
	}
	return unsaved
}

// isObsolete reports whether the failed backup is not needed any more: its guest was removed or replaced, or the failure is old and no job
// will repeat the backup. replaced has the time at which each guest was last destroyed or created.
func (f backupFailure) isObsolete(s BackupSetup, replaced map[string]time.Time, now time.Time) bool {
	g, exists := s.Guests[f.VMID]
	// If the failure is in the future, the clock was set back. The times then do not show whether the guest was replaced after it.
	isReplaced := !f.isAhead() && replaced[f.ID].After(f.Start) && replaced[f.ID].Before(now.Add(clockTolerance))
	sameGuest := exists && g.ID == f.ID && !isReplaced
	if f.VMID != 0 && !sameGuest {
		return true
	}
	return !s.isScheduled(f.VMID, f.Storage) && f.isOld(now)
}

func (f backupFailure) isOld(now time.Time) bool { return now.Sub(f.Noticed) > unscheduledRetention }

// isResolvedBy reports whether one of the runs has made the backup that failed in f. Only runs that are later than the argument after
// count.
func (f backupFailure) isResolvedBy(runs []BackupRun, after time.Time, s BackupSetup) bool {
	for _, r := range runs {
		// Tasks have times in whole seconds. If the time of the run equals after, the run is the later one if it has started after the
		// failed task.
		isLater := savedAt(r.Task).After(after)
		if savedAt(r.Task).Equal(after) {
			isLater = r.Task.Start.After(f.Start)
		}
		if isLater && f.isCoveredBy(r, s) {
			return true
		}
	}
	return false
}

// isCoveredBy reports whether run r has made the backup that failed in f. It does not compare their times.
func (f backupFailure) isCoveredBy(r BackupRun, s BackupSetup) bool {
	sameStorage := f.Storage == "" || f.Storage == r.Storage
	if f.VMID == 0 { // the failure has no known guest, so any successful task on its storage counts
		return r.Task.OK() && sameStorage
	}
	if !slices.Contains(r.Saved, f.VMID) {
		return false
	}

	// A backup on another storage counts only if no job saves the guest to the storage of the failed backup.
	return sameStorage || !s.isScheduled(f.VMID, f.Storage)
}
