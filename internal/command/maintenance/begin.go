package maintenance

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// startLimit is how long a resumed operation waits for the start of a cluster that was shut down.
const startLimit = 2 * time.Hour

// startPollEvery is how often a resumed operation checks for that start.
const startPollEvery = 15 * time.Second

// servicesLimit is how long it then waits for the services of the nodes.
const servicesLimit = 15 * time.Minute

// Begin takes the cluster lock and reads the state. A resumed operation lets the start after a shutdown go first, and waits for
// services that are still starting.
func Begin(ctx context.Context, c *operation.Cluster, command, what string) (*operation.Cluster, cluster.State, func(), error) {
	if !c.Job.Resumed || c.Unguarded != nil {
		return c.Begin(ctx, command, what)
	}

	var locked *operation.Cluster
	var unlock func()
	noShutdown := func(ctx context.Context) (bool, error) {
		m, err := c.Members(ctx)
		if err != nil {
			return false, err
		}
		began, err := shutdown.Began(ctx, c, m.Node)
		return err == nil && began.IsZero(), err
	}

	poll := wait.Poll{
		Clock: c.Clock, What: "the start after `quorate shutdown`", Every: startPollEvery, Limit: startLimit,
		Again: operation.Passing, Show: c.Log("lock").ShowWait(""),
	}
	done := c.Waiting(progress.Wait{For: poll.What, Until: c.Clock.Now().Add(poll.Limit)})
	err := poll.Until(ctx, func(ctx context.Context) (free bool, state string, err error) {
		state = "the cluster is shut down, or starts"

		if free, err = noShutdown(ctx); !free {
			return false, state, err
		}
		if locked, unlock, err = c.Lock(ctx, what, nodes.LockRequest{For: command, Wait: true}); err != nil {
			return false, state, err
		}
		if free, err = noShutdown(ctx); !free { // a shutdown releases the lock before the nodes go off
			unlock()
		}
		return free, state, err
	})
	done()
	if err != nil {
		return nil, cluster.State{}, nil, err
	}

	s, err := operation.ReadStateWithin(ctx, locked, servicesLimit)
	if err != nil {
		unlock()
	}
	return locked, s, unlock, err
}
