package forecast

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
)

// A placement is the set of OSDs over which one part of a CRUSH rule distributes copies. Pools with the same rule and size share it. The
// slices osds, held, domains and leaves have one element for each of these OSDs.
type placement struct {
	crush.Part
	pools   []string
	raw     float64   // bytes that the pools store here, including all copies
	osds    []int     // index of the OSD in crush.Layout.OSDs
	held    []float64 // bytes of this placement on the OSD
	domains []int     // number of the OSD's failure domain, from 0
	leaves  []int     // number of the OSD's leaf bucket, from 0; each such bucket holds at most one copy
}

// A rebuilder estimates rebuilds. CRUSH fills OSDs by their weights, so the real use of an OSD can differ by some percent.
type rebuilder struct {
	*crush.Layout
	placements []*placement
}

func newRebuilder(l *crush.Layout) rebuilder {
	r := rebuilder{Layout: l}
	for _, pool := range l.Pools {
		copies := 0
		for _, part := range pool.Parts {
			copies += part.Copies
		}
		for _, part := range pool.Parts {
			p := r.placementOf(part)
			p.pools = append(p.pools, pool.Name)
			// Each part gets its share of the pool's bytes. An empty pool counts as 1 byte, so that divideUse does not divide by zero.
			p.raw += max(pool.Used, 1) * float64(part.Copies) / float64(copies)
		}
	}
	r.divideUse()
	return r
}

// placementOf returns the placement of a part of a CRUSH rule. It creates the placement if it does not exist yet.
func (r *rebuilder) placementOf(part crush.Part) *placement {
	if p, known := lookup.First(r.placements, func(p *placement) bool { return p.Part == part }); known {
		return p
	}
	p := &placement{Part: part}
	domains := numbering{}
	leaves := numbering{}
	for i, o := range r.OSDs {
		if part.Takes(o) {
			p.osds = append(p.osds, i)
			p.domains = append(p.domains, domains.of(bucketOf(o, part.Domain)))
			p.leaves = append(p.leaves, leaves.of(bucketOf(o, part.Leaf)))
		}
	}
	r.placements = append(r.placements, p)
	return p
}

// A numbering assigns the numbers 0, 1, 2, … to names, in the order of their first use.
type numbering map[string]int

func (n numbering) of(name string) int {
	if _, known := n[name]; !known {
		n[name] = len(n)
	}
	return n[name]
}

// bucketOf returns the name of the CRUSH bucket of a type, such as host, that contains an OSD. If there is none, it returns the name of the
// OSD.
func bucketOf(o crush.OSD, kind string) string {
	if name := o.In(kind); name != "" {
		return name
	}
	return pve.OSDID(o.ID).String()
}

// divideUse estimates how many bytes each placement has on each OSD. It divides the data by the CRUSH weights, and then scales the shares
// to the real use of each OSD. The use of an OSD that is down is unknown, so its shares are not scaled.
func (r *rebuilder) divideUse() {
	expected := make([]float64, len(r.OSDs))
	for _, p := range r.placements {
		weight := 0.0
		for _, i := range p.osds {
			weight += r.OSDs[i].Weight
		}
		for _, i := range p.osds {
			share := p.raw * r.OSDs[i].Weight / weight
			p.held = append(p.held, share)
			expected[i] += share
		}
	}

	for _, p := range r.placements {
		for k, i := range p.osds {
			if o := r.OSDs[i]; o.Up {
				p.held[k] *= o.Used / expected[i]
			}
		}
	}
}

// rebuild estimates the rebuild after a loss of OSDs. An OSD counts as lost if the function fails returns true for it, or if it is down
// already. There is one result for each device class that receives copies or stays degraded.
func (r rebuilder) rebuild(fails func(crush.OSD) bool) (all []cluster.Rebuild) {
	lost := make([]bool, len(r.OSDs))
	for i, o := range r.OSDs {
		lost[i] = !o.Up || fails(o)
	}

	// resultOf returns the entry of all for a device class, and adds it if it is missing.
	resultOf := func(class string) *cluster.Rebuild {
		i := slices.IndexFunc(all, func(b cluster.Rebuild) bool { return b.Class == class })
		if i < 0 {
			i = len(all)
			all = append(all, cluster.Rebuild{Class: class, Limit: r.BackfillFull})
		}
		return &all[i]
	}

	added := make([]float64, len(r.OSDs)) // bytes that each OSD receives
	for _, p := range r.placements {
		firstLost := slices.IndexFunc(p.osds, func(i int) bool { return lost[i] })
		if firstLost < 0 {
			continue
		}
		if allHavePlace := r.move(p, lost, added); !allHavePlace {
			result := resultOf(r.OSDs[p.osds[firstLost]].Class)
			result.Degraded = append(result.Degraded, p.pools...)
		}
	}

	for i, o := range r.OSDs {
		if added[i] > 0 {
			result := resultOf(o.Class)
			result.Fill = max(result.Fill, (o.Used+added[i])/o.Size)
		}
	}
	slices.SortFunc(all, func(a, b cluster.Rebuild) int { return cmp.Compare(a.Class, b.Class) })
	return all
}

