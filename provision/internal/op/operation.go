package op

import (
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
)

// Operation returns the cluster as an operation.Cluster, so that a step can use the code of commands such as maintenance. A non-nil
// Unguarded means that the lock of the cluster is taken already. That code then runs under the lock of this run, and does not take it
// again.
func (o *Op) Operation() *operation.Cluster {
	c := operation.NewCluster(o.Name(), o.Names(), o.Nodes, o.Clock)
	c.Unguarded = o.Nodes
	c.OnEvent = o.reportProgress
	return c
}

// reportProgress shows the events of an operation as the progress of the current change.
func (o *Op) reportProgress(e ui.Event) {
	if o.Report.Send != nil && e.Text != "" {
		o.Report.Progress(e.Node, e.Text)
	}
}
