package operate

import (
	"context"

	"github.com/quorate/quorate/internal/command/status"
)

// A Status is the current state of a cluster. Values that could not be read are missing.
type Status = status.Report

// A StatusHA is the state of the HA manager.
type StatusHA = status.HA

// A StatusTask is a task of Proxmox VE.
type StatusTask = status.Task

// A Loss says whether the cluster survives the loss of a node.
type Loss = status.Loss

// A StatusDrill has the last run of one kind of drill, and the last one that has passed.
type StatusDrill = status.Drill

// A DrillRun is one run of a drill.
type DrillRun = status.DrillRun

// A StatusOperation is a long operation, such as a rolling update, a maintenance or a shutdown, with what it waits for.
type StatusOperation = status.Operation

// Status reads the state of the cluster. It fails only if no node answers, or if the nodes belong to another cluster. The Ceph health
// checks whose codes are in accept do not count as problems.
func (c *Cluster) Status(ctx context.Context, accept ...string) (*Status, error) {
	return status.Read(ctx, c.core(), accept...)
}