// A domain has the sums for one failure domain, such as a host, while the rebuild of one placement is estimated.
type domain struct {
	weight float64 // of its remaining OSDs
	held   float64 // bytes on its remaining OSDs
	lost   float64 // bytes on its lost OSDs
	places int     // how many copies of one placement group it can still hold
	gets   float64 // bytes that it receives in the rebuild
}

// move distributes the bytes that a placement has on lost OSDs over its remaining OSDs. It adds the bytes that each OSD receives to the
// slice added. The slices lost and added are indexed like the OSDs of the layout. The result says whether the CRUSH rule still finds a
// place for each copy.
func (r rebuilder) move(p *placement, lost []bool, added []float64) bool {
	domains := make([]domain, slices.Max(p.domains)+1)
	hasOSD := make([]bool, len(p.osds)) // whether a leaf bucket has an OSD left, by its number
	var total, missing float64
	places := 0

	// Sum up what each domain has lost and what it has left.
	for k, i := range p.osds {
		d := &domains[p.domains[k]]
		total += p.held[k]
		if lost[i] {
			d.lost += p.held[k]
			missing += p.held[k]
			continue
		}
		d.weight += r.OSDs[i].Weight
		d.held += p.held[k]
		if !hasOSD[p.leaves[k]] && d.places < p.PerDomain {
			d.places++
			places++
		}
		hasOSD[p.leaves[k]] = true
	}

	// Decide how many bytes each domain receives. If the rule needs all domains, a lost copy is rebuilt in its own domain.
	if needsAllDomains := len(domains)*p.PerDomain <= p.Copies; needsAllDomains {
		for i := range domains {
			domains[i].gets = domains[i].lost
		}
	} else {
		spread(domains, missing, total/float64(p.Copies))
	}

	// Within a domain, the remaining OSDs share these bytes by their weights.
	for k, i := range p.osds {
		if d := domains[p.domains[k]]; !lost[i] && d.places > 0 {
			added[i] += d.gets * r.OSDs[i].Weight / d.weight
		}
	}
	return places >= p.Copies
}

// spread divides bytes among the domains by their weights. oneCopy is the size of one copy of all data. A domain holds at most that much
// for each of its places.
func spread(domains []domain, bytes, oneCopy float64) {
	room := func(d domain) float64 { return float64(d.places)*oneCopy - d.held - d.gets }
	const enough = 1 // byte; less than this is a rounding error

	// What a full domain cannot take is divided among the others in the next round. So one round for each domain is sufficient.
	for range domains {
		weight := 0.0
		for _, d := range domains {
			if room(d) > enough {
				weight += d.weight
			}
		}
		if weight == 0 || bytes < enough {
			return
		}

		share := bytes / weight
		for i, d := range domains {
			if room(d) > enough {
				more := min(share*d.weight, room(d))
				domains[i].gets += more
				bytes -= more
			}
		}
	}
}

// WorstRebuilds tries the loss of each OSD and of each host. For each device class and each of these two kinds of loss, it returns the
// rebuild with the highest Fill. It omits losses after which Ceph moves nothing.
func WorstRebuilds(l *crush.Layout) (all []cluster.Rebuild) {
	r := newRebuilder(l)
	add := func(loss string, fails func(crush.OSD) bool) {
		for _, b := range r.rebuild(fails) {
			i := slices.IndexFunc(all, func(have cluster.Rebuild) bool { return have.Class == b.Class && have.Loss == loss })
			if i >= 0 {
				all[i].Fill = max(all[i].Fill, b.Fill)
			} else if b.Fill > 0 {
				all = append(all, cluster.Rebuild{Class: b.Class, Loss: loss, Fill: b.Fill, Limit: b.Limit})
			}
		}
	}

	hosts := map[string]bool{}
	for _, o := range l.OSDs {
		if o.Up && o.Weight > 0 {
			add(crush.OSDDomain, func(other crush.OSD) bool { return other.ID == o.ID })
			hosts[o.In(crush.HostDomain)] = true
		}
	}
	delete(hosts, "")
	for _, host := range slices.Sorted(maps.Keys(hosts)) {
		add(crush.HostDomain, func(o crush.OSD) bool { return o.In(crush.HostDomain) == host })
	}
	return all
}

// SetLayout stores the OSDs and rules of l in c, together with their WorstRebuilds.
func SetLayout(c *cluster.Ceph, l *crush.Layout) {
	c.Layout = l
	c.Rebuilds = WorstRebuilds(l)
}

// FillWithout returns how full the fullest OSD that receives copies would be if some OSDs were removed, as a fraction. It is 0 if no copy
// moves.
func FillWithout(l *crush.Layout, leaving []int) float64 {
	fill := 0.0
	for _, r := range newRebuilder(l).rebuild(func(o crush.OSD) bool { return slices.Contains(leaving, o.ID) }) {
		fill = max(fill, r.Fill)
	}
	return fill
}
