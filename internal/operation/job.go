package operation

import (
	"context"

	"github.com/quorate/quorate/internal/ui/progress"
)

// A Job connects an operation with the program that runs it. The zero value is a single call that publishes nothing.
type Job struct {
	ID      string // the same for all calls that belong to one request
	Who     string // has made the request; default: the user of this process
	AtBoot  bool   // the operation is called again after a boot of Cluster.OwnNode
	Resumed bool   // an earlier call with this ID has not ended

	Announce func(context.Context) error       // see Cluster.Announce
	Waiting  func(progress.Wait) (done func()) // see Cluster.Waiting
}

// Announce makes this operation the one of its kind that `quorate status` shows. Lock calls it. It fails if the operation is
// resumed although a newer one has replaced it.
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
