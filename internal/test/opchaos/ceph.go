package opchaos

import (
	"time"
)

// ceph has an OSD on each node, a monitor and a manager on the first three, and one pool with three copies, of which two must be
// up. Without hosts, the cluster has no Ceph.
type ceph struct {
	w     *world
	hosts []*cephHost
	flags map[string]bool

	quorumSince time.Duration // 0 without quorum of the monitors
	changedAt   time.Duration // of the OSD map
	healedAt    time.Duration
	stored      string // last state of the placement groups that the monitors have got
	staleUntil  time.Duration
}

type cephHost struct {
	node      *node
	hasMon    bool
	runs      bool          // ceph.target
	since     time.Duration // of runs
	up, in    bool          // in the OSD map
	downSince time.Duration
	noout     bool // the flag of its CRUSH bucket

	monBroken, osdBroken bool
}

const (
	monStartTime   = 5 * time.Second
	osdStartTime   = 15 * time.Second
	peeringTime    = 4 * time.Second
	recoveryTime   = 30 * time.Second
	heartbeatGrace = 25 * time.Second
	firstReport    = 20 * time.Second // of a new manager
	downOutTime    = 10 * time.Minute
)

func (c *ceph) host(n *node) *cephHost {
	return find(c.hosts, func(h *cephHost) bool { return h.node == n })
}

func (c *ceph) monRuns(h *cephHost) bool {
	return h.hasMon && h.runs && !h.monBroken && c.w.now-h.since >= monStartTime
}

func (c *ceph) osdRuns(h *cephHost) bool {
	return h.runs && !h.osdBroken && c.w.now-h.since >= osdStartTime
}

func (c *ceph) hasQuorum() bool { return count(c.hosts, c.monRuns) >= 2 }

func (c *ceph) startDaemons(n *node) {
	if h := c.host(n); h != nil {
		h.runs = true
		h.since = c.w.now
	}
}

// stopDaemons stops those of a node. An OSD that stops normally asks the monitors to mark it down.
func (c *ceph) stopDaemons(n *node, normally bool) {
	h := c.host(n)
	if h == nil || !h.runs {
		return
	}
	if normally && c.hasQuorum() && !c.flags["nodown"] {
		c.mark(h, false)
	}
	h.runs = false
	h.since = c.w.now
}

func (c *ceph) mark(h *cephHost, up bool) {
	h.up = up
	h.in = h.in || up
	h.downSince = c.w.now
	c.changedAt = c.w.now
	c.healedAt = c.w.now + recoveryTime
}

func (c *ceph) tick() {
	now := c.w.now
	if !c.hasQuorum() {
		c.quorumSince = 0
		return
	}
	if c.quorumSince == 0 {
		c.quorumSince = now
		c.staleUntil = now + firstReport
	}
	reporters := count(c.hosts, c.osdRuns)
	for _, h := range c.hosts {
		switch runs := c.osdRuns(h); {
		case runs && (!h.up || h.downSince < h.since):
			c.mark(h, true)
		case !runs && h.up && reporters >= 2 && !c.flags["nodown"] && now-max(h.since, c.quorumSince) >= heartbeatGrace:
			c.mark(h, false)
		case !h.up && h.in && !c.flags["noout"] && !h.noout && now-max(h.downSince, c.quorumSince) >= downOutTime:
			c.w.note("%s: its OSD is marked out", h.node.name)
			h.in = false
			c.healedAt = now + 10*recoveryTime
		}
	}
	if now >= c.staleUntil {
		c.stored = c.pgState()
	}
}

// States of placement groups.
const (
	pgClean      = "active+clean"
	pgRecovering = "active+recovering+degraded"
	pgDegraded   = "active+undersized+degraded"
	pgPeering    = "peering"
	pgInactive   = "undersized+degraded+peered"
)

// pgState is the state of the worst placement group.
func (c *ceph) pgState() string {
	up := count(c.hosts, func(h *cephHost) bool { return h.up })
	down := count(c.hosts, func(h *cephHost) bool { return h.in && !h.up })
	switch {
	case count(c.hosts, func(h *cephHost) bool { return h.up && !c.osdRuns(h) }) > 0, c.w.now-c.changedAt < peeringTime:
		return pgPeering
	case down > 1 || up < 2:
		return pgInactive
	case down == 1 || up < 3:
		return pgDegraded
	case c.w.now < c.healedAt:
		return pgRecovering
	}
	return pgClean
}

// serves reports whether guests can read and write.
func (c *ceph) serves() bool {
	if !c.hasQuorum() || c.flags["pause"] {
		return false
	}
	state := c.pgState()
	return state != pgPeering && state != pgInactive
}
