package chaos

import (
	"slices"
	"time"
)

// nodeForms are the sentences about quorum, nodes and corosync.
func nodeForms() []form {
	const noStart = `: no guest can start, and nothing can be changed`
	return append([]form{
		says(`(The cluster has no quorum|no node has quorum`+noStart+`|Some nodes answer, but none of them has quorum)`, lacks(hasQuorum), aboutQuorum),
		says(`no node that answers has quorum: no guest can start there, and nothing can be changed`, answeringNodesLackQuorum),
		says(`No quorum on {N}: cut off from {N}`, nodesAreOutside, nodesAreCutOff, aboutQuorum),
		says(`No quorum on {N}: no answer from {N}`, nodesAreOutside, otherNodesAreSilent, aboutQuorum),
		says(`{N} resets itself unless quorum returns, which stops {X} guests?: {G}`, nodesAreOutside, countsGuests, guestsAwaitReset),
		says(`That stops {X} guests?: {G}`, countsGuests, guestsAwaitReset),
		says(`{X} nodes? still answers? in Ceph: {N}`, nodesRun),
		says(`{N} has no quorum`+noStart, nodesLack(nodeInCluster)),
		says(`Nodes with HA guests reset themselves {P} after the loss, and quorum returns only with {X} more votes?`, countsOnNodes(missingVotes)),
		says(`Quorum returns only with {X} more votes?`, countsOnNodes(missingVotes)),
		says(`The cluster has quorum now|Quorum was lost on {N}, and the cluster has quorum now`, works(hasQuorum)),
		says(`Quorum was lost on {N}|At {T}, the cluster had no quorum, or {N} was cut off from it`), // the reader checks a late message
		says(`The pager does not know whether quorum is back: run {C}`),
		says(`No node of the cluster answers`, alert("ClusterUnreachable")),
		says(`{X} nodes? (does|do) not answer: {N}|{N} does not answer, neither its API nor SSH`, nodesAreSilent),
		says(`{N} is not reached`, nodesAreNotReached),
		says(`{X} nodes are not reached: {N}`, nodesAreNotReached),
		says(`{X} nodes are not reached, but answer on another network: {N}`, nodesAreNotReached, nodesRun),
		says(`{X} (more nodes are offline|nodes reset themselves unless quorum returns): {N}`, nodesAreOutside),
		says(`Not back yet: {X} nodes?: {N}`, nodesAreOutside),
		says(`Rebooted without a shutdown: {X} nodes?: {N}`, nodesHaveBooted),
		says(`The cluster loses quorum with the next failure`, alert("ClusterQuorumAtRisk")),
		says(`Split brain: several parts of the cluster have quorum`, alert("ClusterSplitView")),
		says(`{N} (is online|has quorum), but the alert \w+ has not ended yet`, nodesReportQuorum),
		says(`{N} runs, but the alert NodeDown has not ended yet`, nodesRun),
		says(`{N} does not reach {N}, and both have quorum`, thereIs(twoQuorums)),
		says(`{N} has quorum without a majority, so the other nodes can have quorum too`, thereIs(votesForced)),
		says(`The cluster needs fewer votes for quorum than configured`, alert("CorosyncExpectedVotesForced")),
		says(`The quorum device does not vote`, thereIs(qdeviceDown, quorumLost, nodeLost)),
		says(`Nodes use different versions of corosync.conf`, alert("CorosyncConfigDiffers")),

		says(`Node {N} is down`, nodesAreDown),
		says(`Node {N} stopped answering during the loss of quorum`, nodesAreOutside, nodesAreSilent),
		says(`{N} is offline|The cluster lost contact with {N}( more than {P} ago)?`, nodesAreOutside),
		says(`The cluster lost contact with {N}, and it does not answer Prometheus`, nodesAreOutside, nodesAreSilent),
		says(`{N} stopped answering Prometheus while the cluster had no quorum, and no other node reaches it`, nodesAreOutside, nodesAreSilent),
		says(`{N} has booted again, without quorum`, nodesAreOutside, nodesHaveBooted),
		says(`Its guests may still run, so do not reset it`, guestsOutliveTheLoss),
		says(`Node {N} is cut off from the cluster`, nodesAreOutside),
		says(`{N} still (answers, but corosync on the other nodes does not reach it|runs, but has no quorum and reaches only {N})`, nodesAreOutside, nodesRun),
		says(`Corosync does not (run on node|answer on) {N}|The cluster lost {N}, because corosync does not run there`, nodesLack(corosyncRuns)),
		says(`pve-cluster does not (work on node|answer on) {N}|No guest can start on {N}|Node {N} is offline in Proxmox VE`, nodesAreOutside),
		says(`{N} (is offline in Proxmox VE, but a member of corosync|has joined corosync again, but pve-cluster does not work there)`,
			nodesAreOutside, nodesHold(corosyncRuns)),
		says(`Corosync hangs on node {N}|The cluster lost {N}, because corosync hangs there`, nodesLack(corosyncRuns)),
		says(`HA restarts (it|them) when the node is fenced`, guestsAreOfLostNodes, underHA(true)),
		says(`No guest has started on {N} since its boot`, nodesAreOutside, nodesHaveBooted),
		says(`{N} has booted, and no guest has started there since`, nodesAreOutside, nodesHaveBooted),
		says(`{X} stopped guests? without HA cannot start(: {G})?`, countsGuests, guestsAreOff, guestsAreOfLostNodes, underHA(false)),
		says(`Proxmox VE cannot manage {X} guests?: {G}`, countsGuests, guestsAreOfLostNodes),
		says(`{X} guests? (has|have) not started since the boot: {G}`, countsGuests, guestsAreOff, guestsAreOfLostNodes),
		says(`quorum: no API and no corosync answers`, anyNodeLacks(corosyncRuns)),
		says(`Guests on {N} still run, but Proxmox VE cannot manage them|The node itself seems to run`, nodesRun),
		says(`Node {N} was shut down and is not back|{N} was shut down or rebooted more than {P} ago`, nodesAreOutside),
		says(`{N} was shut down or rebooted`, nodesAreOutside),
		says(`Node {N} does not answer|{N} belongs to no cluster, and has not answered Prometheus for {P}`, nodesAreSilent),
		says(`{N} is in maintenance mode`, nodesHold(inMaintenance)),
		says(`node {N} is back|corosync runs again on node {N}`, nodesAreMembers(true)),
		says(`node {N} was removed from the cluster`, nodesAreMembers(false)),
		says(`the API of {N} does not answer, but SSH does`, nodesLack(apiAnswers)),
		// In the model, only a node that has been outside of the cluster lacks a status.
		says(`pvestatd on node {N} reports nothing|pvestatd on {N} is dead or hangs`, nodesLack(sendsStatus)),
		details(`If it waits for a storage, guests with disks there hang too`, `Alerts about the storages of this node cannot fire`),
		says(`That can hit {X} guests?: {G}`, countsGuests, thereIs(statusStale)),
		says(`pvestatd on {N} reports nothing, so the state of its guests and storages is unknown`, nodesLack(sendsStatus)),
		says(`The exporter of node {N} does not answer`, alert("QuorateDown")),
		says(`The exporter on node {N} gets no data from pve`, alert("QuorateSourceDown")),
		says(`The exporter on node {N} gets no data from corosync`, nodesLack(corosyncRuns)),
		says(`The exporter on node {N} gets no data from ceph(_mgr)?`, nodesLack(onCephNetwork)),
		says(`the disks, local pools, ports and halted VMs of {N}: the exporter does not run`, nodesLack(exporterRuns)),

		says(`Corosync link {X} of node {N} is down`, alert("CorosyncLinkDown")),
		says(`corosync link {X} of {N} is down(: on {N}, eth0 has no carrier)?`, nodeReachesNoneOnALink),
		says(`Cause: eth0 has no carrier`, thereIs(unplugged)),
		says(`Network corosync0 is down on this node`, nodesHave(unplugged)),
		says(`Its port eth0 went down too`, nodesWereUnplugged),
		says(`corosync link {X} to {N} is down(: on {N}, eth0 has no carrier)?`, linkToNodeIsDown),
		says(`Corosync link {X} of node {N} goes down again and again`, alert("CorosyncLinkFlapping")),
		says(`Corosync link {X} of node {N} is slow`, alert("CorosyncLinkSlow")),
		says(`Corosync link {X} of node {N} loses packets`, alert("CorosyncLinkLossy")),
		says(`Service (pvedaemon|corosync) of node {N} fails again and again`, alert("NodeServiceFlapping")),
		says(`Port \w+ of {N} goes down again and again`, alert("NetworkPortFlapping")),
		says(`The vote of the quorum device is lost again and again`, alert("CorosyncQdeviceFlapping")),
		says(`Corosync loses its token again and again`, alert("CorosyncTokenLosses")),
		says(`Corosync on node {N} had to wait for a CPU`, alert("CorosyncStarved")),
		says(`On {N}, eth0 has no carrier|port eth0 of {N} is down(, and with it the network corosync0)?`, nodesHave(unplugged)),
	},
		// The reader compares the reason for a boot with the journal.
		says(`(Node {N} (rebooted (after a hardware error|after a kernel panic|without a shutdown)|was reset by the HA watchdog))`, nodesHaveBooted),
		says(`it booted at {T}`, nodesBootedAt),
		says(`this last happened at {T}`),
		says(`A node has booted, and was not shut down before`, nodesHaveBooted),
		says(`(The HA watchdog nearly reset node {N}|The HA watchdog of a node was less than {P} from its expiry)`),
		details(
			`{N} has booted again`,
			`Its journal shows no reason: a power loss, a reset or a freeze`,
			`In the last {P} of its journal, (the node lost quorum|the kernel logged a hardware error)`,
			`HA did not update the watchdog of {N} for more than {P}`,
			`All nodes are down, or Prometheus cannot reach them, or it lacks their current CA or password`,
			`The cluster has split into ({X} )?parts, and each has quorum`,
			`Votes are missing`,
			`The expected votes were lowered( to {X})?, normally with pvecm expected`,
			`{X} nodes? lacks? its vote: {N}`,
			`It votes for another node, so check the service corosync-qdevice on these nodes`,
			`Some nodes use an older corosync.conf than others`,
			`It is off or cannot be reached, or its exporter does not run`,
			`The metrics of (pve|corosync|ceph|ceph_mgr) are missing for {N}, so alerts about them cannot fire`,
			`{X}% of the other nodes do not reach {N} on this link`,
			`(It failed|{N} lost it) at least {X} times`,
			`The link went down (at least )?{X} times in {P}`,
			`{X}% of the packets to {N} are lost`,
			`{X} % of the round trips to {N} take (longer than {P}|too long)`,
			`Corosync lost its token {X} times in {P}`,
			`Corosync waited for {P} in the last {P}`,
		),
		advice(
			`Read its journal on {N}`,
			`Check the cable and the port at its other end`,
			`If a node fails at such a time, the cluster can lose quorum`,
			`A switch has probably failed`,
			`After {P}, the node and its guests are reset`,
			`But its own metrics are missing, so a failed disk, a failed pool or a crash of a guest without HA is not reported there`,
			`Check its corosync network`,
			`no guest can start there`,
			`run {C} on a node`,
			`A node with active HA guests resets itself {P} after pve-cluster fails`,
			`after a boot, pveproxy waits for quorum`,
			`check {C} and the storages there`,
			`Do not reset {N}: (re)?start corosync`,
			`Each part can start the same guests and destroy their disks`,
			`Each time the cluster (can stop|stops) for some seconds`,
			`Guests are not affected (now, but the next failure of a node can end the quorum|while another link works)`,
			`Guests are not affected yet(, but the cluster can become unstable)?`,
			`You cannot start, change or migrate guests`,
			`If it stops for longer, nodes with HA guests reset themselves`,
			`If (it waits longer|the last link fails), the cluster loses {N}( and its quorum)?`,
			`If the missing nodes still run, both sides can have quorum and start the same guests`,
			`If one more node or the quorum device fails, all nodes lose quorum`,
			`If the loss increases, the cluster can lose {N}`,
			`Its guests are off, unless they were moved to other nodes`,
			`Guests that HA has not moved are off, unless {N} still runs`,
			`No other alert of this cluster can fire`,
			`Nodes with (active )?HA guests reset themselves {P} after the loss`,
			`The cluster still works, but these nodes may not find the others after their next restart`,
			`The guests on {N} probably stood still too`,
			`The service may be down, or the exporter has no access`,
			`The state of the guests is unknown`,
			`The usual cause is a loss of quorum, or a node that hangs`,
			`Then you cannot start or change guests, and nodes with HA guests reset themselves`,
			`the cluster does not survive the loss of {N}( or {N})?`,
		),
		unmodelled(
			`Network corosync0 works through another port`,
			`In the last {P} of its journal, (a network driver hung|a disk had I/O errors|a CPU or a task hung|a shutdown had begun|`+
				`corosync (got no CPU time|had no link to a node|lost its token)|a network port lost its link|a corosync link went down|`+
				`the kernel killed a process for lack of memory|there was the fault \w+)`,
		),
	)
}

