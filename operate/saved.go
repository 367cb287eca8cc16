package operate

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// readSaved reads what an operation has saved in the cluster file system. Without a file, the value is zero.
func readSaved[T any](ctx context.Context, c *operation.Cluster, file string) (value T, err error) {
	err = onNodeWithQuorum(ctx, c, "read "+file, func(ctx context.Context, node string) error {
		text, err := nodes.ReadClusterFile(ctx, c.Nodes.Shell(node), file)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := json.Unmarshal([]byte(text), &value); err != nil {
			return fmt.Errorf("the file is damaged; remove it: %w", err)
		}
		return nil
	})
	return value, err
}

// writeSaved replaces such a file as a whole, so that an interrupt cannot leave half of it.
func writeSaved[T any](ctx context.Context, c *operation.Cluster, file string, value T) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return onNodeWithQuorum(ctx, c, "write "+file, func(ctx context.Context, node string) error {
		for _, command := range nodes.ReplaceClusterFile(file, text) {
			if err := cmp.Or(c.Run(ctx, node, command), ctx.Err()); err != nil {
				return err
			}
		}
		return nil
	})
}

func removeSaved(ctx context.Context, c *operation.Cluster, file string) error {
	return onNodeWithQuorum(ctx, c, "remove "+file, func(ctx context.Context, node string) error {
		return c.Run(ctx, node, nodes.RemoveFile(file))
	})
}

// onNodeWithQuorum calls do, and repeats it if the node has just failed or lost quorum.
func onNodeWithQuorum(ctx context.Context, c *operation.Cluster, what string, do func(ctx context.Context, node string) error) error {
	again := func(err error) bool {
		_, refused := errors.AsType[*nodes.CommandError](err)
		return refused || operation.Passing(err)
	}
	policy := wait.Policy{Clock: c.Clock, Tries: 4, Pauses: []time.Duration{2 * operation.PollEvery}, Again: again}
	err := wait.Retry(ctx, policy, func(ctx context.Context) error {
		return operation.Within(ctx, time.Minute, func(ctx context.Context) error {
			m, err := c.Members(ctx)
			if err != nil {
				return err
			}
			return do(ctx, m.Node)
		})
	})
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return ctx.Err()
}

// startLimit is how long a resumed operation waits for the start of a cluster that was shut down.
const startLimit = 2 * time.Hour

// begin takes the cluster lock and reads the state. A resumed operation lets the start after a shutdown go first, and waits for
// services that are still starting.
func begin(ctx context.Context, c *operation.Cluster, command, what string) (*operation.Cluster, cluster.State, func(), error) {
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
	log := c.Log("lock")
	poll := wait.Poll{Clock: c.Clock, What: "the start after `quorate shutdown`", Every: recoveryEvery, Limit: startLimit, Again: operation.Passing}
	poll.Report = func(state string) { log.Progress("", "waiting to continue: "+state) }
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
	s, err := readStateWithin(ctx, locked, checkLimit)
	if err != nil {
		unlock()
	}
	return locked, s, unlock, err
}
