package build

import (
	"slices"

	"github.com/quorate/quorate/provision/internal/op"
)

// DifferentViews lists the nodes that have no quorum or see other nodes offline. It asks every node, because if the network fails in one
// direction only, the other nodes may not notice. The nodes that are known to be offline do not count.
func DifferentViews(o *op.Op) ([]string, error) {
	return op.OnNodes(o, o.Names(), func(o *op.Op, n string) ([]string, error) {
		m, err := o.ClusterAt(n)
		if err != nil {
			// A failed read is a problem of that node. It is an error only if the run was canceled.
			return []string{n + " does not answer"}, o.Ctx.Err()
		}
		var problems []string
		if m.Name != o.Name() || !m.Quorate {
			problems = append(problems, n+" has no quorum")
		}
		for _, other := range o.Names() {
			if _, online := m.Has(other); !online && !slices.Contains(o.Offline, other) {
				problems = append(problems, n+" reports "+other+" offline")
			}
		}
		return problems, nil
	})
}
