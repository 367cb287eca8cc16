package chaos

import (
	"slices"
	"strings"
)

// unitForms are the sentences about the faults of single units.
func unitForms() []form {
	return []form{
		says(`Service [\w-]+ does not run on node {N}`, alert("NodeServiceDown"), namedUnitIsBroken),
		says(`No backup job or replication job starts on {N}`, nodesHold(unitIsBroken(unitScheduler))),
		says(`{N} cannot become the HA master`, nodesHold(unitIsBroken(unitCRM))),
		says(`Proxmox VE sends no notifications from {N}`, alert("NodeServiceDown")),
		says(`HA cannot start guests on {N}`, nodesHave(agentDead)),
		says(`The HA agent \(pve-ha-lrm\) of {N} does not report`, nodesHave(agentDead)),
		says(`The clock of {N} can drift`, nodesHold(unitIsBroken(unitTime))),
		says(`The HA agent \(pve-ha-lrm\) of {N} does not report, so HA cannot start it`, nodesLack(agentReports), underHA(true)),
		says(`no change until pve-ha-lrm works`, thereIs(agentDead), underHA(true)),
		says(`In the last {P} of its journal, an HA daemon ended without closing its watchdog`, haDaemonHasFailed),

		says(`the quorum device does not vote for {N}`, nodesHold(unitIsBroken(unitQDevice))),
		says(`it votes for another node, so check {C} on {N}`, nodesHold(unitIsBroken(unitQDevice))),
		says(`Replication job {X}-{X}( of {G} to {N})? fails`, alert("ReplicationFailed")),
		says(`The clocks of the Ceph monitors differ`, alert("CephMonClockSkew")),
		says(`Ceph reports a warning: MDS_INSUFFICIENT_STANDBY`, alert("CephHealthWarning")),
		says(`CephFS has too few standby metadata servers: check the services ceph-mds`, thereIs(mdsDown)),
		details(
			`The job (is more than an hour behind its schedule|has not succeeded again), so the copy of the guest on the other node gets older`,
			`The clock of at least one monitor differs by more than {P} \(mon_clock_drift_allowed\)`,
			`Health check MDS_INSUFFICIENT_STANDBY has the status HEALTH_WARN`,
		),
		advice(
			`pveproxy or pvedaemon may be down or hang, or the exporter has no access`,
			`If the node of the guest fails, all newer data is lost`,
			`If the difference grows, the monitors lose quorum`,
		),
		unmodelled(`The job failed ({X} times in a row|in its last run), so the copy of the guest on the other node gets older`),
	}
}

// namedUnitIsBroken asserts a fault of the unit whose name follows the word "Service".
func namedUnitIsBroken(s *sentence) {
	words := strings.Fields(strings.ToLower(s.text))
	nodesHold(unitIsBroken(unit(words[slices.Index(words, "service")+1])))(s)
}

// haDaemonHasFailed asserts that the CRM or the LRM of each node has been broken at some time.
func haDaemonHasFailed(s *sentence) {
	for _, n := range s.nodes {
		wasBroken := func(u unit) bool { return s.truth.held(subject{kind: unitIsBroken(u), node: n}, span{0, s.in.to}) }
		if !wasBroken(unitCRM) && !wasBroken(unitLRM) {
			s.isFalse("blames an HA daemon for a reset", "none has failed on "+n.name)
		}
	}
}
