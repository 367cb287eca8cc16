package operate

import (
	"context"

	"github.com/quorate/quorate/internal/command/rolling"
)

// The values of RollingUpdate.Reboot, which says whether a node reboots after its update.
const (
	RebootAuto   = rolling.RebootAuto // only if the reboot would start another kernel
	RebootAlways = rolling.RebootAlways
	RebootNever  = rolling.RebootNever
)

// A RollingUpdate updates the nodes one after the other.
type RollingUpdate = rolling.Update

// A RollingReport is the result or the plan of a RollingUpdate.
type RollingReport = rolling.Report

// A NodeUpdate is the result or the plan for one node.
type NodeUpdate = rolling.NodeUpdate

// A Host describes the packages and kernels of a node.
type Host = rolling.Host

// A Package is a Debian package that apt would install or update.
type Package = rolling.Package

// PlanRollingUpdate returns what RollingUpdate would do, from the current package lists. It changes nothing.
func (c *Cluster) PlanRollingUpdate(ctx context.Context, u RollingUpdate) (*RollingReport, error) {
	return rolling.Plan(ctx, c.core(), u)
}

// RollingUpdate updates the nodes. It checks all of them before its first change, and stops at the first node that fails. The next call
// continues with that node.
func (c *Cluster) RollingUpdate(ctx context.Context, u RollingUpdate) (*RollingReport, error) {
	return rolling.Run(ctx, c.core(), u)
}
