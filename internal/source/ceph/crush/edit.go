package crush

import "slices"

// WithRack returns the layout after a host was moved into a rack below the root "default".
func (l Layout) WithRack(host, rack string) Layout {
	l.OSDs = slices.Clone(l.OSDs)
	for i, o := range l.OSDs {
		if o.In(HostDomain) == host {
			l.OSDs[i].Buckets = []Bucket{{HostDomain, host}, {"rack", rack}, {"root", "default"}}
		}
	}
	return l
}

// WithSize returns the layout after the number of copies of a pool has grown. The last part of its rule places the new copies.
func (l Layout) WithSize(pool string, from, to int) Layout {
	return l.withPool(pool, func(p *Pool) {
		p.Used *= float64(to) / float64(from)
		if len(p.Parts) > 0 {
			p.Parts[len(p.Parts)-1].Copies += to - from
		}
	})
}

// WithPlacement returns the layout after a pool has got a simple rule.
func (l Layout) WithPlacement(pool string, to Placement) Layout {
	return l.withPool(pool, func(p *Pool) {
		simple := Part{Root: "default", Class: to.Class, Domain: to.Domain, PerDomain: 1, Leaf: to.Domain}
		for _, part := range p.Parts {
			simple.Copies += part.Copies
		}
		p.Parts = []Part{simple}
	})
}

func (l Layout) withPool(name string, edit func(*Pool)) Layout {
	l.Pools = slices.Clone(l.Pools)
	for i := range l.Pools {
		if p := &l.Pools[i]; p.Name == name {
			p.Parts = slices.Clone(p.Parts)
			edit(p)
		}
	}
	return l
}

// WithOSD returns the layout after a host has got an empty OSD. A host without OSDs appears below the root "default".
func (l Layout) WithOSD(host, class string, size float64) Layout {
	const bytesOfWeight = 1 << 40
	added := OSD{Class: class, Up: true, Size: size, Weight: size / bytesOfWeight, Buckets: []Bucket{{HostDomain, host}, {"root", "default"}}}
	for _, o := range l.OSDs {
		added.ID = max(added.ID, o.ID+1)
		if o.In(HostDomain) == host {
			added.Buckets = o.Buckets
		}
	}
	l.OSDs = append(slices.Clone(l.OSDs), added)
	return l
}

// ClassesOf returns the sorted device classes of the OSDs that can hold data of a pool.
func (l Layout) ClassesOf(pool Pool) (classes []string) {
	for _, o := range l.OSDs {
		if slices.ContainsFunc(pool.Parts, func(p Part) bool { return p.Takes(o) }) {
			classes = append(classes, o.Class)
		}
	}
	slices.Sort(classes)
	return slices.Compact(classes)
}
