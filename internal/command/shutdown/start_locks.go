package shutdown

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// removeBackupLocks unlocks the guests whose backup has ended and has left its lock, as one does that is cancelled while /etc/pve
// cannot be written. The task startall does the same (PVE::API2::Nodes), but a node without a guest to start gets no such task.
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

// unlessBackupRuns makes a command fail if a backup has begun since the tasks were read. vzdump holds this file while it runs.
func unlessBackupRuns(c nodes.Command) nodes.Command {
	return nodes.Change(append([]string{"flock", "--nonblock", "/var/run/vzdump.lock"}, c.Argv...)...)
}
