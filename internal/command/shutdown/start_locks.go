package shutdown

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// removeBackupLocks unlocks the guests whose backup has ended and has left its lock, as one does that is cancelled while /etc/pve
// cannot be written. The task startall does the same (PVE::API2::Nodes), but a node without a guest to start gets no such task.
func (v *startRun) removeBackupLocks(ctx context.Context, now clusterNow) {
	failed := v.stillLocked
	v.stillLocked = nil
	for _, node := range v.readyNodes() {
		if _, backsUp := now.nodes[node].task(0, "vzdump"); backsUp {
			continue
		}
		for _, g := range now.nodes[node].guests {
			if g.Lock != "backup" {
				continue
			}
			unlock := operation.UnlockGuest(g)
			problem := fmt.Sprintf("%s still has the lock of a backup that has ended: run `%s` on %s", g, unlock, node)
			if !slices.Contains(failed, problem) {
				v.log.Change(node, fmt.Sprintf("unlock %s, whose backup has ended", g))
			}
			if err := v.run(ctx, node, unlessBackupRuns(unlock)); err != nil {
				v.stillLocked = append(v.stillLocked, problem)
			}
		}
	}
}

// unlessBackupRuns makes a command fail if a backup has begun since the tasks were read. vzdump holds this file while it runs.
func unlessBackupRuns(c nodes.Command) nodes.Command {
	return nodes.Change(append([]string{"flock", "--nonblock", "/var/run/vzdump.lock"}, c.Argv...)...)
}

// removeMigrationLocks unlocks the guests that have to start, and that still have the lock of a migration that has failed.
func (v *startRun) removeMigrationLocks(ctx context.Context, now clusterNow) {
	for _, saved := range v.state.Guests {
		node := now.nodes[saved.Node]
		g := node.guest(saved.VMID)
		_, migrates := node.task(saved.VMID, "qmigrate", "vzmigrate")
		if g.Lock != "migrate" || migrates || v.guests[saved.VMID].state != guestReady {
			continue
		}
		tasks, err := pve.Read[[]pve.Task](ctx, v.api(g.Node), pve.NodePath(g.Node, fmt.Sprintf("tasks?vmid=%d", g.VMID)))
		if err == nil && ranAfterMigration(tasks, v.state.Began) {
			v.log.Change(g.Node, fmt.Sprintf("unlock %s, whose migration has ended", g))
			err = v.run(ctx, g.Node, operation.UnlockGuest(g))
		}
		if err != nil && ctx.Err() == nil {
			v.log.Warning(g.Node, "", err.Error(), nil)
		}
	}
}

// ranAfterMigration reports whether the tasks of a guest have a shutdown since a time, and after its last migration. Otherwise the
// guest may run elsewhere: a migration to another cluster leaves the lock on purpose.
func ranAfterMigration(tasks []pve.Task, since time.Time) bool {
	since = since.Truncate(time.Second)
	for _, t := range tasks {
		if strings.HasSuffix(t.Type, "migrate") && !t.End().Before(since) {
			since = t.End().Add(time.Second)
		}
	}
	return slices.ContainsFunc(tasks, func(t pve.Task) bool {
		return strings.HasSuffix(t.Type, "shutdown") && !t.Failed() && !pve.UnixTime(t.StartTime).Before(since)
	})
}
