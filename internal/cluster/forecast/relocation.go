package forecast

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A Relocation is a running guest that the HA manager moves, because its rule prefers other nodes.
type Relocation struct {
	Guest   pve.Guest
	Targets []string // the HA manager chooses one of these nodes
	// LacksMemory is true if there is only one target, and it has too little free memory for this guest after the earlier ones.
	LacksMemory bool
}

// Relocations returns the guests that the HA manager moves with these resources and rules, although no node fails (select_service_node in
// PVE::HA::Manager).
func Relocations(s cluster.State, resources map[string]pve.HAResource, configured []pve.HARule) (all []Relocation) {
	rules := compileRules(configured, s.NodeNames())
	free := freeMemoryByNode(s)
	var usable []*target
	for _, n := range s.Nodes {
		if n.Usable() {
			usable = append(usable, &target{Node: n})
		}
	}

	for _, sid := range slices.Sorted(maps.Keys(resources)) {
		r := resources[sid]
		g, _ := s.GuestByID(sid)
		rule := rules.nodes[sid]
		if rule == nil || !g.IsOn() || r.Request() != pve.HARequestStarted {
			continue
		}

		_, isListed := rule.Nodes[g.Node]
		isAllowed := isListed || !rule.Strict.V
		if hasNoFailback := r.Failback.Known && !r.Failback.V; hasNoFailback && isAllowed {
			continue
		}

		move := Relocation{Guest: g}
		for _, t := range rules.preferred(sid, usable) {
			move.Targets = append(move.Targets, t.Name)
		}
		if move.Targets == nil || slices.Contains(move.Targets, g.Node) {
			continue
		}
		if n, _ := s.Node(move.Targets[0]); len(move.Targets) == 1 && n.Memory > 0 {
			free[n.Name] -= g.MemoryNeeded()
			move.LacksMemory = free[n.Name] < 0
		}
		all = append(all, move)
	}
	return all
}
