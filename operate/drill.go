package operate

import (
	"context"

	"github.com/quorate/quorate/internal/command/drill"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager/client"
)

// A NodeDown is a drill that takes a node down.
type NodeDown = drill.NodeDown

// A DrillReport is the result of a drill. Its times count from the moment of the failure. The exceptions are Made and Move, which describe
// the creation and the migration of the test VM before the failure.
type DrillReport = drill.DrillReport

// A DrillRow is a line of a DrillReport.
type DrillRow = drill.Row

// A Phase is one effect of the failure in a drill, with its time.
type Phase = drill.Phase

// A Service is an HA guest that the failure affected.
type Service = drill.Service

// A DrillAlert is an alert that Alertmanager received during a drill.
type DrillAlert = drill.DrillAlert

// DrillWrites describe how long the writes of a Ceph client have waited during a drill.
type DrillWrites = drill.Writes

// Latencies describe how long writes have waited.
type Latencies = drill.Latencies

// A Latency is a time in seconds, with a precision of one microsecond.
type Latency = drill.Latency

// A StorageDrill measures the latency of a storage at rest and under a limited load.
type StorageDrill = drill.Storage

// A DrillLoad describes the load that a StorageDrill has actually written.
type DrillLoad = drill.LoadResult

// The values of NodeDown.Way, which says how the drill takes the node down.
const (
	WayHard     = drill.WayHard     // reset, as in a crash; the node boots again
	WayPowerOff = drill.WayPowerOff // a person has to turn the node on again
	WayIsolate  = drill.WayIsolate  // block corosync, for 10 minutes at most
	WayManual   = drill.WayManual   // a person pulls the power plug

	WayShutdown   = drill.WayShutdown   // orderly; HA follows its shutdown policy, and a person has to turn the node on again
	WayDisconnect = drill.WayDisconnect // block all networks, for 5 minutes at most
	WayMigration  = drill.WayMigration  // reset while the test VM migrates away from the node
)

// A CutMigration says what became of a VM whose node was lost during its migration.
type CutMigration = drill.CutMigration

// Ways returns all ways to take a node down. The first one is the default.
func Ways() []string { return drill.Ways() }

// Names in the Budget of a NodeDown, beside BudgetGap.
const (
	BudgetRecovery = drill.BudgetRecovery // until all HA guests run again
	BudgetBack     = drill.BudgetBack     // until the node is online again
	BudgetPause    = drill.BudgetPause    // the longest time that a write to Ceph has waited
)

// StorageBudgets returns the names in the Budget of a StorageDrill.
func StorageBudgets() []string { return drill.StorageBudgets() }

// OSDBudgets returns the names in the Budget of OSDDown.
func OSDBudgets() []string { return drill.OSDBudgets() }

// LinkBudgets returns the names in the Budget of LinkDown.
func LinkBudgets() []string { return drill.LinkBudgets() }

// NodeDown takes a node down, and measures how the cluster recovers. The error is a *RefusedError if nothing was changed.
func (c *Cluster) NodeDown(ctx context.Context, n NodeDown) (*DrillReport, error) {
	if n.Understood != "" && n.Understood != n.Node {
		return nil, &operation.UsageError{Text: "the drill takes " + n.Node + " down, but " + n.Understood + " was confirmed"}
	}
	return drill.RunNodeDown(ctx, c.core(), n)
}

// OSDDown stops an OSD, and starts it again. The error is a *RefusedError if nothing was changed.
func (c *Cluster) OSDDown(ctx context.Context, id int, budget Budget, accept ...string) (*DrillReport, error) {
	return drill.OSDDown(ctx, c.core(), id, budget, accept...)
}

// LinkDown blocks a corosync link of a node, and checks that the cluster stays together. The error is a *RefusedError if
// nothing was changed.
func (c *Cluster) LinkDown(ctx context.Context, node string, link int, budget Budget, accept ...string) (*DrillReport, error) {
	return drill.LinkDown(ctx, c.core(), node, link, budget, accept...)
}

// DrillStorage measures the latency of a storage on Ceph. The error is a *RefusedError if nothing was changed.
func (c *Cluster) DrillStorage(ctx context.Context, s StorageDrill) (*DrillReport, error) {
	return drill.RunStorage(ctx, c.core(), s)
}

// FindPager returns a pager (Prometheus and Alertmanager) that runs on a node of the cluster. It ignores the node named by except, and
// returns nil if no other node has a pager.
func (c *Cluster) FindPager(ctx context.Context, except string) *client.Pager {
	return drill.PagerBeside(ctx, c.core(), except)
}
