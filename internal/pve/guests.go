package pve

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

// A Guest is a VM or a container.
type Guest struct {
	VMID     int
	Kind     string // KindVM or KindContainer
	Name     string
	Node     string
	Status   GuestStatus
	Memory   int64 // bytes that it may use; 0 if that is unknown
	Lock     GuestLock
	Template bool
	Tags     string
	Pool     string // its resource pool, or ""

	MemoryUsed int64 // bytes; 0 if that is unknown
	Balloon    int64 // bytes to which its node shrinks a VM if memory is short; 0 without ballooning, or if that is unknown
}

// MemoryNeeded returns the bytes that the guest needs on a node. A VM without ballooning needs all its memory. The memory of a container is
// only a limit, and a VM with ballooning can shrink. So these two need the memory that they use plus a quarter, but at least g.Balloon and
// at most g.Memory.
func (g Guest) MemoryNeeded() int64 {
	isElastic := g.Kind == KindContainer || g.Balloon > 0
	if !isElastic || g.MemoryUsed <= 0 {
		return g.Memory
	}
	const step = 128 << 20 // round up to 128 MiB, so that messages with this size rarely change
	withMargin := (g.MemoryUsed + g.MemoryUsed/4 + step - 1) / step * step
	return min(max(withMargin, g.Balloon), g.Memory)
}

// ID returns the kind and the VMID of the guest.
func (g Guest) ID() GuestID { return GuestID{Kind: g.Kind, VMID: g.VMID} }

// SID returns the ID of the guest as an HA resource: vm:100, ct:101.
func (g Guest) SID() string { return g.ID().String() }

// Program returns the command of Proxmox VE that manages the guest: qm or pct.
func (g Guest) Program() string {
	if g.Kind == KindContainer {
		return "pct"
	}
	return "qm"
}

// String returns the guest as people see it: vm:100 (mail).
func (g Guest) String() string { return g.ID().Named(g.Name) }

// Guest returns the guest of a row that has the type KindVM or KindContainer.
func (r *Resource) Guest() Guest {
	return Guest{
		VMID:       int(r.VMID.V),
		Kind:       r.Type,
		Name:       string(r.Name),
		Node:       r.Node,
		Status:     GuestStatus(r.Status),
		Memory:     r.MaxMem.V,
		MemoryUsed: r.Mem.V,
		Lock:       GuestLock(r.Lock),
		Template:   r.Template.V,
		Tags:       string(r.Tags),
		Pool:       string(r.Pool),
	}
}

// Guests returns the guests among the rows, ordered by VMID.
func Guests(rows []Resource) []Guest {
	var out []Guest
	for _, r := range rows {
		if r.Type == KindVM || r.Type == KindContainer {
			out = append(out, r.Guest())
		}
	}
	slices.SortFunc(out, func(a, b Guest) int { return a.VMID - b.VMID })
	return out
}

// ReadGuests reads the guests of the whole cluster. Their numbers are up to ten seconds old.
func ReadGuests(ctx context.Context, api API) ([]Guest, error) {
	rows, err := readAllRows(ctx, api, "/cluster/resources?type=vm", (*Resource).check)
	return Guests(rows), err
}

// ReadNodeGuests reads the current guests of one node. If only the containers cannot be read, it returns the VMs with the error.
func ReadNodeGuests(ctx context.Context, api API, node string) ([]Guest, error) {
	var all []Resource
	for _, kind := range []string{KindVM, KindContainer} {
		rows, err := readAllRows(ctx, api, NodePath(node, kind), func(r *Resource) bool {
			r.ID = GuestID{Kind: kind, VMID: int(r.VMID.V)}.Label()
			r.Type = kind
			r.Node = node
			return r.check()
		})
		if err != nil {
			return Guests(all), err
		}
		all = append(all, rows...)
	}
	return Guests(all), nil
}

// The memory that a node needs for an OSD (the default of osd_memory_target), and for its own services.
const (
	osdMemory  = 4 << 30
	hostMemory = 2 << 30
)

// FreeMemory returns the bytes that a node has for more guests. promised is the memory that the guests on the node need.
//
// It takes the higher of two estimates. The first is the memory that is not in use. The second is what remains after the needs of the
// guests, the OSDs and the node itself. The first alone would be too low with ZFS, whose cache counts as used although it shrinks on
// demand.
func FreeMemory(memory, used, promised int64, osds int) int64 {
	return max(memory-used, memory-hostMemory-promised-int64(osds)*osdMemory, 0)
}

// Place distributes guests by the memory that they need: the largest first, each to the node with the most free memory. free has the bytes
// by node. to has the chosen node by VMID, and left has the guests that do not fit on any node.
func Place(guests []Guest, free map[string]int64) (to map[int]string, left []Guest) {
	to = map[int]string{}
	free = maps.Clone(free)
	largestFirst := slices.Clone(guests)
	slices.SortStableFunc(largestFirst, func(a, b Guest) int { return cmp.Compare(b.MemoryNeeded(), a.MemoryNeeded()) })

	for _, g := range largestFirst {
		best := ""
		for _, n := range slices.Sorted(maps.Keys(free)) {
			hasMostMemory := best == "" || free[n] > free[best]
			if g.MemoryNeeded() <= free[n] && hasMostMemory {
				best = n
			}
		}
		if best == "" {
			left = append(left, g)
			continue
		}
		to[g.VMID] = best
		free[best] -= g.MemoryNeeded()
	}
	return to, left
}
