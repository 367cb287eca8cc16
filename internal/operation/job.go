package operation

import (
	"context"

	"github.com/quorate/quorate/internal/ui/progress"
)

// A Job connects an operation with the package runner, which starts long operations, and calls them again after a crash or a boot. With the
// zero value, the operation is called only once, and `quorate status` does not show it.
type Job struct {
	ID      string // the same for all calls that belong to one request
	Who     string // the user who has made the request; default: the user of this process
	AtBoot  bool   // if Cluster.OwnNode reboots, the runner will call the operation again
	Resumed bool   // this call continues an earlier, unfinished call with the same ID

	Announce func(context.Context) error       // see Cluster.Announce
	Waiting  func(progress.Wait) (done func()) // see Cluster.Waiting
}

// Announce publishes this operation, so that `quorate status` shows it in place of the previous operation of its kind. Cluster.Lock calls
// it after taking the lock. For a resumed operation, it fails if a newer operation has replaced this one, or if this one was stopped.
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
