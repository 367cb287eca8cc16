package shutdown

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// removeBackupLocks unlocks the guests that have the lock "backup" although no backup runs on their node. A backup leaves its lock
// behind if it is cancelled while /etc/pve is read-only. The task startall removes such locks too (PVE::API2::Nodes), but the start
// sends that task only to nodes with guests to start.
//
// The lock "migrate" is not removed, because such a guest may be running in another cluster.
func (v *startRun) removeBackupLocks(ctx context.Context, now clusterSnapshot) {
	earlierProblems := v.stillLocked
	v.stillLocked = nil
	for _, node := range v.readyNodes() {
		if _, backsUp := now.nodes[node].task(anyGuest, pve.TaskBackup); backsUp {
			continue
		}
		for _, g := range now.nodes[node].guests {
			if !g.Lock.IsOfBackup() {
				continue
			}

			unlock := operation.UnlockGuest(g)
			problem := fmt.Sprintf("%s still has the lock of a backup that has ended: run `%s` on %s", g, unlock, node)
			if !slices.Contains(earlierProblems, problem) { // a retry is not logged again
				v.log.Change(node, fmt.Sprintf("unlock %s, whose backup has ended", g))
			}
			if err := v.run(ctx, node, unlessBackupRuns(unlock)); err != nil {
				v.stillLocked = append(v.stillLocked, problem)
			}
		}
	}
}

// unlessBackupRuns wraps a command so that it fails if a backup is running, as one may have begun since the tasks were read. vzdump
// holds the lock on /var/run/vzdump.lock while it runs.
func unlessBackupRuns(c nodes.Command) nodes.Command {
	return nodes.Change(append([]string{"flock", "--nonblock", "/var/run/vzdump.lock"}, c.Argv...)...)
}
