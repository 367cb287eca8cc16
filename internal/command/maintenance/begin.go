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

// clusterStartLimit is how long a resumed operation waits for the start of a cluster that was shut down.
const clusterStartLimit = 2 * time.Hour

// startPollInterval is how often a resumed operation checks whether the cluster has started after a shutdown.
const startPollInterval = 15 * time.Second

// servicesLimit is how long a resumed operation waits for the API of the nodes, after it has got the cluster lock.
const servicesLimit = 15 * time.Minute

// Begin takes the cluster lock and reads the state, as operation.Cluster.Begin does. An operation that is resumed, for example after a
// boot, first waits until a cluster that was shut down has started. It also waits for services that are still starting.
func Begin(ctx context.Context, c *operation.Cluster, command, what string) (*operation.Cluster, cluster.State, func(), error) {
	if !c.Job.Resumed || c.Unguarded != nil {
		return c.Begin(ctx, command, what)
	}

	locked, unlock, err := lockAfterClusterStart(ctx, c, command, what)
	if err != nil {
		return nil, cluster.State{}, nil, err
	}

	s, err := operation.ReadStateWithin(ctx, locked, servicesLimit)
	if err != nil {
		unlock()
	}
	return locked, s, unlock, err
}

// lockAfterClusterStart takes the cluster lock as soon as no `quorate shutdown`, and no start after one, is in progress.
func lockAfterClusterStart(
	ctx context.Context, c *operation.Cluster, command, what string,
) (locked *operation.Cluster, unlock func(), err error) {
	poll := wait.Poll{
		Clock: c.Clock,
		What:  "the start after `quorate shutdown`",
		Every: startPollInterval,
		Limit: clusterStartLimit,
		Again: operation.Passing,
		Show:  c.Log("lock").ShowWait(""),
	}
	done := c.Waiting(progress.Wait{For: poll.What, Until: c.Clock.Now().Add(poll.Limit)})
	defer done()

	err = poll.Until(ctx, func(ctx context.Context) (isUp bool, state string, err error) {
		state = "the cluster is shut down, or starts"
		if isUp, err = hasNoShutdown(ctx, c); !isUp {
			return false, state, err
		}
		if locked, unlock, err = c.Lock(ctx, what, nodes.LockRequest{For: command, Wait: true}); err != nil {
			return false, state, err
		}

		// Check again with the lock held. A free lock does not prove that no shutdown is in progress, because a shutdown releases the
		// lock before the nodes go off.
		if isUp, err = hasNoShutdown(ctx, c); !isUp {
			unlock()
		}
		return isUp, state, err
	})
	return locked, unlock, err
}

// hasNoShutdown reports whether it is certain that no `quorate shutdown`, and no start after one, is in progress.
func hasNoShutdown(ctx context.Context, c *operation.Cluster) (bool, error) {
	m, err := c.Members(ctx)
	if err != nil {
		return false, err
	}
	began, err := shutdown.Began(ctx, c, m.Node)
	return err == nil && began.IsZero(), err
}