// nodeReachesNoneOnALink asserts that a link is broken on a node, or on all others in the cluster.
func nodeReachesNoneOnALink(s *sentence) {
	isGood := func(n *node) bool { return n != s.nodes[0] && n.reachable() && hasGoodLinks(n) }
	if where(s.world.ring(), isGood) != nil {
		nodesHave(linkDown, linkFlaps, unplugged, nodeLost)(s)
	}
}

// linkToNodeIsDown asserts that a link is broken at one of its ends, or that corosync does not run at the other one.
func linkToNodeIsDown(s *sentence) {
	if s.always(subject{kind: corosyncRuns, node: s.nodes[0]}) {
		thereIs(linkDown, linkFlaps, unplugged, nodeLost)(s)
	}
}

// answeringNodesLackQuorum asserts that no node that the reporter reaches is in a partition with quorum.
func answeringNodesLackQuorum(s *sentence) {
	for _, n := range s.world.members() {
		if reaches(s.node, n) && s.always(subject{kind: nodeInCluster, node: n}) {
			s.isFalse("denies that a node that answers has quorum", n.name+" has")
		}
	}
}

// nodesReportQuorum asserts that the nodes are in the cluster, or have a forced quorum.
func nodesReportQuorum(s *sentence) {
	if !s.nodes[0].forced {
		nodesHold(nodeInCluster)(s)
	}
}

