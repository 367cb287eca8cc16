package chaos

// outlookForms are the words of the dashboard's columns about what happens next. Their nodes and guests are those of their row.
func outlookForms() []form {
	return []form{
		says(`last known state: the fault may be over`, dataWasMissing),
		says(`HA restarts its HA guests`, haWorks),
		says(`no change until the node is back`, withHAGuestsOfNodes(staysOff)),
		says(`no change until more nodes are back`, lacks(hasQuorum)),
		says(`guests hang until OSDs are back`, guestsHang),
		says(`no guest starts until monitors are back`, thereIs(monsLost, cephNetworkDown, firewalled)),
		says(`no copy is missing`, holds(pgsLackingACopy.is(0))),
		says(`Ceph has no place for a third copy`, lacks(threeHostsUp)),
		says(`Ceph restores the copies now`, holds(cephRecovers)),
		says(`no new copies while noout is set`, holds(healthCheck("OSDMAP_FLAGS"))),
		says(`no progress: (nothing is sent|a long pause may follow)`, guestsHave(migrationStalls)),
		says(`HA has given up`, guestsHold(haStateIs("error"))),
		says(`no change until you start it|no restart`, noRestartByHA),
		says(`any moment`, restartsSoon),
		says(`restart in {P}`, restartsInPeriod),
		says(`Ceph makes new copies after {P}`, holds(threeHostsUp), holds(healthCheck("OSD_DOWN"))),
		says(`HA tries to restart its HA guests`, nodesAreOutside),
		says(`unknown`, underHA(true)),
		advice(`repair the OSD`, `start it yourself`, `see the runbook`),
	}
}

// withHAGuestsOfNodes asserts something of the HA guests that are on the nodes of the sentence.
func withHAGuestsOfNodes(a assertion) assertion {
	return func(s *sentence) {
		for _, n := range s.nodes {
			s.guests = where(s.world.guestsOn(n), func(g *guest) bool { return g.ha })
			a(s)
		}
	}
}

// noRestartByHA asserts that those of the guests that are under HA stay off. People start the others.
func noRestartByHA(s *sentence) {
	s.guests = where(s.guests, func(g *guest) bool { return g.ha && g.haState != "error" })
	staysOff(s)
}
