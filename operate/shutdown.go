package operate

import (
	"context"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/command/status"
)

// A Shutdown switches the whole cluster off. UndoShutdown starts it again.
type Shutdown = shutdown.Shutdown

// A ShutdownReport is the result or the plan of a Shutdown.
type ShutdownReport = shutdown.ShutdownReport

// A ShutdownGuest is a guest that a Shutdown stops.
type ShutdownGuest = shutdown.Guest

// A StartReport is the result of UndoShutdown.
type StartReport = shutdown.StartReport

// ShutdownMetrics is the path of a file on each node. The file has the state of the last shutdown as Prometheus metrics, which the service
// quorate-relay exports.
const ShutdownMetrics = shutdown.MetricsFile

// Shutdown switches the cluster off. If d.Within is set, the shutdown continues after a step that fails or takes too long.
func (c *Cluster) Shutdown(ctx context.Context, d Shutdown) (*ShutdownReport, error) {
	return shutdown.Run(ctx, c.core(), d)
}

// PlanShutdown returns what Shutdown would do. It changes nothing.
func (c *Cluster) PlanShutdown(ctx context.Context, d Shutdown) (*ShutdownReport, error) {
	return status.PlanShutdown(ctx, c.core(), d)
}

// UndoShutdown ends a running Shutdown, and starts everything that it has stopped. It waits for quorum.
func (c *Cluster) UndoShutdown(ctx context.Context) (*StartReport, error) {
	return shutdown.Undo(ctx, c.core())
}

// StartOptions are the options of StartAfterShutdown.
type StartOptions = shutdown.StartOptions

// StartAfterShutdown is UndoShutdown with options.
func (c *Cluster) StartAfterShutdown(ctx context.Context, o StartOptions) (*StartReport, error) {
	return shutdown.Start(ctx, c.core(), o)
}

// ResumeShutdown continues the last request: either a Shutdown, or the start of the cluster after it. It leaves the work to another process
// if one is doing it already. It is meant to run on each node during a shutdown and after the next boot, so c.Here must be set. It returns
// when that node has nothing left to do.
func (c *Cluster) ResumeShutdown(ctx context.Context) (*StartReport, error) {
	return shutdown.Resume(ctx, c.core(), c.Here)
}
