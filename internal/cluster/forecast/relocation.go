package forecast

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// relocations returns the running guests that the HA manager moves because their rules prefer other nodes, although no node fails
// (select_service_node in PVE::HA::Manager). The result has the nodes among which it chooses, by VMID.
func relocations(s cluster.State) map[int][]string {
	rules := compileRules(s.Failover.Rules, s.NodeNames())
	var usable []*target
	for _, n := range s.Nodes {
		if n.Usable() {
			usable = append(usable, &target{Node: n})
		}
	}

	all := map[int][]string{}
	for _, g := range s.Guests {
		r, isManaged := s.Failover.Resources[g.SID()]
		rule := rules.nodes[g.SID()]
		if !isManaged || rule == nil || !g.IsOn() || r.Request() != pve.HARequestStarted {
			continue
		}

		_, isListed := rule.Nodes[g.Node]
		isAllowed := isListed || !rule.Strict.V
		if hasNoFailback := r.Failback.Known && !r.Failback.V; hasNoFailback && isAllowed {
			continue
		}

		var targets []string
		for _, t := range rules.preferred(g.SID(), usable) {
			targets = append(targets, t.Name)
		}
		if targets != nil && !slices.Contains(targets, g.Node) {
			all[g.VMID] = targets
		}
	}
	return all
}
