package main

import (
	"context"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
)

// A nodeConnector connects a systemd unit on this node to all nodes, with the SSH key of root. It takes the place of connectionFlags,
// because a unit has no flags.
type nodeConnector struct {
	redact *ui.Redactor
	stderr io.Writer
}

func newNodeConnector(stderr io.Writer) nodeConnector {
	return nodeConnector{redact: &ui.Redactor{}, stderr: stderr}
}

// describe reads the description of the cluster from this node, and returns a connection whose fleet is still nil. The result is not
// cached, because the list of nodes can lack addresses while there is no quorum.
func (n nodeConnector) describe(ctx context.Context, transport string) (connection, error) {
	dir, err := defaultStateDir()
	if err != nil {
		return connection{}, err
	}

	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	file, err := provision.FileFromCluster(ctx, provision.OnThisNode(), dir)
	if err != nil {
		return connection{}, err
	}

	terminal := &provision.Terminal{In: os.Stdin, Out: n.stderr}
	how := provision.Connection{
		Via:      transport,
		StateDir: dir,
		Tickets:  true,
		Now:      time.Now,
		Confirm:  terminal.HostKeys(false),
		Log:      slog.New(slog.NewTextHandler(n.stderr, &slog.HandlerOptions{Level: slog.LevelWarn})),
	}
	return connection{spec: file, terminal: terminal, redact: n.redact, stateDir: dir, options: how}, nil
}

// connect is the runner.ConnectFunc of a unit.
func (n nodeConnector) connect(ctx context.Context, transport string) (runner.Connection, error) {
	c, err := n.describe(ctx, transport)
	if err != nil {
		return runner.Connection{}, err
	}
	fleet, err := provision.Connect(ctx, c.spec, c.terminal, c.redact, c.options)
	if err != nil {
		return runner.Connection{}, err
	}
	return runner.Connection{ClusterName: c.spec.Metadata.Name, NodeNames: c.spec.NodeNames(), Fleet: fleet}, nil
}

// localMembers reads the members of the cluster as this node sees them.
func localMembers(ctx context.Context, limit time.Duration) (pve.Members, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	text, err := provision.OnThisNode()(ctx, ".members")
	if err != nil {
		return pve.Members{}, err
	}
	return pve.ParseMembers(text)
}
