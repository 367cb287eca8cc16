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
			limit:  causeLimit,
			causes: silentCeph(),
			hides: func(s *sequence, t *trouble) bool {
				c := s.world.ceph
				if t.kind.in(monDiskFull, cephError, firewalled, osdFlaps, osdFull, backfillFull, osdNearFull, poolFull) {
					return !c.answers
				}
				ofManager := t.kind.in(pgConditions()...) || t.kind.in(cephPaused, osdSlow, slowOps)
				return ofManager && !(c.answers && c.mgrRuns)
			},
		},
		{
			reason: "While data moves, and for 10 minutes after an OSD or a monitor has come or gone, these states of Ceph are effects of that.",
			limit:  2 * causeLimit,
			causes: missingNodes(osdDown, monDown, osdFlaps, cephNetworkDown, firewalled),
			hides: func(s *sequence, t *trouble) bool {
				const settles = 10 * time.Minute
				if !t.kind.in(pgsUndersized, pgsDegraded, pgsStuck, heavyRecovery, slowOps, osdSlow) {
					return false
				}
				c := s.world.ceph
				hasChanged := func(d *daemon) bool {
					return s.truth.changed(subject{kind: daemonRuns, daemon: d}, s.truth.last(settles))
				}
				return c.movesData() || slices.ContainsFunc(slices.Concat(c.mons, c.osds), hasChanged)
			},
		},
		{
			reason: "An OSD is slow only while it runs, and only beside two others.",
			limit:  causeLimit,
			causes: missingNodes(osdDown, osdFlaps, cephNetworkDown, cephSwitchDown, firewalled),
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == osdSlow && (!t.daemon.runs || len(where(s.world.ceph.osds, isRunning)) < 3)
			},
		},
		{
			reason: "The model has these states only in a placement group with all copies. A pause shows only while Ceph could write.",
			limit:  causeLimit,
			causes: missingNodes(silentCeph(osdDown, osdFlaps, copyMissing, dataBlocked, osdFull, cephNetworkDown, firewalled)...),
			hides: func(s *sequence, t *trouble) bool {
				c := s.world.ceph
				lacksCopies := func() bool { return c.movesData() || c.fewestCopies(c.osdsThat(isUp)) < poolSize }
				if t.kind == cephPaused {
					return c.blocked() || s.world.has(osdFull)
				}
				return t.kind.in(repairFailed, pgsUndersized, pgsDegraded, pgsStuck, heavyRecovery) && lacksCopies()
			},
		},
		{
			reason: "A condition of a node shows only while the node is in the cluster. Those that are counted need 15 minutes of that.",
			limit:  2 * causeLimit,
			causes: missingNodes(linkDown, linkFlaps, osdDown, cephNetworkDown, cephSwitchDown, firewalled),
			hides: func(s *sequence, t *trouble) bool {
				counted := s.truth.last(15 * time.Minute)
				isSteady := func(n *node) bool { return !s.truth.lacked(subject{kind: nodeInCluster, node: n}, counted) }
				measures := func(n *node) bool { return isSteady(n) && s.watches(n) && hasGoodLinks(n) }
				switch t.kind {
				case osdFlaps:
					return !isSteady(t.node) || t.daemon.failed || !s.world.reachesCeph(t.node)
				case linkLossy, linkSlow: // of two nodes, nothing shows which end is bad
					return !measures(t.node) || len(where(s.world.members(), measures)) < 3
				case tokensLost: // a node that comes or goes loses tokens too
					cameOrWent := func(n *node) bool { return s.truth.changed(subject{kind: nodeInCluster, node: n}, counted) }
					ring := s.world.ring()
					return len(ring) < 2 || len(where(ring, measures)) < len(ring) || slices.ContainsFunc(s.world.nodes, cameOrWent)
				}
				return t.kind.in(oldConfig, starved, agentDead, forgotten, storageFull, firewalled, migrationFailed) && !s.world.writes(t.node)
			},
		},
		{
			reason: "Without a manager, the states of HA do not change. Its own message comes first.",
			limit:  causeLimit,
			causes: []kind{managerDead, noMaster, quorumLost, allOff},
			hides: func(s *sequence, t *trouble) bool {
				ofHA := t.kind.in(haError, recoveryStuck, fenceStuck, frozen, notRecovered, agentDead, disarmed, forgotten, pinned)
				return (ofHA && !s.world.masterWorks) || (t.kind == managerDead && s.world.has(noMaster))
			},
		},
		{
			reason: "While a node is missing, each HA guest has fewer nodes. A rule that leaves it none is reported when all are back.",
			limit:  causeLimit,
			causes: missingNodes(disarmed, managerDead, noMaster, haError),
			hides: func(s *sequence, t *trouble) bool {
				isMissing := func(n *node) bool { return !n.inRing || n.haState != "online" }
				return t.kind == pinned && (t.guest.haState != "started" || slices.ContainsFunc(s.world.members(), isMissing))
			},
		},
	}
}
