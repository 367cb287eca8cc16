package chaos

import "slices"

// cephForms are the sentences about Ceph and its network.
func cephForms() []form {
	const portFault = `(eno1 has no carrier, eno2 has no carrier|no other node answers)`
	const smallOnly = `it loses full-size packets, so an MTU is wrong`
	const unknownLoss = `(it is unknown )?whether the cluster survives the loss of {N}( or {N})?: `
	return []form{
		says(`guests cannot read or write: the OSD flag pause is set`, thereIs(cephPaused)),
		says(`Ceph monitors do not answer or have no quorum`, alert("CephMonitorsUnreachable")),
		says(`No node can reach Ceph monitors that have quorum|Only {X}% of the nodes can reach Ceph monitors that have quorum`,
			thereIs(monsLost, cephNetworkDown, firewalled)),
		says(`Ceph does not answer: too few of its monitors run, or they cannot be reached|Ceph does not answer yet`, cephIsUnread),
		says(`No guest can start or migrate`, thereIs(monsLost, cephNetworkDown, firewalled)),
		says(`Running guests hang if an OSD is lost, and Ceph cannot report that now`, noOSDIsKnownToBeLost),
		says(`{X} nodes? with OSDs (does|do) not answer: {N}`, nodesAreSilent),
		says(`If one of them is down, all guests with disks in Ceph hang`, guestsHangIfANodeIsOff),
		says(`Ceph monitor {D} is not in quorum|{D} on {N} is in the monitor map, but not in quorum`, daemonsAreDown),
		says(`The monitor of {N} is not in quorum`, monitorsOfNodesAreDown),
		says(`Ceph loses quorum if one more monitor fails`, alert("CephMonQuorumAtRisk")),
		says(`Only {X} monitors are in quorum`, countsInCluster(monsInQuorum)),
		says(`A Ceph monitor is about to stop because its disk is almost full`, alert("CephMonDiskCritical")),
		says(`The other monitors have quorum, so guests are not affected|Other nodes reach Ceph, so check the Ceph network of {N}`, works(cephAnswers)),
		says(`Ceph daemon {D} fails again and again`, alert("CephDaemonFlapping")),
		says(`No Ceph manager answers`, alert("CephNoActiveMgr")),
		says(`A Ceph manager is missing`, alert("CephMgrStandbyLost")),
		says(`no Ceph manager is known to be missing`), // the reader checks an end
		says(`The manager on {N} is missing`, nodesHold(managersMissing.is(1))),
		says(`the placement groups of Ceph: its manager does not answer`, lacks(managerAnswers)),
		says(unknownLoss+`the Ceph manager does not report the placement groups`, lacks(managerAnswers)),
		says(unknownLoss+`Ceph still counts the OSDs of an offline node as up`, anyNodeLacks(nodeInCluster)),
		says(unknownLoss+`storage rbd does not work now, because Ceph does not`, thereIs(dataBlocked, monsLost, cephNetworkDown, cephSwitchDown, firewalled)),
		says(unknownLoss+`pvestatd on {N} reports nothing, so the state of its guests and storages is unknown`, anyNodeLacks(sendsStatus)),
		// The model does not record what the product has read.
		says(unknownLoss + `(the configuration of (the HA guests|{G}) was not read|the state of storage (nas|rbd) on {N} is not known)`),
		says(unknownLoss + `Ceph was not asked whether its OSDs can stop`),
		says(unknownLoss + `whether pve-ha-crm runs on {N}, so that another node can become HA master`),
		says(`Ceph reports an error: MDS_DAMAGE`, alert("CephHealthError")),
		says(`Ceph reports [A-Z_]+(: .*)?`, cephRaises),
		says(`the fullest is {D} with {X} %`, thereIs(osdFull, backfillFull, osdNearFull)),
		says(`Reads and writes in Ceph are paused`, alert("CephIOPaused")),

		says(`{D}( on {N})? (is|are) down( and out)?`, daemonsAreDown),
		says(`All OSDs of {N} are down( \(number: {X}\))?`, alert("CephOSDHostDown"), nodesHold(osdsUpOnNode.is(0)), countsOnNodes(osdsDownOnNode)),
		says(`Other OSDs of this node are up`, nodesLack(osdsUpOnNode.is(0))),
		says(`{D} is much slower than other OSDs`, alert("CephOSDSlow")),
		says(`{D} repeatedly goes down and comes back|{D}( on {N})? went down again and again`, alert("CephOSDFlapping")),
		says(`Guests hang because an OSD is full`, alert("CephOSDFull")),
		says(`An OSD is too full for recovery`, alert("CephOSDBackfillFull")),
		says(`An OSD is nearly full`, alert("CephOSDNearFull")),
		says(`Guests hang when they write to (a full Ceph pool|the full Ceph pool rbd)`, alert("CephPoolFull")),

		says(`Guests cannot read or write some of the data in Ceph`, alert("CephPGsInactive")),
		says(`guests cannot read or write: ({X} of {X} placement groups in Ceph are inactive|OSDs are down on more hosts than a pool in Ceph can lose)`,
			thereIs(dataBlocked), countsInCluster(inactivePGs)),
		says(`Inactive PGs: {X}`, countsInCluster(inactivePGs)),
		says(`Undersized placement groups \(PGs\): {X}`, countsInCluster(undersizedPGs)),
		says(`{X} of {X} placement groups are degraded`, holds(healthCheck("PG_DEGRADED")), countsInCluster(pgsLackingACopy)),
		says(`Guests hang if one more host or OSD fails`, alert("CephNextHostLossInactive")),
		says(`Some data in Ceph has too few copies`, alert("CephPGsUndersized")),
		says(`Placement groups in Ceph are degraded`, alert("CephPGsDegraded")),
		says(`Number of degraded PGs: {X}`, countsInCluster(pgsLackingACopy)),
		says(`Ceph does not finish moving data`, alert("CephPGsStuck")),
		says(`Ceph cannot find some of its data`, alert("CephObjectsUnfound")),
		says(`Copies of data in Ceph differ`, alert("CephPGsDamaged")),
		says(`Ceph could not repair damaged data`, alert("CephPGRepairFailed")),
		says(`Ceph recovery slows down guests`, alert("CephRecoveryStarvesClients")),
		says(`Some requests to Ceph are slow|Requests to Ceph hang now`, alert("CephSlowOps")),
		says(`Guests wait for their disks in Ceph`, alert("CephClientsBlocked")),
		says(`Ceph makes no new copies while the OSD flag noout is set`, holds(healthCheck("OSDMAP_FLAGS"))),
		says(`Ceph restores them in about {P}`, holds(cephRecovers)),
		says(`Ceph has no place for all copies until OSDs are back`, lacks(threeHostsUp)),

		says(`(All )?guests with disks in Ceph hang( until it is back)?|guests hang until enough OSDs are back`, guestsHang),
		says(`Guests on {N} with disks in Ceph hang, and its OSDs and its monitor are cut off`, guestsHang),
		says(`its guests with disks in Ceph hang, and HA does not move them`, guestsHang),
		says(`{X} guests? there (has|have) disks in Ceph: {G}`, countsGuests, guestsAreOn),
		says(`Node {N} cannot reach Ceph(, and its guests hang)?`, alert("CephNodeCutOff"), guestsHang),
		says(`The Ceph network of {N} is down(: `+portFault+`)?`, alert("CephNetworkDown")),
		says(`The Ceph network is down on all nodes: probably its switch has failed(, or a firewall blocks it)?( \({N}: `+portFault+`\)?)?`, alert("CephNetworkOutage")),
		says(`{N}: `+portFault+`\)?`, thereIs(cephNetworkDown, cephSwitchDown, noCephNetwork)),
		says(`The Ceph network of {N} is down: `+smallOnly, alert("CephNetworkDown"), thereIs(wrongMTU)),
		says(`The Ceph network is down on all nodes: it loses full-size packets( \({N}: (`+portFault+`|`+smallOnly+`)\)?)?`,
			alert("CephNetworkOutage"), thereIs(wrongMTU)),
		says(`{N}: `+smallOnly+`\)?`, thereIs(wrongMTU)),
		says(`Network ceph-public is down on this node`, thereIs(cephNetworkDown, cephSwitchDown)),
		says(`Some nodes do not reach each other on the Ceph network`, alert("CephNetworkPartial")),
		says(`on the Ceph network, {N} does not reach {N}( does not reach {N})*|No way from {N} to {N}.*`, thereIs(badPath, cephNetworkDown, cephSwitchDown)),
		says(`The MTU of {N} on the Ceph network is wrong: ({X} differs from other nodes|full-size packets are lost|it has {X}, but .*)`, alert("CephNetworkMTUWrong")),
		says(`the MTUs on the Ceph network differ: {N} has {X}, but .*`, thereIs(wrongMTU)),
		says(`the Ceph network( of {N})? works again, and its alert ends within {P}`, cephNetworkWorks),
		says(`port eno[12] of {N} is down, and with it the network ceph-public`, thereIs(cephNetworkDown, cephSwitchDown)),
		says(`bond0 of {N} has lost its port eno[12]|Port eno[12] of {N} is down`, alert("NetworkPortDown")),
		says(`Bonds of other nodes have lost a port too, so check whether they use the same switch`, otherBondsLackAPort),
		details(
			`No node reaches another one`,
			`{N} has {X}`,
			`A scrub found copies of data that differ or cannot be read`,
			`The OSD flag "pause" is set`,
			`Ceph has no place for the missing copies, so their number does not fall`,
			`Ceph has not yet reported that all copies are back`,
			`Ceph raises the health check POOL_FULL`,
			`For {P}, some OSDs have had requests that wait for more than {P} \(number of OSDs: {X}\)`,
			`Health check MDS_DAMAGE has the status HEALTH_ERR`,
			`No manager counts them, but OSDs are down on more hosts than a pool can lose`,
			`Network ceph-public works through another port`,
			`No OSD that is up has the newest version of some objects( \(number: {X}\))?`,
			`Recovery moves \w+/s`,
			`Requests have waited for more than {P} in OSDs or monitors( \(number: {X}\))?`,
			`Requests of guests wait for more than {P}, or writes take more than four times as long as on the day before`,
			`Some placement groups \(PGs\) are not clean or not in their final place( \(number: {X}\))?, but Ceph has moved no data for {P}`,
			`Some placement groups \(PGs\) have only the minimum number of copies \(min_size\)(, and no recovery runs)?`,
			`Some placement groups \(PGs\) still have errors after a repair( \(number: {X}\))?`,
			`The file system of a monitor has less than {X}% free space`,
			`The fullest OSD is at least {X}% full`,
			`{D} on {N} (changed between up and down|went down at least) {X} times in {P}`,
			`{D} on {N} needs ({P} for a write, )?more than five times as long as other OSDs of class.*`,
		),
		advice(
			`The data in a degraded placement group \(PG\) has too few copies`,
			`OSDs can go down and come back again and again, and guests can hang`,
			`All nodes need the same MTU, and the switch at least as much`,
			`At {X}% Ceph refuses writes`,
			`(But|If the last manager fails,) Ceph no longer updates its numbers about data and space.*`,
			`Ceph does without (it|them) until you repair or remove (it|them)`,
			`Ceph has no place for a (second|third) copy until OSDs are back`,
			`Ceph itself may report only a warning`,
			`Ceph makes new copies when an OSD has been down for {P} \(the default\)`,
			`Ceph moves no more data to it`,
			`Ceph reads from a good copy as long as there is one`,
			`Check the cable and the port of the switch`,
			`Else connections of Ceph can hang, although ping works`,
			`Guests hang when they use data in an inactive placement group \(PG\)`,
			`Guests that read them hang`,
			`guests with disks in Ceph hang if OSDs are lost too`,
			`Guests with data (on a full OSD hang at their next write|there hang, although Ceph reports only a warning)`,
			`Guests with disks in this pool (cannot write|hang)`,
			`If a host fails now, there may be no space for its data`,
			`If one more fails, no guest can start or migrate, and running guests hang as soon as an OSD fails`,
			`If the disks of other nodes fill up too, Ceph loses quorum`,
			`It slows down guests`,
			`its monitors need up to {P} for an election`,
			`No other alert covers this check`,
			`Some objects may have no good copy`,
			`The data is lost if the OSD that has it does not come back`,
			`The data on them has one copy less`,
			`The monitor stops itself to protect its database`,
			`The values in Ceph's own dashboard are old`,
			`They become inactive if one more host or OSD with such a copy fails`,
			`They continue when the network is back`,
			`This does not stop guests`,
		),
		unmodelled(
			`The exporters cannot log in to Ceph`,
			`On most nodes, the exporter has no working Ceph key, ceph.conf or librados`,
			`Ceph itself may work`,
			`Run quorate check --all`,
			`Pool rbd has reached its quota`,
			`.*(the Ceph cluster network|network ceph-cluster).*`,
			`The OSDs of {N} cannot reach the others, so Ceph marks them as down`,
			`The Ceph network is down on all nodes: probably its routing has failed`,
			`The ports below \w+ are unknown \(routed\)`,
			`No port below \w+ gets an LACP answer`,
			`Port \w+ of {N} gets no LACP answer from the switch`,
			`The port has a carrier, so check the LACP group on the switch`,
			`Network \S+ may be down, because no other port is known to work`,
			`The MTU of {N} on the Ceph network is wrong: \S+ has {X}, but \S+ above it has {X}`,
			`Corosync link {X} is down too`,
			`Check the cable to the other node`,
		),
	}
}

