package watch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// backupLogTimeout limits the read of one log. A log of a backup can list each saved file.
const backupLogTimeout = 30 * time.Second

// BackupTimes has the time of a guest's last backup on each storage. The storage is "" if a log names none.
type BackupTimes map[string]time.Time

// lastBackups has the backups that the logs of all nodes have shown so far. It is safe for concurrent use.
type lastBackups struct {
	mu      sync.Mutex
	byGuest map[string]BackupTimes // by labels such as qemu/100; it is replaced, and never changed
}

func (b *lastBackups) all() map[string]BackupTimes {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.byGuest
}

// add records a backup of some guests, unless a later one on that storage is known.
func (b *lastBackups) add(guests []string, storage string, at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()

	next := map[string]BackupTimes{}
	maps.Copy(next, b.byGuest)
	for _, id := range guests {
		times := BackupTimes{}
		maps.Copy(times, next[id])
		times[storage] = later(times[storage], at)
		next[id] = times
	}
	b.byGuest = next
}

// forgetReplaced drops the backups that are older than the creation or the removal of a guest with their ID.
func (b *lastBackups) forgetReplaced(replaced map[string]time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()

	next := maps.Clone(b.byGuest)
	for id, replacedAt := range replaced {
		times := maps.Clone(next[id])
		maps.DeleteFunc(times, func(_ string, at time.Time) bool { return at.Before(replacedAt) })
		if len(times) == 0 {
			delete(next, id)
		} else {
			next[id] = times
		}
	}
	b.byGuest = next
}

// A backupLogs is the progress of reading the logs of a node's backups. They are read one in each round, the newest first, because a node
// can have a thousand.
type backupLogs struct {
	runs    *BackupRuns          // the last ones that were looked at
	unread  []NodeTask           // of runs, by their end
	read    map[string]bool      // by UPID
	tries   int                  // the failed reads of the newest unread log
	retryAt time.Time            // after a failed read
	applied map[string]time.Time // the value of runs.Replaced that lastBackups has got
	errs    *source.ChangeLog
}

// maxLogTries limits the reads of a log, so that one that is removed or too large does not hide all older ones.
const maxLogTries = 3

// readBackupLog reads the newest log of a backup that is not read yet.
func (n *nodeWatch) readBackupLog(ctx context.Context) {
	c, logs := n.cluster, &n.backupLogs
	runs := n.tasks.runs.Load()
	if runs == nil {
		return
	}

	logs.follow(runs)
	if !maps.Equal(runs.Replaced, logs.applied) {
		logs.applied = runs.Replaced
		c.lastBackups.forgetReplaced(runs.Replaced)
	}
	if len(logs.unread) > 0 && !c.now().Before(logs.retryAt) {
		n.readNewestBackupLog(ctx)
	}

	unreadUntil := time.Time{}
	if len(logs.unread) > 0 {
		unreadUntil = logs.unread[len(logs.unread)-1].End
	}

	// A new backup does not move the limit up, because all guests of the node would lose their series until its log is read.
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.backupsReadAfter == nil || unreadUntil.Before(*n.backupsReadAfter) {
		n.backupsReadAfter = &unreadUntil
	}
}

func (n *nodeWatch) readNewestBackupLog(ctx context.Context) {
	c, logs := n.cluster, &n.backupLogs
	task := logs.unread[len(logs.unread)-1]

	ctx, cancel := context.WithTimeout(ctx, backupLogTimeout)
	defer cancel()
	log, err := pve.ReadTaskLog(ctx, c.api, n.name, task.UPID)
	logs.errs.Report(err)
	if err != nil && !logs.givesUp(err, c.now()) {
		return
	}

	logs.tries = 0
	logs.read[task.UPID] = true
	logs.unread = logs.unread[:len(logs.unread)-1]

	guests, storage := savedGuests(log)
	guests = slices.DeleteFunc(guests, c.isReplacedAfter(savedAt(task)))
	c.lastBackups.add(guests, storage, savedAt(task))
}

// follow takes the backup tasks of the node.
func (l *backupLogs) follow(runs *BackupRuns) {
	if runs == l.runs {
		return
	}

	read := make(map[string]bool, len(runs.Runs))
	l.unread = nil
	for _, r := range runs.Runs {
		if l.read[r.Task.UPID] {
			read[r.Task.UPID] = true
		} else {
			l.unread = append(l.unread, r.Task)
		}
	}
	l.read = read
	l.runs = runs
}

// givesUp notes a failed read, and reports whether the log counts as lost. A node that cannot be reached says nothing about its logs.
func (l *backupLogs) givesUp(err error, now time.Time) bool {
	if pve.IsKind(err, pve.Server) || pve.IsKind(err, pve.TooLarge) {
		l.tries++
	}
	if l.tries >= maxLogTries {
		return true
	}

	l.retryAt = now.Add(factRetry)
	return false
}

// isReplacedAfter returns a function that reports whether a task of any node has created or destroyed a guest after a time.
func (c *ClusterWatch) isReplacedAfter(at time.Time) func(guest string) bool {
	var all []*BackupRuns
	for _, n := range c.nodeWatches() {
		if runs := n.tasks.runs.Load(); runs != nil {
			all = append(all, runs)
		}
	}

	return func(guest string) bool {
		return slices.ContainsFunc(all, func(runs *BackupRuns) bool { return at.Before(runs.Replaced[guest]) })
	}
}

// LastBackups returns the last backup of a guest on each storage. It leaves out one if the guest's node has an unread log of a later
// backup. The caller must not change the result.
func (v ClusterView) LastBackups(guest, node string) BackupTimes {
	readAfter := v.Nodes[node].backupsReadAfter
	switch {
	case readAfter == nil:
		return nil
	case readAfter.IsZero():
		return v.backups[guest]
	}

	times := maps.Clone(v.backups[guest])
	maps.DeleteFunc(times, func(_ string, at time.Time) bool { return at.Before(*readAfter) })
	return times
}
