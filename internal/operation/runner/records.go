package runner

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui/progress"
)

// ClusterShell returns a shell for the files in /etc/pve that can use any node of the cluster. It tries this node first.
func ClusterShell(c *operation.Cluster) nodes.Shell {
	names := slices.Clone(c.Names)
	if i := slices.Index(names, c.OwnNode); i > 0 {
		names[0], names[i] = names[i], names[0]
	}
	return AnyNode(c.Nodes, names)
}

// ChooseRecord returns the record that Choose selects, and the current time of the nodes. It reads from a node with quorum if there is
// one, because a node without quorum can have old records.
func ChooseRecord(ctx context.Context, c *operation.Cluster) (r progress.Record, now time.Time, found bool, err error) {
	shell := ClusterShell(c)
	if m, err := c.Members(ctx); err == nil {
		shell = c.Nodes.Shell(m.Node)
	}
	records, now, err := ReadRecords(ctx, shell)
	r, found = Choose(records, now)
	return r, now, found, err
}

// ForgetResults marks the results of all ended operations as seen, so that `quorate status` no longer shows them.
func ForgetResults(ctx context.Context, shell nodes.Shell) error {
	records, _, err := ReadRecords(ctx, shell)
	for _, r := range records {
		if r.Ended {
			err = errors.Join(err, MarkSeen(ctx, shell, r))
		}
	}
	return err
}
