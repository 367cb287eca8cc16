package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	backupMemoryVersion = 1
	// firstLookBack is how far the tracker looks back for failed tasks at its first start, when it has no saved state. Older tasks are
	// ignored, because jobs and guests may have changed since then.
	firstLookBack = 24 * time.Hour
	// maxLookBack is how far the tracker looks back for failed tasks at most, when it continues from its saved state after a restart.
	maxLookBack = 30 * 24 * time.Hour
	// recheckInterval is how often the guests, the jobs and the tasks of other nodes are read again while a failure is open.
	recheckInterval = time.Minute
	// backupReadTimeout limits the read of this node's tasks and setup, and separately the read of each other node.
	backupReadTimeout = 15 * time.Second
)

// FailedBackups are the backups of a node that have failed, and that no later backup has made up for.
type FailedBackups struct {
	// Any is true if there is such a backup, even if its guest is not known.
	Any bool
	// Guests has the guests that are known to have failed. The storage is "" if it is not known.
	Guests map[StoredGuest]bool
}

// BackupSources are what a BackupTracker reads.
type BackupSources struct {
	Runs  func(context.Context) (BackupRuns, error)
	Setup func(context.Context) (BackupSetup, error)
	API   pve.API // nil without an API token; backups that other nodes make are then not seen
	// Elsewhere returns the backups of the other nodes that have ended since a time. If it is set, API is not used.
	Elsewhere func(since time.Time) []BackupRun
	// Zone returns the time zone of the node, or nil while that is unknown. Without it, the time given to Update has that zone.
	Zone func() *time.Location
}

// backupMemory is the state of a BackupTracker that is saved to disk. It keeps failures across restarts of the exporter, and after Proxmox
// VE has rotated their tasks out of its lists.
type backupMemory struct {
	Version int                  `json:"version"`
	Since   time.Time            `json:"since"` // tasks that ended earlier do not count
	Seen    map[string]time.Time `json:"seen"`  // the end times of the failed tasks that were evaluated, by UPID
	Open    []backupFailure      `json:"open"`
	// Ahead has the end times, in Unix seconds, of backup tasks that seem to have ended in the future because the clock was set back. It is
	// kept only while an open failure is in the future too. When the clock reaches these times again, the old tasks would otherwise look
	// like new backups, and would resolve that failure.
	Ahead map[int64]bool `json:"ahead,omitempty"`
}

// A BackupTracker keeps each failed backup of this node until a later backup saves the guest. Only its methods Failed and Memory are safe for
// concurrent use.
type BackupTracker struct {
	sources BackupSources
	others  otherNodes
	memory  backupMemory
	failed  atomic.Pointer[FailedBackups]
	saved   atomic.Pointer[backupMemory] // a copy of memory after the last Update; nil before that of a new tracker
	// lacked has what was missing when a failed task was evaluated, by UPID. The task is evaluated again when that has arrived.
	lacked map[string]missingFacts

	// These fields describe the last call of Update that has checked the open failures.
	checkedAt  time.Time
	checkedRun string // the UPID of the newest backup task whose log was read at checkedAt
	othersErr  error  // the error from reading other nodes at checkedAt
}

// missingFacts says what is missing to find the guests of a failed task.
type missingFacts struct{ log, zone bool }

func missingFactsOf(r BackupRun, zone *time.Location) missingFacts {
	return missingFacts{log: r.IsUnread, zone: zone == nil && len(r.Selection) == 0}
}

// NewBackupTracker returns a tracker that continues from saved, which is the result of Memory or nil. If saved cannot be parsed, it returns
// the error together with an empty tracker that can be used.
func NewBackupTracker(sources BackupSources, saved []byte) (*BackupTracker, error) {
	t := &BackupTracker{sources: sources, others: otherNodes{api: sources.API}, lacked: map[string]missingFacts{}}
	t.others.reset()
	t.memory = backupMemory{Version: backupMemoryVersion, Seen: map[string]time.Time{}}
	if len(saved) == 0 {
		return t, nil
	}

	var m backupMemory
	if err := json.Unmarshal(saved, &m); err != nil {
		return t, err
	}
	if m.Version != backupMemoryVersion || m.Seen == nil {
		return t, fmt.Errorf("the format is unknown (version %d)", m.Version)
	}
	t.memory = m
	t.publish(false)
	t.copyMemory()
	return t, nil
}

// Failed returns the open failures, or nil if they are not known yet.
func (t *BackupTracker) Failed() *FailedBackups { return t.failed.Load() }

