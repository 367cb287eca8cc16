package runner

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/prometheus/common/version"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// ErrNoNode means that no node with quorum has answered. It has no details, because the operation then fails with its own error.
var ErrNoNode = errors.New("no node answers")

// ChooseHost returns the node that will run the unit. If the client runs on a node, only that node is tried.
//
// Otherwise all online nodes are tried. The HA master comes first: a rolling update updates the node of its unit last, and the master
// should be last anyway. The node named by avoid comes last.
func ChooseHost(ctx context.Context, c *operation.Cluster, avoid string) (Host, error) {
	if c.OwnNode != "" {
		program, err := os.Executable()
		if err != nil {
			return Host{}, err
		}
		return FindHost(ctx, c.Nodes, []string{c.OwnNode}, []string{program}, ExactVersion())
	}

	m, err := c.Members(ctx)
	if err != nil {
		return Host{}, ErrNoNode
	}
	master := ""
	if ha, err := c.StateReader().HA(ctx, m.Node); err == nil {
		master = ha.Master
	}

	var names []string
	for _, n := range m.Nodes {
		if n.Online.V && slices.Contains(c.Names, n.Name) {
			names = append(names, n.Name)
		}
	}

	rank := func(node string) int {
		switch node {
		case avoid:
			return 2
		case master:
			return 0
		}
		return 1
	}
	byRankThenName := func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) }
	slices.SortFunc(names, byRankThenName)
	return FindHost(ctx, c.Nodes, names, nodes.ProgramPaths(), ExactVersion())
}

// ExactVersion returns the version and the revision of this program. The programs of one release return the same text on all
// operating systems. A node runs a unit only if its program has the version of the client.
func ExactVersion() string { return version.Version + " " + version.GetRevision() }
