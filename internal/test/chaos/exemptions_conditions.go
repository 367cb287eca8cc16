package chaos

import (
	"slices"
	"time"
)

// conditionExemptions have the times in which a daemon does not report a condition, or another fault has to be repaired first.
func conditionExemptions() []exemption {
	return []exemption{
		{
			reason: "Ceph reports nothing without its monitors, and nothing about placement groups and latencies without a manager.",
			hides: func(s *sequence, t *trouble) bool {
				ofCeph := t.kind.in(pgConditions()...) || t.kind.in(monDiskFull, cephError, cephPaused, firewalled, osdSlow, osdFlaps, poolFull, slowOps)
				return ofCeph && !(s.world.ceph.answers && s.world.ceph.mgrRuns)
			},
		},
		{
			reason: "While an OSD or a monitor is missing or data moves, and for 10 minutes after that, these states of Ceph are effects of that.",
			hides: func(s *sequence, t *trouble) bool {
				const settles = 10 * time.Minute
				if !t.kind.in(pgsUndersized, pgsDegraded, pgsStuck, heavyRecovery, slowOps, osdSlow) {
					return false
				}
				c := s.world.ceph
				return c.movesData() || slices.ContainsFunc(slices.Concat(c.mons, c.existingOSDs()), func(d *daemon) bool {
					return s.truth.lacked(subject{kind: daemonRuns, daemon: d}, s.truth.last(settles))
				})
			},
		},
		{
			reason: "The model has these states only in a placement group with all copies. A pause shows only while Ceph could write.",
			hides: func(s *sequence, t *trouble) bool {
				c := s.world.ceph
				lacksCopies := func() bool { return c.movesData() || c.fewestCopies(c.osdsThat(isUp)) < poolSize }
				return (t.kind.in(repairFailed, unfound) && lacksCopies()) || (t.kind == cephPaused && (c.blocked() || s.world.has(osdFull)))
			},
		},
		{
			reason: "A condition of a node shows only while the node is in the cluster. Those that are counted need 15 minutes of that.",
			hides: func(s *sequence, t *trouble) bool {
				const counted = 15 * time.Minute
				isMissing := func(n *node) bool {
					return s.truth.lacked(subject{kind: nodeInCluster, node: n}, s.truth.last(counted)) || !s.watches(n) || !hasGoodLinks(n)
				}
				if t.kind.in(tokensLost, linkLossy, linkSlow, osdFlaps) {
					return slices.ContainsFunc(s.world.members(), isMissing)
				}
				return t.kind.in(oldConfig, starved, agentDead, forgotten, storageFull, firewalled, migrationFailed) && !s.world.writes(t.node)
			},
		},
		{
			reason: "An exporter counts only the migrations that it has seen.",
			hides: func(s *sequence, t *trouble) bool {
				isNew := func(n *node) bool {
					return s.truth.lacked(subject{kind: exporterRuns, node: n}, span{t.since - time.Minute, s.world.now})
				}
				return (t.kind == migrationFailed && isNew(t.node)) || (t.kind == migrationPaused && slices.ContainsFunc(s.world.members(), isNew))
			},
		},
		{
			reason: "Without a manager, the states of HA do not change. Its own message comes first.",
			hides: func(s *sequence, t *trouble) bool {
				ofHA := t.kind.in(haError, recoveryStuck, fenceStuck, frozen, notRecovered, agentDead, disarmed, forgotten, pinned)
				return (ofHA && !s.world.masterWorks) || (t.kind == managerDead && s.world.has(noMaster))
			},
		},
		{
			reason: "While a node is missing, each HA guest has fewer nodes. A rule that leaves it none is reported when all are back.",
			hides: func(s *sequence, t *trouble) bool {
				isMissing := func(n *node) bool { return !n.inRing || n.haState != "online" }
				return t.kind == pinned && (t.guest.haState != "started" || slices.ContainsFunc(s.world.members(), isMissing))
			},
		},
		{
			reason: "A storage is critical only for guests that have run on it.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == storageAway && !slices.ContainsFunc(s.world.guests, func(g *guest) bool { return g.running && s.world.writes(g.node) })
			},
		},
	}
}
