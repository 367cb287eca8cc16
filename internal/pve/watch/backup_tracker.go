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
	// firstLookBack limits the failures that count at the first start. Jobs and guests can have changed since older ones.
	firstLookBack = 24 * time.Hour
	// maxLookBack is the same after a time in which the exporter did not run.
	maxLookBack = 30 * 24 * time.Hour
	// recheckInterval is the interval at which guests, jobs and other nodes are read while a failure is open.
	recheckInterval = time.Minute
	// backupReadTimeout limits the read of one source.
	backupReadTimeout = 15 * time.Second
)

// FailedBackups are the failed backups of a node that have not been made since.
type FailedBackups struct {
	Any    bool
	Guests map[StoredGuest]bool // as far as they are known; the storage can be ""
}

// BackupSources are what a BackupTracker reads.
type BackupSources struct {
	Runs  func(context.Context) (BackupRuns, error)
	Setup func(context.Context) (BackupSetup, error)
	API   pve.API // nil without a token; then backups of other nodes do not count
}

// backupMemory outlasts the exporter and the task lists.
type backupMemory struct {
	Version int                  `json:"version"`
	Since   time.Time            `json:"since"` // tasks that ended earlier do not count
	Seen    map[string]time.Time `json:"seen"`  // ends of the failed tasks, by UPID
	Open    []backupFailure      `json:"open"`
	// Ahead has the ends, in Unix seconds, of the tasks that were in the future together with an open failure. The clock passes them again.
	Ahead map[int64]bool `json:"ahead,omitempty"`
}

// A BackupTracker keeps the failed backups of this node until their guests are saved. Only Failed is safe for concurrent use.
type BackupTracker struct {
	sources BackupSources
	others  otherNodes
	memory  backupMemory
	failed  atomic.Pointer[FailedBackups]

	checkedAt  time.Time
	checkedRun string // UPID of the last task at that time
	othersErr  error  // of that check
}

// NewBackupTracker continues with the result of Memory, which may be nil. Beside an error, it returns an empty tracker.
func NewBackupTracker(sources BackupSources, saved []byte) (*BackupTracker, error) {
	t := &BackupTracker{sources: sources, others: otherNodes{api: sources.API}}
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
	return t, nil
}

// Failed returns the open failures, or nil if they are not known yet.
func (t *BackupTracker) Failed() *FailedBackups { return t.failed.Load() }

// Memory returns what the next tracker needs. It is nil until the failures are known.
func (t *BackupTracker) Memory() ([]byte, error) {
	if t.checkedAt.IsZero() {
		return nil, nil
	}
	return json.Marshal(t.memory)
}

// Update adds new failures, and ends those that are over. An error ends none. now has the time zone of the node.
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

	fresh := t.newFailedRuns(runs, now)
	noNewRuns := fresh == nil && last.UPID == t.checkedRun
	checkedRecently := now.Sub(t.checkedAt).Abs() < recheckInterval
	if noNewRuns && checkedRecently {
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
			t.addFailures(r, setup, now.Location())
		}
		t.closeFailures(func(f backupFailure) bool { return f.isObsolete(setup, own.Replaced, now) })
		t.closeFailures(func(f backupFailure) bool { return f.isResolvedBy(t.runsFor(f, runs), f.End, setup) })
		t.othersErr = t.closeSavedElsewhere(ctx, setup, now)
	}

	t.checkedAt = now
	t.checkedRun = last.UPID
	t.publish(false)
	return t.othersErr
}

// pastRuns returns the runs that have ended. For the others, the clock was wrong or is wrong: it notes them in Ahead.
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

// runsFor returns the runs that can end a failure. For one in the future, these are only those since the clock was set back.
func (t *BackupTracker) runsFor(f backupFailure, runs []BackupRun) []BackupRun {
	if !f.isAhead() {
		return runs
	}
	return slices.DeleteFunc(slices.Clone(runs), func(r BackupRun) bool { return t.memory.Ahead[r.Task.End.Unix()] })
}

// endedBefore returns the runs that ended before a time. Usually these are all, which it does not copy.
func endedBefore(runs []BackupRun, limit time.Time) []BackupRun {
	isLater := func(r BackupRun) bool { return !r.Task.End.Before(limit) }
	if !slices.ContainsFunc(runs, isLater) {
		return runs
	}
	return slices.DeleteFunc(slices.Clone(runs), isLater)
}

// closeSavedElsewhere ends the failures whose guests another node has saved. That can happen before the failed task ends.
func (t *BackupTracker) closeSavedElsewhere(ctx context.Context, s BackupSetup, now time.Time) error {
	if t.others.api == nil { // the next backup of a guest that has moved would never be seen
		t.closeFailures(func(f backupFailure) bool { return s.Guests[f.VMID].Node != s.Members.Node && f.isOld(now) })
		return nil
	}

	runs, err := t.others.read(ctx, t.memory.Open, s)
	runs = t.pastRuns(runs, now)
	t.closeFailures(func(f backupFailure) bool { return f.VMID != 0 && f.isResolvedBy(t.runsFor(f, runs), f.Start, s) })
	return err
}

func (t *BackupTracker) newFailedRuns(runs []BackupRun, now time.Time) (fresh []BackupRun) {
	m := &t.memory
	if m.Since.IsZero() {
		m.Since = now.Add(-firstLookBack)
	}
	since := later(m.Since, now.Add(-maxLookBack))
	if since.After(now) { // the clock was wrong at the first start, or is wrong now
		since = now.Add(-firstLookBack)
	}

	maps.DeleteFunc(m.Seen, func(_ string, end time.Time) bool { return end.Before(since) })
	for _, r := range runs {
		if _, seen := m.Seen[r.Task.UPID]; !seen && !r.Task.OK() && r.Task.End.After(since) {
			fresh = append(fresh, r)
		}
	}
	return fresh
}

// addFailures adds the failures of a task. Each replaces the same failure of an earlier task.
func (t *BackupTracker) addFailures(r BackupRun, s BackupSetup, zone *time.Location) {
	for _, f := range failuresOf(r, s, zone) {
		t.closeFailures(func(open backupFailure) bool {
			sameBackup := open.VMID == f.VMID && open.Storage == f.Storage && open.Certain == f.Certain
			return sameBackup && !open.End.After(f.End)
		})
		t.memory.Open = append(t.memory.Open, f)
	}
	t.memory.Seen[r.Task.UPID] = r.Task.End
	t.others.reset()
}

func (t *BackupTracker) closeFailures(isOver func(backupFailure) bool) {
	t.memory.Open = slices.DeleteFunc(t.memory.Open, func(f backupFailure) bool { return isOver(f.withTimesInPast()) })
}

// publish sets the result of Failed. more is true if there is a failure that is not in the memory yet.
func (t *BackupTracker) publish(hasUnrecordedFailure bool) {
	failed := FailedBackups{Any: hasUnrecordedFailure || len(t.memory.Open) > 0, Guests: map[StoredGuest]bool{}}
	for _, f := range t.memory.Open {
		if f.Certain {
			failed.Guests[StoredGuest{ID: f.ID, Storage: f.Storage}] = true
		}
	}
	t.failed.Store(&failed)
}
