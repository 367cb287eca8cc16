package runner

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/nodes"
)

// LocalShell runs commands on this machine. The unit uses it for its own files, because SSH ends early when a node shuts down.
type LocalShell struct{ Node string }

// Run runs a command. It returns as soon as ctx ends, without waiting for the process: one that hangs in /etc/pve may not end when it
// is killed.
func (s LocalShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	words := c.Words()
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Env = append(os.Environ(), "LANGUAGE=", "LC_ALL=C.UTF-8")
	stdout := nodes.NewOutputBuffer(c)
	var stderr bytes.Buffer
	cmd.Stdin = bytes.NewReader(c.Stdin)
	cmd.Stdout = stdout
	cmd.Stderr = &stderr

	done := make(chan error, 1)
	go func() { done <- cmd.Run() }()
	select {
	case <-ctx.Done():
		return nodes.Output{}, &nodes.LostError{Node: s.Node, What: "`" + c.String() + "`", Err: ctx.Err()}
	case err := <-done:
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			err = &nodes.CommandError{Node: s.Node, Command: c.String(), Code: exit.ExitCode(), Stderr: stderr.String()}
		}
		return nodes.Output{Stdout: stdout.String(), Stderr: stderr.String()}, err
	}
}

// AnyNode returns a shell for commands on the files in /etc/pve, which are the same on all nodes. It tries the nodes in turn until a
// command succeeds. The next command starts with the node on which the last one succeeded.
func AnyNode(set nodes.Set, names []string) nodes.Shell { return &anyNode{set: set, names: names} }

type anyNode struct {
	set   nodes.Set
	names []string
	// first is the index in names of the node that the next command tries first.
	first atomic.Int32
}

// nodeLimit is the time limit of anyNode for one node, so that a node that hangs leaves time to try the others.
const nodeLimit = 5 * time.Second

func (a *anyNode) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	var errs []error
	first := int(a.first.Load())
	for i := range a.names {
		at := (first + i) % len(a.names)
		limited, cancel := context.WithTimeout(ctx, nodeLimit)
		out, err := a.set.Shell(a.names[at]).Run(limited, c)
		cancel()
		if err == nil || nodes.MissingInCluster(err) {
			return out, err
		}

		a.first.Store(int32(at + 1))
		errs = append(errs, err)
		if ctx.Err() != nil {
			break
		}
	}
	return nodes.Output{}, errors.Join(errs...)
}
