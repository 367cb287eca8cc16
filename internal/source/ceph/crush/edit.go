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