// cephNetworkWorks asserts that the switch works, and the ports of the nodes.
func cephNetworkWorks(s *sentence) {
	goesOn := func(t *trouble) bool {
		isNamed := t.kind == cephNetworkDown && slices.Contains(s.nodes, t.node)
		return t.since <= s.in.from && (isNamed || t.kind == cephSwitchDown)
	}
	if slices.ContainsFunc(s.truth.open, goesOn) {
		s.isFalseComfort("the Ceph network works although it is down", s.situation())
	}
}

// monitorsOfNodesAreDown asserts that each node has a monitor, and that it is down.
func monitorsOfNodesAreDown(s *sentence) {
	s.daemons = where(s.world.ceph.mons, func(m *daemon) bool { return slices.Contains(s.nodes, m.node) })
	if len(s.daemons) < len(s.nodes) {
		s.isFalse("a daemon is on another node", "the node has no monitor")
	}
	daemonsAreDown(s)
}

// cephIsUnread asserts that the monitors do not answer the node of the reporter.
func cephIsUnread(s *sentence) {
	isCutOff := func(n *node) bool { return !s.always(subject{kind: onCephNetwork, node: n}) }
	// `quorate status` asks through the API of any node.
	if s.always(subject{kind: cephAnswers}) && !isCutOff(s.node) && (s.view != "status" || where(s.world.members(), isCutOff) == nil) {
		s.isFalse("Ceph does not answer although it does", s.situation())
	}
}

// noOSDIsKnownToBeLost asserts that no node is off whose OSD the monitors still take for up.
func noOSDIsKnownToBeLost(s *sentence) {
	for _, o := range where(s.world.ceph.osds, isUp) {
		if s.always(subject{kind: nodeIsOff, node: o.node}) {
			s.isFalseComfort("guests keep their disks that hang", o.node.name+" is off")
		}
	}
}

func guestsHangIfANodeIsOff(s *sentence) {
	if where(s.nodes, func(n *node) bool { return !n.on }) != nil {
		guestsHang(s)
	}
}

// otherBondsLackAPort asserts that a port has no carrier on a node that the text has not named.
func otherBondsLackAPort(s *sentence) {
	if s.find([]kind{bondDegraded, cephNetworkDown, cephSwitchDown}, 0, func(t *trouble) bool { return !slices.Contains(s.nodes, t.node) }) == nil {
		s.isFalse("other bonds lack a port that do not", s.situation())
	}
}
