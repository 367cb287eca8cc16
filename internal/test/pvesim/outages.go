package pvesim

import (
	"maps"
	"regexp"
	"slices"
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

// lastingOutages returns those that can be seen in the present state.
func (c *Cluster) lastingOutages() (all []Outage) {
	inactive := map[string]bool{}
	if s := c.ceph; s != nil {
		for _, p := range s.pools {
			if c.since(p.since) >= peeringTime && !s.poolServes(p, c.now) && !s.peersBriefly(p, c.now) {
				inactive[p.name] = true
				all = append(all, Outage{PoolInactive, p.name})
			}
		}
		if s.fill >= backfillFull {
			all = append(all, Outage{CephFull, "Ceph"})
		}
	}

	for vmid, p := range c.running {
		if g := c.live.guests[vmid]; g != nil {
			for _, kind := range c.outagesOf(g, p.node, inactive) {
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

var cardKeyRE = regexp.MustCompile(`^net\d+$`)

// outagesOf returns what disturbs a guest that runs on a node.
func (c *Cluster) outagesOf(g *guestConf, n *node, inactivePools map[string]bool) (kinds []OutageKind) {
	for key, value := range g.conf {
		if cardKeyRE.MatchString(key) && !n.connects(properties(value, "model")) {
			kinds = append(kinds, GuestOffline)
		}
		if !diskKeyRE.MatchString(key) || properties(value, "file")["media"] == "cdrom" {
			continue
		}

		s, _ := c.live.volume(value)
		if s == nil || !n.enables(s) || !slices.Contains(s.list("content"), choose(g.lxc, "rootdir", "images")) {
			kinds = append(kinds, GuestStranded)
		}
		if s != nil && s.kind == "rbd" && s.set["monhost"] == "" && (inactivePools[poolOf(s)] || !n.reachesCeph()) {
			kinds = append(kinds, GuestHangs)
		}
	}
	return kinds
}

// connects reports whether the packets of a guest's card reach the switch.
func (n *node) connects(card map[string]string) bool {
	bridge := n.active[card["bridge"]]
	if bridge == nil || len(bridge.ports()) == 0 || truth(card["link_down"]) {
		return false
	}
	return !n.dropsAll(bridge.name, card["tag"] != "", 0)
}
