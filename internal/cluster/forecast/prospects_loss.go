package forecast

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// FailoverOf returns what happens to a guest if its node fails, or the zero value if it should not run. The reasons are only those of the
// guest itself. They cover each node that the HA manager may choose, because its choice changes with the load.
func (p *Prospects) FailoverOf(g pve.Guest) Guest {
	if p.failovers == nil {
		p.failovers = map[string]Guest{}
		f := newForecaster(withWorkingAgents(p.State))
		f.triesAllNodes = true
		for _, n := range p.Nodes {
			for _, lost := range f.guests([]string{n.Name}) {
				p.failovers[lost.ID] = lost
			}
		}
	}
	return p.failovers[g.SID()]
}

// withWorkingAgents returns a state in which each HA agent reports, and no guest is frozen. A configuration outlasts such a fault, which
// would hide that it takes a failover away.
func withWorkingAgents(s cluster.State) cluster.State {
	ha := *s.HA
	s.HA = &ha
	ha.LRMs = slices.Clone(ha.LRMs)
	for i := range ha.LRMs {
		ha.LRMs[i].Updated = ha.Updated
	}

	ha.Services = slices.Clone(ha.Services)
	for i, v := range ha.Services {
		if v.State == pve.HAServiceFreeze {
			ha.Services[i].State = pve.HAServiceStarted
		}
	}
	return s
}

// Nodes returns the nodes on which HA can start the guest.
func (g Guest) Nodes() []string {
	if g.Candidates == nil && g.Target != "" {
		return []string{g.Target}
	}
	return g.Candidates
}

// Setbacks returns the issues that make the loss of its node worse for a guest than in the forecast old. A guest without a Target starts
// again with its node. That is better than a move to where it cannot start, because a person has to undo that.
func (g Guest) Setbacks(old Guest) (all []Issue) {
	staysInBoth := g.Target == "" && old.Target == ""
	wasStranded := old.Target != "" && old.Outcome == StaysOff
	if staysInBoth || wasStranded {
		return nil
	}
	for _, i := range g.Reasons {
		covers := func(had Issue) bool { return had.Code == i.Code && worse(had.outcome, i.outcome) == had.outcome }
		if i.outcome != OutcomeUnknown && (old.Target == "" || !slices.ContainsFunc(old.Reasons, covers)) {
			all = append(all, i)
		}
	}
	return all
}

// A Casualty is a pool of Ceph or a guest that stops if a node fails, although it is not only on that node.
type Casualty struct {
	Issue
	Guest pve.Guest // the zero value for the pool itself
	Pool  string    // "" for a reset by the watchdog
	Lost  []string  // the loss of each of these nodes stops it
}

type casualtyKey struct {
	vmid int
	pool string
}

// NewCasualties returns what the loss of more nodes stops than before. It needs Votes for quorum, and Ceph.Pools for the pools.
func (p *Prospects) NewCasualties(before *Prospects) (all []Casualty) {
	_, had := before.casualties()
	after, _ := p.casualties()
	for _, c := range after {
		if old := had[casualtyKey{c.Guest.VMID, c.Pool}]; old == nil || len(c.Lost) > len(old.Lost) {
			all = append(all, *c)
		}
	}
	return all
}

// casualties plays the loss of each node. Guests that are off count too, so that a start alone adds none.
func (p *Prospects) casualties() (all []*Casualty, byKey map[casualtyKey]*Casualty) {
	byKey = map[casualtyKey]*Casualty{}
	for _, n := range p.Nodes {
		for _, c := range slices.Concat(p.resetsAfter(n), p.stoppedPoolsAfter(n)) {
			key := casualtyKey{c.Guest.VMID, c.Pool}
			if byKey[key] == nil {
				byKey[key] = &c
				all = append(all, &c)
			}
			byKey[key].Lost = append(byKey[key].Lost, n.Name)
		}
	}
	return all, byKey
}

// resetsAfter returns the guests of the nodes that reset themselves after a loss. Without quorum, an HA agent that has a started guest
// lets its watchdog expire. A new service arms it also if it is to be stopped, because it begins in the state request_stop. The HA master
// closes its own watchdog (lost_manager_lock in PVE::HA::CRM).
func (p *Prospects) resetsAfter(lost cluster.Node) (all []Casualty) {
	if p.Votes == nil || !lost.Online {
		return nil
	}
	reasons, _ := QuorumLoss(p.State, lost.Name)
	if reasons == nil {
		return nil
	}

	isArmed := map[string]bool{}
	for node, services := range p.forecaster.onNode {
		isArmed[node] = slices.ContainsFunc(services, func(v *service) bool { return v.guest.IsOn() || !p.known[v.SID] })
	}
	for _, g := range p.Guests {
		if g.Node != lost.Name && isArmed[g.Node] && !p.IsOffline(g.Node) {
			text := g.Node + " has an HA guest, so it resets itself without quorum"
			all = append(all, Casualty{Guest: g, Issue: Issue{Code: cluster.QuorumWouldBeLost, Text: text, Fix: reasons[0].Fix}})
		}
	}
	return all
}

// stoppedPoolsAfter returns the pools that a loss leaves with fewer copies than min_size, and the guests with a disk in them.
func (p *Prospects) stoppedPoolsAfter(lost cluster.Node) (all []Casualty) {
	if !p.Ceph.Runs() || len(p.Nodes) == 1 {
		return nil
	}
	for _, pool := range p.Ceph.Pools {
		copies := mostCopiesOn(p.Ceph, pool.Name, lost.Name)
		if copies == 0 || pool.Size-copies >= pool.MinSize {
			continue
		}

		c := Casualty{Pool: pool.Name, Issue: Issue{Code: cluster.PGsWouldGoOffline, Fix: "keep minSize below size",
			Text: fmt.Sprintf("pool %s needs %d of its %d copies, and one node can have %d", pool.Name, pool.MinSize, pool.Size, copies)}}
		if copies > 1 {
			c.Fix = "use failureDomain: host"
		}
		all = append(all, c)

		for _, c.Guest = range p.Guests {
			if HasDiskInPool(p.Failover, c.Guest, pool.Name) {
				all = append(all, c)
			}
		}
	}
	return all
}

// HasDiskInPool reports whether a guest has a disk in a pool of the cluster's own Ceph, or with "" in any of its pools.
func HasDiskInPool(f *pve.Failover, g pve.Guest, pool string) bool {
	return slices.ContainsFunc(f.Guests[g.VMID].Needs, func(n pve.Need) bool {
		s := f.StorageOf(n)
		return n.Kind == pve.NeedVolume && s.InOwnCeph() && slices.Contains([]string{"", s.Pool, s.DataPool}, pool)
	})
}
