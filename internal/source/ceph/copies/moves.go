package copies

import (
	"slices"

	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// noOSD is the ID that Ceph lists for a missing chunk among the OSDs of an erasure-coded placement group.
const noOSD = 1<<31 - 1

// isInPlace reports whether each OSD that CRUSH has chosen for the placement group has a complete copy of it.
func (p PG) isInPlace() bool {
	if !p.isSettled() || p.isDamaged() || p.hasState("backfilling", "backfill_wait", "backfill_toofull") || len(p.Up) == 0 {
		return false
	}
	// Each OSD that CRUSH has chosen (Up) must already serve the placement group (Acting).
	return !slices.ContainsFunc(p.Up, func(id int) bool { return id != noOSD && !slices.Contains(p.Acting, id) })
}

// AtRest reports whether Ceph has finished moving data: each OSD that CRUSH has chosen has its copy, and CRUSH has chosen no OSD in
// leaving.
//
// Copies can be missing even then. CRUSH gives up after 50 tries, so it can fail to find a host whose usable weight is much smaller than
// that of the other hosts. The placement group then stays undersized, or it stays clean and remapped with a copy on an OSD that is out.
func (c Cluster) AtRest(leaving []int) bool {
	for _, p := range c.PGs {
		if !p.isInPlace() || slices.ContainsFunc(p.Up, func(id int) bool { return slices.Contains(leaving, id) }) {
			return false
		}
	}
	return len(c.PGs) > 0
}

// Undersized counts the placement groups that have fewer copies than the size of their pool. Copies on OSDs that are down or in leaving
// do not count.
func (c Cluster) Undersized(leaving []int) int {
	running := c.Up()
	n := 0
	for _, pool := range c.Pools {
		for _, p := range c.PGs {
			if int64(p.pool()) == pool.ID && p.countCopies(leaving, running) < pool.Size {
				n++
			}
		}
	}
	return n
}

// Stranded counts the placement groups that cannot give up their copy on an OSD in leaving, because CRUSH has chosen fewer running OSDs for
// them than they have copies.
func (c Cluster) Stranded(leaving []int) int {
	running := c.Up()
	n := 0
	for _, p := range c.PGs {
		current := p.countCopies(nil, running)
		hasCopyOnLeaving := p.countCopies(leaving, running) < current
		if hasCopyOnLeaving && p.chosenPlaces(running) < current {
			n++
		}
	}
	return n
}

// chosenPlaces counts the running OSDs that CRUSH has chosen for a placement group, whether or not they have a copy yet.
func (p PG) chosenPlaces(running []int) int {
	return PG{Acting: p.Up}.countCopies(nil, running)
}

// Growth estimates how many bytes each OSD will gain through the moves that Ceph has already planned, by the ID of the OSD. The number is
// negative for an OSD that loses data.
func (c Cluster) Growth(l *crush.Layout) map[int]float64 {
	sizes := c.copySizes(l)
	growth := map[int]float64{}
	for _, p := range c.PGs {
		for _, id := range p.Up {
			if !slices.Contains(p.Acting, id) {
				growth[id] += sizes[p.pool()]
			}
		}
		for _, id := range p.Acting {
			if !slices.Contains(p.Up, id) {
				growth[id] -= sizes[p.pool()]
			}
		}
	}
	return growth
}

// BytesDown estimates the total size of the copies that have no place. A placement group has such copies if CRUSH has chosen fewer running
// OSDs for it than the size of its pool.
func (c Cluster) BytesDown(l *crush.Layout) float64 {
	sizes := c.copySizes(l)
	running := c.Up()
	bytes := 0.0
	for _, pool := range c.Pools {
		for _, p := range c.PGs {
			if int64(p.pool()) == pool.ID {
				missing := max(pool.Size-p.chosenPlaces(running), 0)
				bytes += float64(missing) * sizes[p.pool()]
			}
		}
	}
	return bytes
}

// copySizes estimates the bytes of one copy of a placement group, by the ID of its pool.
//
// The usage that Ceph reports for a pool can be too low, because it can omit OSDs that are down or out. So that usage is used only to
// compare the pools with each other. All sizes are then scaled by one factor, so that the copies on the OSDs that are up and in add up to
// the used bytes of these OSDs.
func (c Cluster) copySizes(l *crush.Layout) map[int]float64 {
	sizes := c.reportedCopySizes(l)
	onOSD := map[int]float64{}
	for _, p := range c.PGs {
		for _, id := range p.Acting {
			onOSD[id] += sizes[p.pool()]
		}
	}

	var used, reported float64
	for _, o := range l.OSDs {
		if o.Up && o.Weight > 0 {
			used += o.Used
			reported += onOSD[o.ID]
		}
	}

	for pool := range sizes {
		sizes[pool] *= used / max(reported, 1)
	}
	return sizes
}

// reportedCopySizes divides the reported usage of each pool by the number of copies of all its placement groups. The key is the pool's
// ID.
func (c Cluster) reportedCopySizes(l *crush.Layout) map[int]float64 {
	groups := map[int]int{}
	for _, p := range c.PGs {
		groups[p.pool()]++
	}
	used := map[string]float64{}
	for _, pool := range l.Pools {
		used[pool.Name] = pool.Used
	}
	sizes := map[int]float64{}
	for _, pool := range c.Pools {
		id := int(pool.ID)
		sizes[id] = used[pool.Name] / float64(max(groups[id]*pool.Size, 1))
	}
	return sizes
}
