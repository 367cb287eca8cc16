package watch

import (
	"slices"
	"time"
)

// A backupFailure is a backup that a failed task has left to do.
type backupFailure struct {
	VMID    int       `json:"vmid,omitempty"` // 0 if no guest is known or suspected
	ID      string    `json:"id,omitempty"`   // qemu/100
	Storage string    `json:"storage,omitempty"`
	Certain bool      `json:"certain,omitempty"` // else the guest may not have failed, and is not named
	Start   time.Time `json:"start"`             // of the task
	End     time.Time `json:"end"`
	Noticed time.Time `json:"noticed"` // after End, if the task was killed
	// AheadAt is when End was first seen to be in the future. It is zero while End is in the past.
	AheadAt time.Time `json:"aheadAt,omitzero"`
}

// followClock sets AheadAt. The other times stay, because it can be the present clock that is wrong.
func (f *backupFailure) followClock(now time.Time) {
	switch {
	case f.End.Before(now.Add(time.Minute)):
		f.AheadAt = time.Time{}
	case f.AheadAt.IsZero(), f.AheadAt.After(now):
		f.AheadAt = now
	}
}

func (f backupFailure) isAhead() bool { return !f.AheadAt.IsZero() }

// inPast returns the failure without times in the future, which no later backup would end.
func (f backupFailure) inPast() backupFailure {
	if f.isAhead() {
		f.Start = f.AheadAt
		f.End = f.AheadAt
		f.Noticed = f.AheadAt
	}
	return f
}

// unscheduledFor is the time for which a failure counts if no job will repeat the backup, such as one that was started by hand and
// cancelled. It includes the next run of a daily script.
const unscheduledFor = 26 * time.Hour

// failuresOf returns at least one failure for a failed task. If its guests are not known, it returns all that it can have had.
func failuresOf(r BackupRun, s BackupSetup, zone *time.Location) (all []backupFailure) {
	t := r.Task
	r.Storage = s.storageOf(r, zone)
	add := func(vmids []int, storage string, certain bool) {
		for _, vmid := range vmids {
			all = append(all, backupFailure{
				VMID: vmid, ID: s.Guests[vmid].ID, Storage: storage, Certain: certain,
				Start: t.Start, End: savedAt(t), Noticed: t.End,
			})
		}
	}

	selected := s.onNode(t.Node, s.selectedBy(newBackupJob(r.Selection, s.Pools)))
	if t.ID != "" { // the task has one guest
		selected = s.selectedBy(backupJob{vmids: vmidSet(t.ID)})
	}

	unsaved := slices.Clone(r.Failed)
	if !r.triedAll() || t.ID != "" {
		for _, vmid := range selected {
			if !slices.Contains(r.Saved, vmid) {
				unsaved = append(unsaved, vmid)
			}
		}
	}

	switch {
	case len(unsaved) > 0:
		add(unsaved, r.Storage, true)
	case len(r.Selection) > 0 || t.ID != "": // a hook script has failed, or the job lists a deleted guest
		add(selected, r.Storage, false)
	default:
		jobs, scheduled := s.jobsOf(r, zone)
		for _, j := range jobs {
			add(s.onNode(t.Node, j.Guests), j.Storage, scheduled && len(jobs) == 1 && r.triedNone())
		}
	}

	if all == nil {
		add([]int{0}, r.Storage, false)
	}
	return all
}

// isObsolete reports whether the backup is no longer needed.
func (f backupFailure) isObsolete(s BackupSetup, replaced map[string]time.Time, now time.Time) bool {
	g, exists := s.Guests[f.VMID]
	// The time of a task does not show whether it came after a failure in the future.
	isReplaced := !f.isAhead() && replaced[f.ID].After(f.Start) && replaced[f.ID].Before(now.Add(time.Minute))
	sameGuest := exists && g.ID == f.ID && !isReplaced
	if f.VMID != 0 && !sameGuest {
		return true
	}
	return !s.isScheduled(f.VMID, f.Storage) && f.isOld(now)
}

func (f backupFailure) isOld(now time.Time) bool { return now.Sub(f.Noticed) > unscheduledFor }

// isMadeBy reports whether one of the tasks has made the backup after a time. If a job needs it on its storage, no other one counts.
func (f backupFailure) isMadeBy(runs []BackupRun, after time.Time, s BackupSetup) bool {
	for _, r := range runs {
		// Tasks have times in whole seconds. If both tasks have ended in the same second, their starts decide which is the later one.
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