// Memory returns the state to save, for NewBackupTracker after a restart. It is nil while the failures are not known.
func (t *BackupTracker) Memory() ([]byte, error) {
	m := t.saved.Load()
	if m == nil {
		return nil, nil
	}
	return json.Marshal(m)
}

func (t *BackupTracker) copyMemory() {
	m := t.memory
	m.Seen = maps.Clone(m.Seen)
	m.Open = slices.Clone(m.Open)
	m.Ahead = maps.Clone(m.Ahead)
	t.saved.Store(&m)
}

// Update records new failures, and closes those that are resolved or obsolete. A source that cannot be read never closes a failure. now
// must be from the clock of the node.
func (t *BackupTracker) Update(ctx context.Context, now time.Time) error {
	limited, cancel := context.WithTimeout(ctx, backupReadTimeout)
	defer cancel()
	own, err := t.sources.Runs(limited)
	if err != nil {
		return err
	}

	for i := range t.memory.Open {
		t.memory.Open[i].followClock(now)
	}
	runs := t.pastRuns(own.Runs, now)
	var last NodeTask
	if len(runs) > 0 {
		last = runs[len(runs)-1].Task
	}

	zone := now.Location()
	if t.sources.Zone != nil {
		zone = t.sources.Zone()
	}

	fresh := t.newFailedRuns(runs, zone, now)
	noNewRuns := fresh == nil && lastReadRun(runs) == t.checkedRun
	checkedRecently := now.Sub(t.checkedAt).Abs() < recheckInterval
	if noNewRuns && checkedRecently {
		t.copyMemory() // it can have followed the clock
		return t.othersErr
	}

	t.othersErr = nil
	if len(fresh) > 0 || len(t.memory.Open) > 0 {
		setup, err := t.sources.Setup(limited)
		if err != nil {
			// Without the setup, the guests of a new failure are unknown. If the newest task has failed, report at least that.
			if fresh != nil && !last.OK() {
				const hasUnrecordedFailure = true
				t.publish(hasUnrecordedFailure)
			}
			return err
		}

		for _, r := range fresh {
			t.addFailures(r, setup, zone)
		}
		t.closeFailures(func(f backupFailure) bool { return f.isObsolete(setup, own.Replaced, now) })
		t.closeFailures(func(f backupFailure) bool { return f.isResolvedBy(t.runsFor(f, runs), f.End, setup) })
		t.othersErr = t.closeSavedElsewhere(ctx, setup, now)
	}

	t.checkedAt = now
	t.checkedRun = lastReadRun(runs)
	t.publish(false)
	t.copyMemory()
	return t.othersErr
}

// lastReadRun returns the UPID of the newest run whose log was read, or "".
func lastReadRun(runs []BackupRun) string {
	for _, r := range slices.Backward(runs) {
		if !r.IsUnread {
			return r.Task.UPID
		}
	}
	return ""
}

// pastRuns returns the runs whose end is not in the future. A run ends in the future if the clock was wrong then, or is wrong now. While an
// open failure is in the future too, pastRuns records the ends of such runs in memory.Ahead.
func (t *BackupTracker) pastRuns(runs []BackupRun, now time.Time) []BackupRun {
	m := &t.memory
	limit := now.Add(clockTolerance)
	if !slices.ContainsFunc(m.Open, backupFailure.isAhead) {
		m.Ahead = nil
		return endedBefore(runs, limit)
	}

	if m.Ahead == nil {
		m.Ahead = map[int64]bool{}
	}
	for _, r := range runs {
		if !r.Task.End.Before(limit) {
			m.Ahead[r.Task.End.Unix()] = true
		}
	}
	return endedBefore(runs, limit)
}

// runsFor returns the runs that may resolve failure f. If the time of f is in the future, the clock was set back. The runs in memory.Ahead
// are then from before that change, so they are left out.
func (t *BackupTracker) runsFor(f backupFailure, runs []BackupRun) []BackupRun {
	if !f.isAhead() {
		return runs
	}
	return slices.DeleteFunc(slices.Clone(runs), func(r BackupRun) bool { return t.memory.Ahead[r.Task.End.Unix()] })
}

// endedBefore returns the runs that ended before limit. In the usual case that all did, it returns the slice runs itself, to avoid a copy.
func endedBefore(runs []BackupRun, limit time.Time) []BackupRun {
	isLater := func(r BackupRun) bool { return !r.Task.End.Before(limit) }
	if !slices.ContainsFunc(runs, isLater) {
		return runs
	}
	return slices.DeleteFunc(slices.Clone(runs), isLater)
}

