package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/text/measured"
)

func (c *cephCluster) snapshot() (ceph.Snapshot, error) {
	if !c.answers {
		return ceph.Snapshot{}, &ceph.Error{Kind: ceph.ErrNoQuorum, Msg: "the monitors have no quorum"}
	}
	s := ceph.Snapshot{HasMon: true, Mon: c.monPart()}
	if !c.mgrRuns {
		return s, &ceph.Error{Kind: ceph.ErrNoManager, Msg: "no active manager"}
	}
	s.HasMgr = true
	s.Mgr = c.mgrPart()
	return s, nil
}

func (v viewpoint) managerEnabled(context.Context) (bool, error) {
	c := v.world.ceph
	return c != nil && slices.ContainsFunc(c.mgrs, func(m *daemon) bool { return m.node == v.self && !m.destroyed }), nil
}

func (c *cephCluster) monPart() (p ceph.MonPart) {
	p.MonMap = &ceph.MonMap{Daemons: map[string]ceph.Daemon{}}
	for _, m := range c.mons {
		p.MonMap.Mons = append(p.MonMap.Mons, ceph.Mon{Rank: m.number, Name: m.node.name})
		p.MonMap.Daemons[m.node.name] = ceph.Daemon{Name: m.node.name, Hostname: m.node.name}
		if m.up {
			p.Status.Quorum = append(p.Status.Quorum, m.number)
		}
	}
	p.MgrMap = &ceph.MgrMap{Available: c.mgr.up, Daemons: p.MonMap.Daemons}
	for _, m := range where(c.mgrs, isUp) {
		if m == c.mgr {
			p.MgrMap.Active = m.node.name
		} else {
			p.MgrMap.Standbys = append(p.MgrMap.Standbys, struct{ Name string }{m.node.name})
		}
	}
	p.OSDMap = &ceph.OSDMap{Metadata: map[int]ceph.OSDMetadata{}, Pools: []ceph.Pool{{ID: 1, Name: "rbd", Type: 1, Size: poolSize, MinSize: poolMinSize}}}
	if c.noout {
		p.OSDMap.Flags = []string{"noout"}
	}
	if c.world.has(cephPaused) {
		p.OSDMap.Flags = append(p.OSDMap.Flags, "pauserd", "pausewr")
	}
	p.OSDMap.NearfullRatio, p.OSDMap.BackfillFullRatio, p.OSDMap.FullRatio = 0.85, 0.9, 0.95
	for _, o := range c.existingOSDs() {
		const address = "192.0.2.1:6800/1"
		p.OSDMap.OSDs = append(p.OSDMap.OSDs, ceph.OSD{ID: o.number, Up: ceph.Flag(o.up), In: ceph.Flag(o.in), PublicAddr: address, ClusterAddr: address})
		p.OSDMap.Metadata[o.number] = ceph.OSDMetadata{ID: o.number, Hostname: o.node.name}
	}
	p.Status.Health = c.health()
	return p
}

func (c *cephCluster) existingOSDs() []*daemon {
	return where(c.osds, func(o *daemon) bool { return !o.destroyed })
}

func (c *cephCluster) health() ceph.Health {
	const warning, failure = "HEALTH_WARN", "HEALTH_ERR"
	w := c.world
	h := ceph.Health{Status: "HEALTH_OK", Checks: map[string]ceph.HealthCheck{}}
	raise := func(name, severity string, is bool) {
		if !is {
			return
		}
		h.Checks[name] = ceph.HealthCheck{Severity: severity}
		if h.Status != failure {
			h.Status = severity
		}
	}
	copies := c.fewestCopies(c.osdsThat(isUp))
	raise("MON_DOWN", warning, len(where(c.mons, isUp)) < len(c.mons))
	raise("MGR_DOWN", warning, !c.mgr.up)
	raise("OSD_DOWN", warning, slices.ContainsFunc(c.osds, func(o *daemon) bool { return o.in && !o.up })) // not after it is out
	raise("OSDMAP_FLAGS", warning, c.noout || w.has(cephPaused))
	raise("PG_DEGRADED", warning, copies < poolSize || w.has(pgsUndersized, pgsDegraded, heavyRecovery))
	raise("PG_AVAILABILITY", warning, copies < poolMinSize || w.has(pgsPeering))
	raise("MON_CLOCK_SKEW", warning, slices.ContainsFunc(c.mons, func(m *daemon) bool { return m.node.clockIsWrong }))
	raise("MDS_INSUFFICIENT_STANDBY", warning, slices.ContainsFunc(w.nodes, func(n *node) bool { return !n.serves(unitMDS) })) // one of two
	raise("MON_DISK_CRIT", failure, w.has(monDiskFull))
	raise("MDS_DAMAGE", failure, w.has(cephError))
	raise("OSD_FULL", failure, w.has(osdFull))
	raise("OSD_BACKFILLFULL", warning, w.has(backfillFull))
	raise("OSD_NEARFULL", warning, w.has(osdNearFull))
	raise("POOL_FULL", warning, w.has(poolFull, osdFull))
	raise("PG_DAMAGED", failure, w.has(pgsDamaged, repairFailed))
	raise("OBJECT_UNFOUND", warning, w.has(unfound))
	raise("SLOW_OPS", warning, c.osdWithSlowOps() != nil)
	if check, raised := h.Checks["SLOW_OPS"]; raised {
		check.Summary.Message = fmt.Sprintf("12 slow ops, oldest one blocked for 45 sec, %s has slow ops", c.osdWithSlowOps().name)
		h.Checks["SLOW_OPS"] = check
	}
	return h
}

