package chaos

import (
	"fmt"
	"math/bits"
	"slices"
	"time"
)

// Ceph has one pool with three copies, of which two are needed. Its network is not that of corosync.
const (
	poolSize     = 3
	poolMinSize  = 2
	pgCount      = 16
	osdGrace     = 20 * time.Second // until the monitors mark an OSD down that did not say that it stops
	osdOutAfter  = 10 * time.Minute
	minInRatio   = 0.75 // mon_osd_min_in_ratio
	backfillTime = 3 * time.Minute
	electionTime = 15 * time.Second
	mgrTakeover  = 35 * time.Second
)

type cephCluster struct {
	world            *world
	mons, mgrs, osds []*daemon
	pgs              []*placementGroup
	cephState
	electionEnds time.Duration
	keepsOSDsIn  bool // as with a very long mon_osd_down_out_interval; only the demo sets it
}

type cephState struct {
	answers bool // a majority of the monitors runs, and has elected a leader
	leader  *daemon
	mgr     *daemon // the active one
	mgrRuns bool
	noout   bool
}

type daemon struct {
	daemonState
	number int
	name   string
	node   *node
	ranAt  time.Duration
}

type daemonState struct {
	failed    bool
	restarts  bool // on purpose
	flapped   bool // it is down for a minute
	runs      bool
	up, in    bool // in the maps of the monitors
	destroyed bool
}

type placementGroup struct {
	order []*daemon // in which CRUSH tries the OSDs
	pgState
	backfillEnds time.Duration
}

type pgState struct {
	holders   uint64 // a bit for each OSD with a copy
	backfills bool
}

func newCeph(w *world, seed uint64) *cephCluster {
	c := &cephCluster{world: w}
	add := func(all *[]*daemon, name string, n *node) {
		*all = append(*all, &daemon{number: len(*all), name: name, node: n, daemonState: daemonState{runs: true, up: true, in: true}})
	}
	for i, n := range w.nodes {
		if i < 3 {
			add(&c.mons, "mon."+n.name, n)
		}
		if i < 2 {
			add(&c.mgrs, "mgr."+n.name, n)
		}
		for range w.shape.osdsPerNode {
			add(&c.osds, fmt.Sprint("osd.", len(c.osds)), n)
		}
	}
	c.cephState = cephState{answers: true, leader: c.mons[0], mgr: c.mgrs[0], mgrRuns: true}
	r := newRandom(seed, "crush")
	for range pgCount {
		pg := &placementGroup{order: slices.Clone(c.osds)}
		r.Shuffle(len(pg.order), func(i, j int) { pg.order[i], pg.order[j] = pg.order[j], pg.order[i] })
		pg.holders = pg.placement()
		c.pgs = append(c.pgs, pg)
	}
	return c
}

// placement returns the OSDs that should have a copy: those that are in, each on another node.
func (pg *placementGroup) placement() (osds uint64) {
	var nodes uint64
	for _, o := range pg.order {
		if o.in && nodes&(1<<o.node.id) == 0 && bits.OnesCount64(osds) < poolSize {
			osds |= 1 << o.number
			nodes |= 1 << o.node.id
		}
	}
	return osds
}

func (pg *placementGroup) copies(osds uint64) int { return bits.OnesCount64(pg.holders & osds) }

func (c *cephCluster) osdsThat(are func(*daemon) bool) (osds uint64) {
	for _, o := range c.osds {
		if are(o) {
			osds |= 1 << o.number
		}
	}
	return osds
}

func isUp(d *daemon) bool      { return d.up }
func isRunning(d *daemon) bool { return d.runs }

func (c *cephCluster) daemons() []*daemon { return slices.Concat(c.mons, c.mgrs, c.osds) }

func (c *cephCluster) hasMajority() bool { return 2*len(where(c.mons, isRunning)) > len(c.mons) }

// blocked returns whether guests cannot read or write a part of their data. Without monitors, nothing replaces an OSD that has ended.
func (c *cephCluster) blocked() bool {
	running := c.osdsThat(isRunning)
	if c.world.has(pgsPeering) || (!c.hasMajority() && c.osdsThat(isUp)&^running != 0) {
		return true
	}
	return slices.ContainsFunc(c.pgs, func(pg *placementGroup) bool { return pg.copies(running) < poolMinSize })
}

// osdWithSlowOps returns the OSD in which requests wait, or nil. A heavy recovery overloads the first one. The requests end with their OSD.
func (c *cephCluster) osdWithSlowOps() *daemon {
	if o := c.world.daemonWith(slowOps); o != nil && o.runs {
		return o
	}
	if o := c.osds[0]; c.world.has(heavyRecovery) && o.runs {
		return o
	}
	return nil
}

func (c *cephCluster) clean() bool {
	return c.answers && !slices.ContainsFunc(c.daemons(), func(d *daemon) bool { return !d.destroyed && !(d.runs && d.up) }) && !c.movesData()
}

func (c *cephCluster) movesData() bool {
	return slices.ContainsFunc(c.pgs, func(pg *placementGroup) bool { return pg.backfills })
}

func (c *cephCluster) step() {
	now := c.world.now
	for _, d := range c.daemons() {
		d.runs = d.node.on && now-d.node.bootedAt >= cephStart && !d.failed && !d.restarts && !d.flapped && !d.destroyed &&
			c.world.reachesCeph(d.node)
		if d.runs {
			d.ranAt = now
		}
	}
	c.stepMonitors()
	if !c.answers {
		return
	}
	c.stepManagers()
	for _, o := range c.osds {
		switch {
		case o.runs:
			o.up = true
			o.in = true
		case o.node.hangs(unitOSD) && now-o.ranAt <= osdGrace: // its port stays open, so only the missing heartbeats show it
		case o.node.on && c.world.reachesCeph(o.node) || o.node.leaving || now-o.ranAt > osdGrace:
			o.up = false
			o.in = o.in && (now-o.ranAt < osdOutAfter || !c.canMarkOut())
		}
	}
	up := c.osdsThat(isUp)
	for _, pg := range c.pgs {
		wanted := pg.placement()
		needs := wanted&up&^pg.holders != 0 && pg.copies(up) > 0
		if needs && !pg.backfills {
			pg.backfillEnds = now + backfillTime
		}
		pg.backfills = needs
		if needs && now >= pg.backfillEnds {
			pg.holders = wanted & (up | pg.holders)
			pg.backfills = false
		}
	}
}

// canMarkOut returns whether the monitors mark a further OSD out by themselves.
func (c *cephCluster) canMarkOut() bool {
	all := c.existingOSDs()
	in := where(all, func(o *daemon) bool { return o.in })
	return !c.noout && !c.keepsOSDsIn && float64(len(in)) >= minInRatio*float64(len(all))
}

func (c *cephCluster) stepMonitors() {
	running := where(c.mons, isRunning)
	if !c.hasMajority() {
		c.answers = false
		c.leader = nil
		return
	}
	if c.leader == nil || !c.leader.runs {
		c.electionEnds = c.world.now + electionTime
	}
	c.leader = running[0]
	c.answers = c.world.now >= c.electionEnds
	for _, m := range c.mons {
		m.up = m.runs
	}
}

func (c *cephCluster) stepManagers() {
	now := c.world.now
	for _, m := range c.mgrs {
		m.up = now-m.ranAt < mgrTakeover
	}
	if running := where(c.mgrs, isRunning); len(running) > 0 && !c.mgr.up {
		c.mgr = running[0]
	}
	c.mgrRuns = c.mgr.runs
}