// nodesWereUnplugged asserts that the management cable of each node has been pulled at some time. The exporter counts that for hours.
func nodesWereUnplugged(s *sentence) {
	ever := *s
	ever.in.from = 0
	nodesHave(unplugged)(&ever)
}

func aboutQuorum(s *sentence) { s.find([]kind{quorumLost, allOff}, 0, anyTrouble) }

func nodesHaveBooted(s *sentence) {
	for _, n := range where(s.nodes, func(n *node) bool { return n.boots == 0 }) {
		s.isFalse("a node has rebooted that has not", n.name+" has never been off")
	}
}

// nodesBootedAt asserts that each node has booted at the time in the sentence.
func nodesBootedAt(s *sentence) {
	at, precision := s.clock(0)
	isThen := func(b *bootTruth) bool { return (b.at - at).Abs() <= precision+s.plan.shape.clockAhead+s.slack() }
	for _, n := range s.nodes {
		if !slices.ContainsFunc(n.journal.history, isThen) {
			s.isFalse("a boot has a wrong time", n.name+" did not boot at "+at.String())
		}
	}
}

// guestsOutliveTheLoss asserts that no guest has ended with a reset of its node that the exporter there could report.
func guestsOutliveTheLoss(s *sentence) {
	for _, n := range where(s.nodes, func(n *node) bool { return s.always(subject{kind: exporterRuns, node: n}) && reaches(s.node, n) }) {
		for _, g := range where(s.world.guestsOn(n), func(g *guest) bool { return g.diedWith == n && n.inRingAt < n.bootedAt }) {
			s.isFalse("guests may run on a node that was reset", g.name+" has ended")
		}
	}
}

func otherNodesAreSilent(s *sentence) {
	others := *s
	others.nodes = s.more
	nodesAreSilent(&others)
}

// guestsAwaitReset asserts that each guest has run on a node without quorum whose watchdog is armed, or has reset it since.
func guestsAwaitReset(s *sentence) {
	for _, g := range s.guests {
		wasReset := slices.ContainsFunc(g.resets, func(at time.Duration) bool { return at >= s.in.from })
		isArmed := g.node.lrmLock || s.truth.held(subject{kind: nodeIsOff, node: g.node}, s.in)
		isThreatened := isArmed && s.truth.lacked(subject{kind: nodeInCluster, node: g.node}, s.in)
		if !wasReset && !(isThreatened && s.truth.held(subject{kind: guestRuns, guest: g}, s.in)) {
			s.isFalse("announces a reset that does not come", "not for "+g.name)
		}
	}
}
