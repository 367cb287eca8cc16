package runner

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
)

// ErrNoNode means that no node has answered with quorum. The operation reports why.
var ErrNoNode = errors.New("no node answers")

// ChooseHost returns the node for the unit. On a node, that is this one. Otherwise the node of the HA manager is preferred, because
// a rolling update takes it last anyway.
func ChooseHost(ctx context.Context, c *operation.Cluster, avoid, version string) (Host, error) {
	if c.OwnNode != "" {
		program, err := os.Executable()
		if err != nil {
			return Host{}, err
		}
		return FindHost(ctx, c.Nodes, []string{c.OwnNode}, []string{program}, version)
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
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) })
	return FindHost(ctx, c.Nodes, names, nodes.ProgramPaths(), version)
}
