package forecast

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// FitAnywhere reports whether each usable node other than except has the memory for all of these guests. It then does not matter where
// they move.
func FitAnywhere(s cluster.State, guests []pve.Guest, except string) bool {
	var needed int64
	for _, g := range guests {
		needed += g.MemoryNeeded()
	}
	for _, free := range roomBeside(s, except) {
		if free < needed {
			return false
		}
	}
	return true
}

// MustStay returns the guests that have to stay on their nodes, so that all others find memory when these nodes are emptied one after the
// other. The guests in stay do not move in any case, and are part of the result. If a memory size is unknown, no guest is added.
func MustStay(s cluster.State, nodes []string, stay []int) []int {
	usable := slices.DeleteFunc(slices.Clone(s.Nodes), func(n cluster.Node) bool { return !n.Usable() })
	if _, silent := s.SilentNode(); silent {
		return stay
	}
	for _, node := range nodes {
		if UnknownMemory(movingGuests(s, node, stay), usable...) != "" {
			return stay
		}
	}

	// A guest that stays changes where the others go, so begin again after each one.
	stay = slices.Clone(stay)
	for {
		g, found := firstWithoutRoom(s.WithoutHA(stay), nodes, stay)
		if !found {
			slices.Sort(stay)
			return stay
		}
		stay = append(stay, g.VMID)
	}
}

// firstWithoutRoom empties the nodes one after the other, and returns the first guest that finds no memory. HA guests return to their
// node before the next one is emptied. The other guests do not.
func firstWithoutRoom(s cluster.State, nodes []string, stay []int) (pve.Guest, bool) {
	for _, node := range nodes {
		guests := movingGuests(s, node, stay)
		if homeless := Homeless(s, guests, node); len(homeless) > 0 {
			return homeless[0], true
		}

		// The HA manager moves its guests first, and by default does not look at memory.
		free := roomBeside(s, node)
		for _, moved := range newForecaster(s).guests([]string{node}) {
			i := slices.IndexFunc(guests, func(g pve.Guest) bool { return g.SID() == moved.ID })
			if i < 0 || len(moved.choices) != 1 {
				continue
			}
			target := moved.choices[0]
			if guests[i].MemoryNeeded() > free[target] {
				return guests[i], true
			}
			free[target] -= guests[i].MemoryNeeded()
			guests = slices.Delete(guests, i, i+1)
		}

		to, left := pve.Place(guests, free)
		if len(left) > 0 {
			return left[0], true
		}
		s = afterLastingMoves(s, to)
	}
	return pve.Guest{}, false
}

// movingGuests returns the guests that run on a node, except those in stay.
func movingGuests(s cluster.State, node string, stay []int) []pve.Guest {
	return slices.DeleteFunc(s.Running(node), func(g pve.Guest) bool { return slices.Contains(stay, g.VMID) })
}

// afterLastingMoves returns a copy of the state in which the guests without HA are on their new nodes. to has these nodes by VMID.
func afterLastingMoves(s cluster.State, to map[int]string) cluster.State {
	s.Guests = slices.Clone(s.Guests)
	s.Nodes = slices.Clone(s.Nodes)
	for i, g := range s.Guests {
		target, moves := to[g.VMID]
		if !moves || s.UnderHA(g) {
			continue
		}
		for k, n := range s.Nodes {
			switch n.Name {
			case g.Node:
				s.Nodes[k].MemoryUsed -= min(g.MemoryUsed, g.MemoryNeeded(), n.MemoryUsed)
			case target:
				s.Nodes[k].MemoryUsed += g.MemoryNeeded()
			}
		}
		s.Guests[i].Node = target
	}
	return s
}
