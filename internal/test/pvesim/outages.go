package pvesim

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// An OutageKind is a way in which the users of a cluster are disturbed.
type OutageKind string

// The kinds of outages. Each one completes a sentence about its subject.
const (
	GuestStops    OutageKind = "stops"
	GuestStarts   OutageKind = "starts"
	GuestMoves    OutageKind = "moves"
	GuestRestarts OutageKind = "restarts" // a container that moves
	GuestHangs    OutageKind = "hangs"    // its disk does not answer
	GuestOffline  OutageKind = "loses its network"
	GuestStranded OutageKind = "cannot start again" // its node or its storage no longer allows its disk
	PoolInactive  OutageKind = "has inactive PGs"
	CephFull      OutageKind = "is too full to recover"
	NodeReset     OutageKind = "is reset"

	OtherCephOffered OutageKind = "gets another release of Ceph with its next upgrade"
)

// An Outage is what really happens in the simulation, whether or not an API shows it.
type Outage struct {
	Kind    OutageKind
	Subject string // vm:100, ct:101, a pool, a node, or Ceph
}

func (o Outage) String() string { return o.Subject + " " + string(o.Kind) }

// outageWatch has the outages since WatchOutages.
type outageWatch struct {
	lasting []Outage        // in the last second
	guests  map[int]process // in the last second
	up      map[*node]bool  // in the last second
	began   map[Outage]time.Time
}

// WatchOutages starts to record the outages that begin from now on, and forgets the earlier ones.
func (c *Cluster) WatchOutages() {
	c.update(func() {
		c.watch = &outageWatch{began: map[Outage]time.Time{}}
		c.tickOutages()
		clear(c.watch.began)
	})
}

// Outages returns when each outage since WatchOutages has first begun.
func (c *Cluster) Outages() map[Outage]time.Time {
	return read(c, func() map[Outage]time.Time { return maps.Clone(c.watch.began) })
}

// LastingOutages returns those that can be seen now, whenever they have begun.
func (c *Cluster) LastingOutages() []Outage { return read(c, c.lastingOutages) }

func (c *Cluster) tickOutages() {
	w := c.watch
	if w == nil {
		return
	}
	lasting := c.lastingOutages()
	for _, o := range slices.Concat(lasting, c.guestEvents(w.guests), c.resets(w.up)) {
		if _, known := w.began[o]; !known && !slices.Contains(w.lasting, o) {
			w.began[o] = c.now
		}
	}

	w.lasting = lasting
	w.guests = map[int]process{}
	for vmid, p := range c.running {
		w.guests[vmid] = *p
	}
	w.up = map[*node]bool{}
	for _, n := range c.nodes {
		w.up[n] = n.up
	}
}

func (c *Cluster) resets(wasUp map[*node]bool) (all []Outage) {
	for _, n := range c.nodes {
		if wasUp[n] && !n.up {
			all = append(all, Outage{NodeReset, n.name})
		}
	}
	return all
}

// guestEvents compares the processes of the guests with earlier ones.
func (c *Cluster) guestEvents(before map[int]process) (all []Outage) {
	for vmid, g := range c.live.guests {
		old, ran := before[vmid]
		switch p := c.running[vmid]; {
		case !ran && p != nil:
			all = append(all, Outage{GuestStarts, g.sid()})
		case !ran:
		case p == nil || p.pid != old.pid:
			all = append(all, Outage{GuestStops, g.sid()})
		case p.node != old.node:
			all = append(all, Outage{choose(g.lxc, GuestRestarts, GuestMoves), g.sid()})
		}
	}
	return all
}

func (c *Cluster) lastingOutages() (all []Outage) {
	hanging := map[string]bool{}
	if s := c.ceph; s != nil {
		losesWrites := c.losesLargePacketsIn(s.conf["public_network"])
		for _, p := range s.pools {
			hanging[p.name] = losesWrites
			if c.since(p.since) >= peeringTime && !s.poolServes(p, c.now) && !s.peersBriefly(p, c.now) {
				hanging[p.name] = true
				all = append(all, Outage{PoolInactive, p.name})
			}
		}
		if s.fill >= backfillFull {
			all = append(all, Outage{CephFull, "Ceph"})
		}
	}

	for _, n := range c.nodes {
		if n.offersOtherCeph() {
			all = append(all, Outage{OtherCephOffered, n.name})
		}
	}

	c.plugAll()
	for vmid, p := range c.running {
		if g := c.live.guests[vmid]; g != nil {
			for _, kind := range c.outagesOf(g, p.node, hanging) {
				all = append(all, Outage{kind, g.sid()})
			}
		}
	}
	return all
}

// peersBriefly reports whether a pool only pauses for the seconds in which a new OSD joins it.
func (s *cephState) peersBriefly(p *cephPool, now time.Time) bool {
	return s.quorum() != nil && !s.waitsForDeadOSD() && s.unmappedPGs(p) == 0 && s.pgState(p, now) == "peering"
}

// outagesOf returns what disturbs a guest that runs on a node.
func (c *Cluster) outagesOf(g *guestConf, n *node, hangingPools map[string]bool) (kinds []OutageKind) {
	if c.running[g.vmid].isOffline() {
		kinds = append(kinds, GuestOffline)
	}

	for key, value := range g.conf {
		if !diskKeyRE.MatchString(key) || properties(value, "file")["media"] == "cdrom" {
			continue
		}

		s, _ := c.live.volume(value)
		if s == nil || !n.enables(s) || !slices.Contains(s.list("content"), choose(g.lxc, "rootdir", "images")) {
			kinds = append(kinds, GuestStranded)
		}
		if s != nil && s.kind == "rbd" && s.set["monhost"] == "" && (hangingPools[poolOf(s)] || !n.reachesCeph()) {
			kinds = append(kinds, GuestHangs)
		}
	}
	return kinds
}

// offersOtherCeph reports whether the next upgrade of a node would install another release of Ceph.
func (n *node) offersOtherCeph() bool {
	for handle, enabled := range n.repos {
		if release, isCeph := strings.CutPrefix(handle, "ceph-"); isCeph && enabled && n.cephRelease != "" && !strings.HasPrefix(release, n.cephRelease) {
			return true
		}
	}
	return false
}
