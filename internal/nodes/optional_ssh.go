package nodes

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// ErrNoSSH means that a command was not sent, because this run has no SSH access to the node.
var ErrNoSSH = errors.New("no SSH access")

// sshProbeTimeout limits the first login of OptionalSSH. A firewall may drop the connection without an answer.
const sshProbeTimeout = 15 * time.Second

// WithoutSSH returns a Set in which each command fails with ErrNoSSH.
func WithoutSSH(s Set) Set {
	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		if c.transport == "SSH" {
			return fmt.Errorf("%s: %w", c.node, ErrNoSSH)
		}
		return send(ctx, c.out)
	}}
}

// OptionalSSH returns a Set that tries the SSH login to each node once. If that fails, each command on the node fails with ErrNoSSH.
func OptionalSSH(s Set) Set {
	var mu sync.Mutex
	logins := map[string]func() error{} // by node

	return interceptor{s, func(ctx context.Context, c call, send sender) error {
		if c.transport != "SSH" {
			return send(ctx, c.out)
		}

		mu.Lock()
		login := logins[c.node]
		if login == nil {
			login = sync.OnceValue(func() error {
				_, err := WithTimeout(s.Shell(c.node), sshProbeTimeout).Run(ctx, Query("true"))
				return err
			})
			logins[c.node] = login
		}
		mu.Unlock()

		// The cause loses its type, so that no caller repeats the command. A changed host key stays an error of its own.
		if err := login(); isError[*HostKeyError](err) {
			return err
		} else if err != nil {
			return fmt.Errorf("%w: %s", ErrNoSSH, err.Error())
		}
		return send(ctx, c.out)
	}}
}
