package operation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/text/jsonfile"
	"github.com/quorate/quorate/internal/wait"
)

// ReadSaved reads the state that an operation has saved in a JSON file in /etc/pve. If the file does not exist, the value is zero. keys are
// JSON keys that the file must have; if one is missing, the file counts as damaged, which is an error.
func ReadSaved[T any](ctx context.Context, c *Cluster, file string, keys ...string) (value T, err error) {
	err = onNodeWithQuorum(ctx, c, "read "+file, func(ctx context.Context, node string) error {
		text, err := nodes.Read(ctx, c.Nodes.Shell(node), file)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := jsonfile.Unmarshal([]byte(text), &value, keys...); err != nil {
			return fmt.Errorf("the file is damaged; remove it: %w", err)
		}
		return nil
	})
	return value, err
}

// WriteSaved saves the state of an operation as a JSON file in /etc/pve. It replaces the file atomically, so that an interrupt cannot
// leave half of it.
func WriteSaved[T any](ctx context.Context, c *Cluster, file string, value T) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return onNodeWithQuorum(ctx, c, "write "+file, func(ctx context.Context, node string) error {
		for _, command := range nodes.ReplaceClusterFile(file, text) {
			if err := c.Run(ctx, node, command); err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}
		return nil
	})
}

// RemoveSaved removes a file that WriteSaved has written.
func RemoveSaved(ctx context.Context, c *Cluster, file string) error {
	return onNodeWithQuorum(ctx, c, "remove "+file, func(ctx context.Context, node string) error {
		return c.Run(ctx, node, nodes.RemoveFile(file))
	})
}

// onNodeWithQuorum calls do with a node that has quorum. After a failed command or a temporary error, it chooses a node again and
// retries, because the first node can just have failed or lost quorum. what is the prefix of the error.
func onNodeWithQuorum(ctx context.Context, c *Cluster, what string, do func(ctx context.Context, node string) error) error {
	canRetry := func(err error) bool {
		_, refused := errors.AsType[*nodes.CommandError](err)
		return refused || Passing(err)
	}
	policy := wait.Policy{Clock: c.Clock, Tries: 4, Pauses: []time.Duration{2 * PollEvery}, Again: canRetry}

	err := wait.Retry(ctx, policy, func(ctx context.Context) error {
		return Within(ctx, time.Minute, func(ctx context.Context) error {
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
