package forecast

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// A Shortage is a part of the rule of a pool that has fewer places than copies.
type Shortage struct {
	crush.Part
	Pool   string
	Places int
}

// NewShortages returns the pools that lack places for more copies after a change of the layout than before it.
func NewShortages(before, after *crush.Layout) (all []Shortage) {
	had := shortages(before)
	for _, s := range shortages(after) {
		isOld := func(old Shortage) bool { return old.Pool == s.Pool && old.Copies-old.Places >= s.Copies-s.Places }
		if !slices.ContainsFunc(had, isOld) {
			all = append(all, s)
		}
	}
	return all
}

func shortages(l *crush.Layout) (all []Shortage) {
	for _, pool := range l.Pools {
		for _, part := range pool.Parts {
			places := 0
			for _, d := range domainsOf(l, part) {
				places += d.places
			}
			if places < part.Copies {
				all = append(all, Shortage{Part: part, Pool: pool.Name, Places: places})
			}
		}
	}
	return all
}

// A weighedDomain is a failure domain with the OSDs that a part of a rule can choose in it.
type weighedDomain struct {
	domain
	osds []crush.OSD
}

// domainsOf returns the failure domains of a part. CRUSH does not choose an OSD that is in no bucket of the type, such as a rack.
func domainsOf(l *crush.Layout, part crush.Part) (all []weighedDomain) {
	numbers := numbering{}
	leaves := map[string]bool{}
	for _, o := range l.OSDs {
		if !part.Takes(o) || part.Domain != crush.OSDDomain && o.In(part.Domain) == "" {
			continue
		}
		i := numbers.of(bucketOf(o, part.Domain))
		if i == len(all) {
			all = append(all, weighedDomain{})
		}

		d := &all[i]
		d.osds = append(d.osds, o)
		d.weight += o.Weight
		if leaf := bucketOf(o, part.Leaf); !leaves[leaf] {
			leaves[leaf] = true
			d.places = min(d.places+1, part.PerDomain)
		}
	}
	return all
}

// FillAfter returns how full the fullest OSD that receives data would be after a change of the layout, as a fraction. It is 0 if no OSD
// receives data.
func FillAfter(before, after *crush.Layout) (fill float64) {
	was, will := expectedUse(before), expectedUse(after)
	for _, o := range before.OSDs {
		const rounding = 1 << 20 // bytes
		if more := will[o.ID] - was[o.ID]; more > rounding && o.Size > 0 {
			fill = max(fill, (o.Used+more)/o.Size)
		}
	}
	return fill
}

// expectedUse returns the bytes that the rules put on each OSD, by its ID.
func expectedUse(l *crush.Layout) map[int]float64 {
	use := map[int]float64{}
	for _, pool := range l.Pools {
		copies := 0
		for _, part := range pool.Parts {
			copies += part.Copies
		}

		for _, part := range pool.Parts {
			weighed := domainsOf(l, part)
			var domains []domain
			for _, d := range weighed {
				domains = append(domains, d.domain)
			}
			oneCopy := pool.Used / float64(copies)
			spread(domains, oneCopy*float64(part.Copies), oneCopy)

			for i, d := range weighed {
				for _, o := range d.osds {
					use[o.ID] += domains[i].gets * o.Weight / d.weight
				}
			}
		}
	}
	return use
}

// mostCopiesOn returns how many copies of one placement group the rule of a pool can put on a node. Without a Layout, it assumes the
// default rule.
func mostCopiesOn(c *cluster.Ceph, pool, node string) (copies int) {
	if c.Layout == nil {
		return min(len(c.UpOSDs(node)), 1)
	}
	for _, p := range c.Layout.Pools {
		if p.Name != pool {
			continue
		}
		for _, part := range p.Parts {
			osds := 0
			for _, o := range c.Layout.OSDs {
				if part.Takes(o) && o.In(crush.HostDomain) == node {
					osds++
				}
			}
			switch {
			case part.Domain == crush.OSDDomain:
				copies += min(osds, part.Copies)
			case part.Leaf == crush.OSDDomain:
				copies += min(osds, part.PerDomain)
			default:
				copies += min(osds, 1)
			}
		}
	}
	return copies
}
