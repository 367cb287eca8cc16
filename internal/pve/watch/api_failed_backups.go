package watch

import (
	"context"
	"encoding/json"
	"time"
)

const (
	// apiLookBack is how far back failed backups count when the exporter starts without a saved state. It covers a weekly job.
	apiLookBack = 8 * 24 * time.Hour
	// firstCheckWait is how long the first check of a node's failed backups waits for the logs that can show their repair.
	firstCheckWait = time.Minute
	// savedBackupsWait is how long the saved failures wait for the first check. With a gap of a minute, it is still shorter than the time
	// for which the core keeps BackupFailed.
	savedBackupsWait = 20 * time.Second
)

// newBackupTracker returns the tracker of a node. It sends no request but that for the jobs, because each node's watch reads its logs.
// n.cluster.mu must be locked.
func (n *nodeWatch) newBackupTracker() *BackupTracker {
	runs := func(context.Context) (BackupRuns, error) {
		logs := n.reader.backups
		return BackupRuns{Runs: logs.runsSince(time.Time{}), Replaced: logs.replacedGuests()}, nil
	}

	sources := BackupSources{Runs: runs, Setup: n.readBackupSetup, Zone: n.reader.clock.zone, Elsewhere: n.backupsElsewhere}
	tracker, err := NewBackupTracker(sources, n.cluster.savedBackups[n.name])
	if err != nil {
		n.cluster.log.Warn("cannot read the saved list of failed backups; old ones may be missing", "node", n.name, "err", err)
	}
	delete(n.cluster.savedBackups, n.name)
	return tracker
}

// Memory returns the failed backups of each node as JSON, for Restore. It is nil before the first list of tasks.
func (c *ClusterWatch) Memory() ([]byte, error) {
	nodes := c.nodeWatches()
	if len(nodes) == 0 {
		return nil, nil
	}

	all := map[string]json.RawMessage{}
	for _, n := range nodes {
		saved, err := n.backups.Memory()
		if err != nil {
			return nil, err
		}
		if saved != nil {
			all[n.name] = saved
		}
	}
	return json.Marshal(all)
}

// Restore continues from a saved Memory. It must be called before Read.
func (c *ClusterWatch) Restore(saved []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return json.Unmarshal(saved, &c.savedBackups)
}

// checkBackups updates the failed backups of the node.
func (n *nodeWatch) checkBackups(ctx context.Context) {
	if n.reader.backups.replacedGuests() == nil {
		return
	}

	now := n.reader.clock.nodeTime()
	if n.backups.checkedAt.IsZero() && n.awaitsLogs(now) {
		return
	}
	if n.backups.memory.Since.IsZero() {
		n.backups.memory.Since = now.Add(-apiLookBack)
	}

	if err := n.backups.Update(ctx, now); ctx.Err() == nil {
		n.backupLog.Report(err)
	}
	n.hasCheckedBackups.Store(true)
}

// failedBackups returns the failed backups of the node, or nil while they are unknown. A saved failure can have been repaired while no
// exporter ran, so it counts only after the first check, or if that is late.
func (n *nodeWatch) failedBackups() *FailedBackups {
	if !n.hasCheckedBackups.Load() && n.cluster.now().Sub(n.begun) < savedBackupsWait {
		return nil
	}
	return n.backups.Failed()
}

// awaitsLogs reports whether a backup from before the start of the exporter has failed, and an online node has not yet sent the logs since
// then. They usually show that a later backup has made up for it.
func (n *nodeWatch) awaitsLogs(now time.Time) bool {
	failedAt := n.reader.backups.firstFailure(now.Add(-apiLookBack))
	if failedAt.IsZero() || n.cluster.now().Sub(n.begun) >= firstCheckWait {
		return false
	}

	for _, other := range n.cluster.nodeWatches() {
		logs := other.reader.backups
		isBehind := logs.replacedGuests() == nil || !logs.backlog().newest.Before(failedAt)
		if isBehind && other.isOnline() {
			return true
		}
	}
	return false
}

// backupsElsewhere returns the backups of the other nodes that have ended at a time or later.
func (n *nodeWatch) backupsElsewhere(since time.Time) (runs []BackupRun) {
	for _, other := range n.cluster.nodeWatches() {
		if other != n {
			runs = append(runs, other.reader.backups.runsSince(since)...)
		}
	}
	return runs
}

// firstFailedBackup returns the start of the first failed backup of any node within apiLookBack. It is zero if there is none.
func (c *ClusterWatch) firstFailedBackup() (first time.Time) {
	for _, n := range c.nodeWatches() {
		at := n.reader.backups.firstFailure(n.reader.clock.nodeTime().Add(-apiLookBack))
		if !at.IsZero() && (first.IsZero() || at.Before(first)) {
			first = at
		}
	}
	return first
}
