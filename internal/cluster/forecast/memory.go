package forecast

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// FreeMemory returns the memory in bytes that a node has for more guests.
func FreeMemory(s cluster.State, n cluster.Node) int64 { return freeMemoryByNode(s)[n.Name] }

// freeMemoryByNode returns the memory in bytes that each node has for more guests.
func freeMemoryByNode(s cluster.State) map[string]int64 {
	promised, osds := map[string]int64{}, map[string]int{}
	for _, g := range s.Guests {
		if g.IsOn() {
			promised[g.Node] += g.MemoryNeeded()
			if g.MemoryNeeded() == 0 { // the need is unknown, so assume that the guest takes the whole node
				n, _ := s.Node(g.Node)
				promised[g.Node] += n.Memory
			}
		}
	}

	if s.Ceph.Runs() {
		for _, o := range s.Ceph.OSDs {
			osds[o.Node]++
		}
	}

	rooms := map[string]int64{}
	for _, n := range s.Nodes {
		rooms[n.Name] = pve.FreeMemory(n.Memory, n.MemoryUsed, promised[n.Name], osds[n.Name])
	}
	return rooms
}

// Homeless distributes guests over the usable nodes other than except, and returns those for which no node has enough memory.
func Homeless(s cluster.State, guests []pve.Guest, except string) []pve.Guest {
	_, left := pve.Place(guests, roomBeside(s, except))
	return left
}

// roomBeside returns the free memory in bytes of each usable node other than except.
func roomBeside(s cluster.State, except string) map[string]int64 {
	free := freeMemoryByNode(s)
	for _, n := range s.Nodes {
		if n.Name == except || !n.Usable() {
			delete(free, n.Name)
		}
	}
	return free
}

// UnknownMemory says which value is missing to decide whether guests fit on nodes. It returns "" if none is.
func UnknownMemory(guests []pve.Guest, nodes ...cluster.Node) string {
	for _, g := range guests {
		if g.IsOn() && g.MemoryNeeded() == 0 {
			return "the memory of " + g.String() + " is not known"
		}
	}
	for _, n := range nodes {
		if n.Memory == 0 {
			return "the free memory of " + n.Name + " is not known"
		}
	}
	return ""
}

// memoryShortage returns a problem if guests do not fit on the nodes that remain after a loss, however HA places them.
func memoryShortage(s cluster.State, guests []pve.Guest, lost []string) []cluster.Problem {
	if _, silent := s.SilentNode(); silent || len(guests) == 0 { // if pvestatd hangs on a node, its free memory is unknown
		return nil
	}
	s.Nodes = slices.DeleteFunc(slices.Clone(s.Nodes), func(n cluster.Node) bool { return slices.Contains(lost, n.Name) })
	return MemoryObstacles(s, guests, "", "stop a guest, or add memory")
}

// WithMemory lists guests with the memory that they need: vm:100 (mail) with 2.0 GiB.
func WithMemory(guests []pve.Guest) string {
	var all []string
	for _, g := range guests {
		all = append(all, fmt.Sprintf("%s with %s", g, human.Size(g.MemoryNeeded())))
	}
	return strings.Join(all, ", ")
}

// MemoryObstacles returns a problem if guests do not fit into the free memory of the nodes other than except, or if that is unknown. fix is the
// advice to the user.
func MemoryObstacles(s cluster.State, guests []pve.Guest, except, fix string) []cluster.Problem {
	left := Homeless(s, guests, except)
	// A node whose memory is unknown matters only if the guests do not fit into the memory that is known.
	var targets []cluster.Node
	for _, n := range s.Nodes {
		if len(left) > 0 && n.Name != except && n.Usable() {
			targets = append(targets, n)
		}
	}
	if unknown := UnknownMemory(guests, targets...); unknown != "" {
		return []cluster.Problem{{
			Text:   unknown,
			Fix:    "try again in a minute",
			Accept: cluster.AcceptMemory,
			Code:   cluster.NotEnoughMemory,
		}}
	}

	if len(left) == 0 {
		return nil
	}
	var free []string
	rooms := freeMemoryByNode(s)
	for _, n := range s.Nodes {
		if n.Name != except && n.Usable() {
			free = append(free, fmt.Sprintf("%s on %s", human.Size(rooms[n.Name]), n.Name))
		}
	}
	if free == nil {
		free = []string{"none"}
	}
	return []cluster.Problem{{Text: "no other node has enough memory for " + WithMemory(left),
		Fix: "free: " + strings.Join(free, ", ") + "; " + fix, Accept: cluster.AcceptMemory, Code: cluster.NotEnoughMemory}}
}