// closeSavedElsewhere closes the failures whose guests another node has saved. Such a backup counts if it is later than the start of the
// failed task, because a guest can migrate and be saved while that task still runs.
func (t *BackupTracker) closeSavedElsewhere(ctx context.Context, s BackupSetup, now time.Time) error {
	if t.others.api == nil && t.sources.Elsewhere == nil {
		// Without the API, the next backup of a guest that has moved to another node is never seen. So its failure expires instead.
		t.closeFailures(func(f backupFailure) bool { return s.Guests[f.VMID].Node != s.Members.Node && f.isOld(now) })
		return nil
	}

	runs, err := t.runsElsewhere(ctx, s)
	runs = t.pastRuns(runs, now)
	t.closeFailures(func(f backupFailure) bool { return f.VMID != 0 && f.isResolvedBy(t.runsFor(f, runs), f.Start, s) })
	return err
}

// runsElsewhere returns the backups of other nodes that may have saved the guests of the open failures.
func (t *BackupTracker) runsElsewhere(ctx context.Context, s BackupSetup) ([]BackupRun, error) {
	if t.sources.Elsewhere == nil || len(t.memory.Open) == 0 {
		return t.others.read(ctx, t.memory.Open, s)
	}
	return t.sources.Elsewhere(firstStart(t.memory.Open)), nil
}

// newFailedRuns returns the failed runs that are recent enough to count, and were not evaluated yet with what is known now. It also
// forgets the tasks that are too old.
func (t *BackupTracker) newFailedRuns(runs []BackupRun, zone *time.Location, now time.Time) (fresh []BackupRun) {
	m := &t.memory
	if m.Since.IsZero() {
		m.Since = now.Add(-firstLookBack)
	}
	since := later(m.Since, now.Add(-maxLookBack))
	if since.After(now) { // the clock was wrong at the first start, or is wrong now
		since = now.Add(-firstLookBack)
	}

	maps.DeleteFunc(m.Seen, func(_ string, end time.Time) bool { return end.Before(since) })
	maps.DeleteFunc(t.lacked, func(upid string, _ missingFacts) bool { return m.Seen[upid].IsZero() })
	for _, r := range runs {
		_, isSeen := m.Seen[r.Task.UPID]
		if lacked, hasLacked := t.lacked[r.Task.UPID]; hasLacked {
			isSeen = lacked == missingFactsOf(r, zone)
		}
		if !isSeen && !r.Task.OK() && r.Task.End.After(since) {
			fresh = append(fresh, r)
		}
	}
	return fresh
}

// addFailures records the failures of a failed run, in place of those that an earlier evaluation of it has found. If no fact is missing,
// each also replaces an earlier failure of the same guest on the same storage.
func (t *BackupTracker) addFailures(r BackupRun, s BackupSetup, zone *time.Location) {
	missing := missingFactsOf(r, zone)
	isFinal := missing == missingFacts{}
	if _, hasLacked := t.lacked[r.Task.UPID]; hasLacked {
		t.closeFailures(func(open backupFailure) bool { return open.upid == r.Task.UPID })
	}
	t.lacked[r.Task.UPID] = missing
	if isFinal {
		delete(t.lacked, r.Task.UPID)
	}

	for _, f := range failuresOf(r, s, zone) {
		t.closeFailures(func(open backupFailure) bool {
			sameBackup := open.VMID == f.VMID && open.Storage == f.Storage && open.Certain == f.Certain
			return isFinal && sameBackup && !open.End.After(f.End)
		})
		t.memory.Open = append(t.memory.Open, f)
	}
	t.memory.Seen[r.Task.UPID] = r.Task.End
	t.others.reset()
}

// closeFailures removes the open failures for which isOver is true. If the times of a failure are in the future, isOver gets them corrected
// by withTimesInPast.
func (t *BackupTracker) closeFailures(isOver func(backupFailure) bool) {
	t.memory.Open = slices.DeleteFunc(t.memory.Open, func(f backupFailure) bool { return isOver(f.withTimesInPast()) })
}

// publish sets the result of Failed. hasUnrecordedFailure is true if a task has failed that is not in memory.Open yet.
func (t *BackupTracker) publish(hasUnrecordedFailure bool) {
	failed := FailedBackups{Any: hasUnrecordedFailure || len(t.memory.Open) > 0, Guests: map[StoredGuest]bool{}}
	for _, f := range t.memory.Open {
		if f.Certain {
			failed.Guests[StoredGuest{ID: f.ID, Storage: f.Storage}] = true
		}
	}
	t.failed.Store(&failed)
}
