package operation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Tasks returns a Tasks with this time limit for each task. If limit is the default TaskLimit and c.Limit is set, c.Limit is used instead.
func (c *Cluster) Tasks(limit time.Duration) Tasks {
	if limit == TaskLimit && c.Limit > 0 {
		limit = c.Limit
	}
	return Tasks{Nodes: c.Nodes, Clock: c.Clock, Limit: limit}
}

// TaskLimit is the time limit of short tasks.
const TaskLimit = 15 * time.Minute

// IsHarmless reports whether a node may go down while this task runs on it.
func IsHarmless(t pve.Task) bool { return t.Type.Effect() == pve.Harmless }

// IsMigration reports whether a task migrates a VM or a container.
func IsMigration(t pve.Task) bool { return t.Type.MigratesGuest() }

// ClusterTasks returns the running and the recent tasks of all nodes, the newest first. reader is the node whose API is asked.
func (c *Cluster) ClusterTasks(ctx context.Context, reader string) ([]pve.Task, error) {
	rows, err := pve.Read[[]pve.Task](ctx, c.Nodes.API(reader), "/cluster/tasks")
	if err != nil {
		return nil, fmt.Errorf("tasks: %w", err)
	}
	slices.SortFunc(rows, func(a, b pve.Task) int { return int(b.StartTime.V - a.StartTime.V) })
	return rows, nil
}

// causeLimit is the time limit for reading why the start of a guest has failed.
const causeLimit = 15 * time.Second

// WhyNotStarted returns the error of the last start task of a guest on a node. The text begins with "; ", so that it can be appended
// to a message. It is empty if the task did not fail or cannot be read.
func (c *Cluster) WhyNotStarted(ctx context.Context, vmid int, node string) string {
	ctx, cancel := context.WithTimeout(ctx, causeLimit)
	defer cancel()
	t, failed, err := pve.ReadFailedStart(ctx, c.Nodes.API(node), pve.Guest{VMID: vmid, Node: node})
	if err != nil || !failed {
		return ""
	}
	return "; its last start on " + node + " ended with: " + c.Tasks(TaskLimit).Failure(ctx, t.UPID, string(t.Status)).Reason()
}
