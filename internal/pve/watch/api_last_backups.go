package watch

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// BackupTimes has the time of a guest's last backup on each storage, by the clock of its node. The storage is "" if a log names none.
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

// readBackupLogs reads the logs of the node's backups that are due.
func (n *nodeWatch) readBackupLogs(ctx context.Context) {
	c, logs := n.cluster, n.reader.backups
	replaced := logs.replacedGuests()
	if replaced == nil {
		return
	}

	if !maps.Equal(replaced, n.replaced) {
		n.replaced = replaced
		c.lastBackups.forgetReplaced(replaced)
		c.withoutDisks.forgetReplaced(replaced)
	}
	logs.read(ctx, c.firstFailedBackup(), c.addBackupsOf)

	// A new backup moves the limit up only if a log stays unreadable. Otherwise each backup would cause a gap in all series.
	backlog := logs.backlog()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.backupsReadAfter == nil || backlog.newest.Before(*n.backupsReadAfter) || backlog.isStuck {
		n.backupsReadAfter = &backlog.newest
	}
}

// addBackupsOf records the guests that the log of a task shows as saved.
func (c *ClusterWatch) addBackupsOf(t NodeTask, log string) {
	guests, withoutDisks, storage := finishedGuests(log)
	c.withoutDisks.add(slices.DeleteFunc(withoutDisks, c.isReplacedAfter(savedAt(t))), storage, savedAt(t))

	guests = slices.DeleteFunc(guests, c.isReplacedAfter(savedAt(t)))
	c.backupStarts.add(guests, storage, t.Start) // first, so that a view has the start of each backup
	c.lastBackups.add(guests, storage, savedAt(t))
}

// isReplacedAfter returns a function that reports whether a task of any node has created or destroyed a guest after a time.
func (c *ClusterWatch) isReplacedAfter(at time.Time) func(guest string) bool {
	var all []map[string]time.Time
	for _, n := range c.nodeWatches() {
		all = append(all, n.reader.backups.replacedGuests())
	}

	return func(guest string) bool {
		return slices.ContainsFunc(all, func(replaced map[string]time.Time) bool { return at.Before(replaced[guest]) })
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
	v.withoutDisks = c.withoutDisks.all()
	v.backupStarts = c.backupStarts.all()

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
