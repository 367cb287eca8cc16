package watch

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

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
	applied map[string]time.Time // the value of runs.Replaced that lastBackups has got

	part     partialLog
	err      error // of the last read
	failures int   // in a row
	retryAt  time.Time
}

// A partialLog is what has been read of a log. One that lists each saved file can need several rounds.
type partialLog struct {
	upid  string
	lines int
	kept  string // the lines about the command and the guests
}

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

	// A new backup moves the limit up only if its log stays unreadable. Otherwise each backup would cause a gap in all series.
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.backupsReadAfter == nil || unreadUntil.Before(*n.backupsReadAfter) || logs.failures > 1 {
		n.backupsReadAfter = &unreadUntil
	}
}

// readNewestBackupLog continues the newest unread log. Proxmox VE answers for one that it has removed with a line of text, not an error.
func (n *nodeWatch) readNewestBackupLog(ctx context.Context) {
	c, logs := n.cluster, &n.backupLogs
	task := logs.unread[len(logs.unread)-1]
	if logs.part.upid != task.UPID {
		logs.part = partialLog{upid: task.UPID}
	}

	ctx, cancel := context.WithTimeout(ctx, nodeRequestTimeout)
	defer cancel()
	lines, err := pve.ReadTaskLines(ctx, c.api, n.name, task.UPID, logs.part.lines)
	logs.part.add(lines)
	if err != nil && len(lines) == 0 {
		logs.err = err
		logs.failures++
		logs.retryAt = c.now().Add(logRetry)
		return
	}

	logs.err = nil
	logs.failures = 0
	if err != nil { // the next round reads the rest
		return
	}

	guests, storage := savedGuests(logs.part.kept)
	guests = slices.DeleteFunc(guests, c.isReplacedAfter(savedAt(task)))
	c.lastBackups.add(guests, storage, savedAt(task))

	logs.read[task.UPID] = true
	logs.unread = logs.unread[:len(logs.unread)-1]
	logs.part = partialLog{}
}

func (p *partialLog) add(lines []string) {
	var kept strings.Builder
	for _, line := range lines {
		if isBackupLine([]byte(line)) {
			kept.WriteString(line + "\n")
		}
	}

	p.lines += len(lines)
	p.kept += kept.String()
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
	if l.unread == nil { // an unreadable log has left the list
		l.err = nil
		l.failures = 0
	}
	l.read = read
	l.runs = runs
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

// LastBackups returns the last backup of a guest on each storage. It leaves out one if the guest's node, or any that is online, has an
// unread log of a later backup. The caller must not change the result.
func (v ClusterView) LastBackups(guest, node string) BackupTimes {
	own := v.Nodes[node].backupsReadAfter
	if own == nil || v.backupsReadAfter == nil {
		return nil
	}

	readAfter := later(*own, *v.backupsReadAfter)
	if readAfter.IsZero() {
		return v.backups[guest]
	}

	times := maps.Clone(v.backups[guest])
	maps.DeleteFunc(times, func(_ string, at time.Time) bool { return at.Before(readAfter) })
	return times
}

// addLastBackups completes a view that has its nodes. In this order, it has each log that they count as read.
func (c *ClusterWatch) addLastBackups(v *ClusterView) {
	v.backups = c.lastBackups.all()

	var readAfter time.Time
	for _, n := range v.Nodes {
		switch {
		case !n.isOnline:
		case n.backupsReadAfter == nil:
			return
		default:
			readAfter = later(readAfter, *n.backupsReadAfter)
		}
	}
	v.backupsReadAfter = &readAfter
}
