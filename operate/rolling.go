package operate

import (
	"context"

	"github.com/quorate/quorate/internal/command/rolling"
)

// When a node reboots after its update.
const (
	RebootAuto   = rolling.RebootAuto // if that starts another kernel
	RebootAlways = rolling.RebootAlways
	RebootNever  = rolling.RebootNever
)

// A RollingUpdate updates the nodes one after the other.
type RollingUpdate = rolling.Update

// A RollingReport is the result or the plan of a RollingUpdate.
type RollingReport = rolling.Report

// A NodeUpdate is the result or the plan for one node.
type NodeUpdate = rolling.NodeUpdate

// A Host are the packages and kernels of a node.
type Host = rolling.Host

// A Package is one that apt would install or update.
type Package = rolling.Package

// PlanRollingUpdate returns what RollingUpdate would do, from the current package lists. It changes nothing.
func (c *Cluster) PlanRollingUpdate(ctx context.Context, u RollingUpdate) (*RollingReport, error) {
	return rolling.Plan(ctx, c.core(), u)
}

// RollingUpdate updates the nodes. It checks all of them before its first change, and stops at the first one that fails.
// Another run continues with this node.
func (c *Cluster) RollingUpdate(ctx context.Context, u RollingUpdate) (*RollingReport, error) {
	return rolling.Run(ctx, c.core(), u)
}
