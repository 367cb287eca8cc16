package operation

import (
	"context"

	"github.com/quorate/quorate/internal/ui/progress"
)

// A Job connects an operation with the runner that calls it, which can call it again after a crash or a boot. The zero value is for a
// single call that `quorate status` does not show.
type Job struct {
	ID      string // the same for all calls that belong to one request
	Who     string // the user who has made the request; default: the user of this process
	AtBoot  bool   // the operation is called again after a boot of Cluster.OwnNode
	Resumed bool   // an earlier call with this ID has not ended

	Announce func(context.Context) error       // see Cluster.Announce
	Waiting  func(progress.Wait) (done func()) // see Cluster.Waiting
}

// Announce publishes this operation, so that `quorate status` shows it in place of the previous operation of its kind. Lock calls
// Announce. It fails for a resumed operation that a newer one has replaced, or that was stopped.
func (c *Cluster) Announce(ctx context.Context) error {
	if c.Job.Announce == nil {
		return nil
	}
	return c.Job.Announce(ctx)
}

// Waiting publishes what the operation waits for, until done is called. Of several waits, the newest is shown.
func (c *Cluster) Waiting(w progress.Wait) (done func()) {
	if c.Job.Waiting == nil {
		return func() {}
	}
	return c.Job.Waiting(w)
}