func (c *cephCluster) fewestCopies(osds uint64) int {
	fewest := poolSize
	for _, pg := range c.pgs {
		fewest = min(fewest, pg.copies(osds))
	}
	return fewest
}

// needs returns whether a placement group would be inactive without the OSDs of a node.
func (c *cephCluster) needs(n *node) bool {
	return c.fewestCopies(c.osdsThat(func(o *daemon) bool { return o.up && o.node != n })) < poolMinSize
}

func (c *cephCluster) mgrPart() (p ceph.MgrPart) {
	up := c.osdsThat(isUp)
	if c.world.has(unfound) { // also while their placement group lacks a copy
		p.PGs.Unfound = 2
	}

	states := map[string]int{}
	for _, pg := range c.pgs {
		copies := pg.copies(up)
		state := []string{"stale+undersized+degraded+peered", "undersized+degraded+peered", "active+undersized+degraded", "active"}[copies]
		p.PGs.Degraded += measured.Number(poolSize-copies) * 1000
		if pg.backfills {
			if len(states) == 0 && copies == poolSize {
				state += c.lackOfCopies(&p.PGs)
			}
			state += "+remapped+backfilling"
			p.PGs.RecoveryBytesPerSec = 100 << 20
		} else if copies == poolSize {
			state = c.stateOfWholePG(len(states) == 0, &p.PGs)
		}
		if len(states) == 0 && c.world.has(pgsPeering) {
			state = strings.Replace(strings.TrimSuffix(state, "+clean"), "active", "peering", 1)
		}
		if len(states) == 0 {
			state += c.damage()
		}
		states[state]++
	}
	p.PoolPGs = map[int64]map[string]int{1: states}
	p.Survivable = map[string]int{"host": c.fewestCopies(up) - poolMinSize, "osd": c.fewestCopies(up) - poolMinSize}
	p.HostsNeeded = map[string]bool{}
	for _, o := range where(c.osds, isUp) {
		p.HostsNeeded[o.node.name] = c.needs(o.node)
		p.OSDUsage = append(p.OSDUsage, ceph.OSDUsage{ID: o.number, KB: 1e9, KBUsed: measured.Number(1e9 * c.fillOf(o)), Status: "up"})
	}
	if c.world.shape.cephDetails {
		c.addDetails(&p)
	}
	return p
}

// lackOfCopies returns the flags of a placement group that backfills and also lacks copies. Ceph raises PG_DEGRADED only while one has
// such a flag (PGMap.cc, get_health_checks).
func (c *cephCluster) lackOfCopies(sum *ceph.PGSummary) string {
	switch w := c.world; {
	case w.has(pgsUndersized):
		sum.Degraded += 1000
		return "+undersized+degraded"
	case w.has(pgsDegraded):
		sum.Degraded += 1000
		return "+degraded"
	}
	return ""
}

// damage returns the flags of a damaged placement group. Ceph raises PG_DAMAGED only while one has them.
func (c *cephCluster) damage() string {
	switch w := c.world; {
	case w.has(repairFailed):
		return "+inconsistent+failed_repair"
	case w.has(pgsDamaged):
		return "+inconsistent"
	}
	return ""
}

// stateOfWholePG returns the state of a placement group whose OSDs are all up. The conditions are in the first one.
func (c *cephCluster) stateOfWholePG(first bool, sum *ceph.PGSummary) string {
	switch w := c.world; {
	case !first, w.has(pgsPeering):
	case w.has(unfound):
		return "active+recovery_unfound"
	case w.has(repairFailed, pgsDamaged):
	case w.has(heavyRecovery):
		sum.RecoveryBytesPerSec = 400 << 20
		return "active+remapped+backfilling"
	case w.has(pgsUndersized):
		sum.Degraded += 1000
		return "active+undersized+degraded"
	case w.has(pgsDegraded):
		sum.Degraded += 1000
		return "active+recovery_wait+degraded"
	case w.has(pgsStuck):
		return "active+remapped+backfill_wait"
	}
	return "active+clean"
}

// fillOf returns the used share of an OSD. The first one is the fullest.
func (c *cephCluster) fillOf(o *daemon) float64 {
	switch w := c.world; {
	case o != where(c.osds, isUp)[0]:
	case w.has(osdFull):
		return 0.96
	case w.has(backfillFull):
		return 0.91
	case w.has(osdNearFull):
		return 0.86
	}
	return 0.25
}

func (c *cephCluster) addDetails(p *ceph.MgrPart) {
	for _, o := range where(c.osds, isUp) {
		latency := ceph.OSDLatency{ID: o.number}
		latency.Stats.CommitMS = 2
		if o == c.world.daemonWith(osdSlow) {
			latency.Stats.CommitMS = 300
		}
		p.Latencies = append(p.Latencies, latency)
	}
}
