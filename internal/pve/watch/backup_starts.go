package watch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// BackupStarts shows when the tasks of all nodes began to save each guest. A backup has a time from that start on, by the same clock.
type BackupStarts interface {
	// LastStarts returns the start of the last task that saved a guest of a node, by storage. The caller must not change the result.
	LastStarts(guest, node string) BackupTimes
	// ReplacedGuests returns when each guest was last destroyed or created, on any node.
	ReplacedGuests() map[string]time.Time
}

// LastStarts implements BackupStarts. It has the storages of LastBackups.
func (v ClusterView) LastStarts(guest, node string) BackupTimes {
	starts := BackupTimes{}
	for storage := range v.LastBackups(guest, node) {
		starts[storage] = v.backupStarts[guest][storage]
	}
	return starts
}

// ReplacedGuests implements BackupStarts.
func (v ClusterView) ReplacedGuests() map[string]time.Time {
	all := map[string]time.Time{}
	for _, n := range v.Nodes {
		for id, at := range n.Tasks.Replaced {
			all[id] = later(all[id], at)
		}
	}
	return all
}

// maxLogsOfNode limits the logs of backups that one read fetches from a node, the newest first. Older ones are never read.
const maxLogsOfNode = 50

// NodeBackupStarts gives an exporter on a node the BackupStarts of the whole cluster, through the API. It reads each log once. Only one
// call of Read may run at a time; its other methods are safe for concurrent use.
type NodeBackupStarts struct {
	api    pve.API
	since  map[string]time.Time       // by node: all tasks that began earlier were read
	isRead map[string]map[string]bool // by node and UPID: the tasks from since on that were read
	found  lastBackups

	mu       sync.Mutex
	starts   map[string]BackupTimes // the result of the last read that has asked all online nodes
	replaced map[string]time.Time
}

// NewNodeBackupStarts returns a NodeBackupStarts that has not read anything.
func NewNodeBackupStarts(api pve.API) *NodeBackupStarts {
	return &NodeBackupStarts{api: api, since: map[string]time.Time{}, isRead: map[string]map[string]bool{}}
}

// LastStarts implements BackupStarts.
func (b *NodeBackupStarts) LastStarts(guest, _ string) BackupTimes {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.starts[guest]
}

// ReplacedGuests implements BackupStarts.
func (b *NodeBackupStarts) ReplacedGuests() map[string]time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.replaced
}

// Read reads the new tasks of each online node. A node that fails does not keep the others from being read.
func (b *NodeBackupStarts) Read(ctx context.Context) error {
	members, err := pve.ReadMembers(ctx, b.api)
	if err != nil {
		return err
	}

	replaced := map[string]time.Time{}
	maps.Copy(replaced, b.ReplacedGuests())
	var errs []error
	for _, n := range members.Nodes {
		if !n.Online.V {
			continue
		}
		if err := b.readNode(ctx, n.Name, replaced); err != nil {
			errs = append(errs, fmt.Errorf("read the backup tasks of node %s: %w", n.Name, err))
		}
	}
	b.found.forgetReplaced(replaced)

	b.mu.Lock()
	defer b.mu.Unlock()
	b.starts = b.found.all()
	b.replaced = replaced
	return errors.Join(errs...)
}

func (b *NodeBackupStarts) readNode(ctx context.Context, node string, replaced map[string]time.Time) error {
	query := fmt.Sprintf("tasks?source=all&limit=5000&since=%d", max(b.since[node].Unix(), 0))
	tasks, err := readNodeTasks(ctx, b.api, pve.NodePath(node, query))
	if err != nil {
		return err
	}
	if b.isRead[node] == nil {
		b.isRead[node] = map[string]bool{}
	}

	next := b.since[node]
	for _, t := range tasks {
		next = later(next, t.Start)
	}
	next = earlier(next, time.Now().Add(-time.Hour)) // a task from a clock that was wrong must not hide the later ones

	listed := map[string]bool{}
	logs := 0
	for _, t := range tasks { // the API lists the newest first
		effect := t.Type.Effect()
		switch {
		case effect != pve.BacksUp && effect != pve.Destroys && effect != pve.Creates:
			continue
		case t.End.IsZero():
			next = earlier(next, t.Start)
			continue
		case t.replacesGuest():
			id := guestOfTask(t).Label()
			replaced[id] = later(replaced[id], t.End)
		case effect == pve.BacksUp && !b.isRead[node][t.UPID] && logs < maxLogsOfNode:
			logs++
			log, err := partialLog{}.continued(ctx, b.api, node, t.UPID)
			if err != nil {
				return err
			}
			guests, storage := savedGuests(log.kept)
			b.found.add(guests, storage, t.Start)
			b.isRead[node][t.UPID] = true
		}
		listed[t.UPID] = true
	}

	b.since[node] = next
	b.isRead[node] = listed
	return nil
}
