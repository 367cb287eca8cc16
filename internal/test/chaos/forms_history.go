package chaos

import (
	"slices"
	"strings"
	"time"
)

// historyForms are the sentences of `quorate history`. Their time is the start of their event.
func historyForms() []form {
	return []form{
		says(`no data: Prometheus did not run( yet, or has deleted its data|, or had no targets)`, monitorWasOff),
		says(`no data: Prometheus does not run, or has no targets`, whileItLasted(monitorWasOff)),
		says(`no node had quorum`, lacks(hasQuorum), aboutQuorum, eventBegan),
		says(`no node had quorum \(it may have begun earlier\)`, lacks(hasQuorum)),
		says(`no node that answered had quorum(: {N})?`, quorumWasUnseen, whileItLasted(nodesLack(nodeInCluster)), aboutQuorum, eventBegan),
		says(`no node that answered had quorum(: {N})? \(it may have begun earlier\)`, quorumWasUnseen, whileItLasted(nodesLack(nodeInCluster))),
		says(`no data: none of {X} pagers has data of this time`, allMonitorsWereOff),
		says(`{N} was not in the cluster \(it may have left earlier\)`, nodesAreOutside),
		says(`no node answered`, thereIs(allOff, noExporter, quorumLost)),
		says(`{N} did not answer`, whileItLasted(nodesAreSilent)),
		says(`{N} ran, but not all nodes reached it`, nodesHold(exporterRuns), aNodeWasApart),
		says(`{N} lost contact with the cluster`, nodesWereLost, eventBegan),
		says(`{N} lost contact with other nodes, and later did not answer`, nodesLostContact, eventBegan, whileItLasted(nodesAreSilent)),
		says(`{N} was off until its next boot`, nodesHold(nodeIsOff)),
		says(`{N} was reset by the HA watchdog`, nodesHold(nodeIsOff), watchdogHasReset),
		says(`corosync did not run on {N}`, nodesLack(corosyncRuns)),
		says(`{N} was (shut down or rebooted|off for maintenance)`, nodesAreOutside, nodesLeftOnPurpose),
		says(`{N} (was|went offline) in maintenance mode`, nodesHold(inMaintenance)),
		says(`{N} was added to the cluster, and was not online yet`, nodesAreOutside),
		says(`HA fenced {N}`, nodesHold(haStateIs("fence"))),
		says(`HA (waits until {N} is fenced|waited to fence {N} until quorum was lost)`, whileItLasted(nodesAreOutside)),
		// checkBootsInHistory compares these with the journal.
		says(`{N} booted: .*|before that, the (node lost quorum|kernel logged a hardware error)|the HA watchdog of {N} nearly expired`),
		says(`corosync link {X} of {N} (was down|went down {X} times)`, linkWasDown),

		says(`guests (still )?off: {G} \(not under HA\)`, whileItLasted(guestsAreOff), whileItLasted(guestsShouldRun), underHA(false)),
		says(`guests (still )?off: {G} \(under HA\)`, whileItLasted(guestsAreOff), underHA(true)),
		says(`guests off or unreachable: {G} \(not under HA\)`, guestsWereUnreachable, whileItLasted(guestsShouldRun), underHA(false)),
		says(`guests off or unreachable: {G} \(under HA\)`, guestsWereUnreachable, underHA(true)),
		says(`guests on the node, which kept running: {G} \(not under HA\)`, guestsAreOfLostNodes, guestsKeptTheirNode, underHA(false)),
		says(`guests on the node, which kept running: {G} \(under HA\)`, guestsAreOfLostNodes, guestsKeptTheirNode, underHA(true)),
		says(`{G}( on {N})? did not run`, guestsAreOff, guestsShouldRun),
		says(`{G} on {N} was off or unreachable`, guestsAreOn, guestsWereUnreachable, guestsShouldRun),
		says(`{G} on {N} did not run, and no task had stopped it`, guestsHave(guestOff, guestLost)),
		says(`HA restarted {G} on {N}`, underHA(true), guestsRanAgain, guestsAreOn),
		says(`{G} ran again on {N}`, guestsRanAgain, guestsAreOn),
		says(`HA moved {G} away from {N}, but the start failed or was late`, underHA(true), guestsAreOff),
		says(`HA restarted {G} on {N}( several times)? after it had ended without a task`, underHA(true), guestsAreOn, guestsStartedThen),
		says(`{G} moved from {N} to {N}`, guestsHaveMoved),
		says(`(the migration of {G}|a migration) from {N} failed or was cancelled|the task \w+ failed on {N}`, nodesHave(migrationFailed, taskFailed)),
		says(`a backup failed on {N}`, nodesHave(taskFailed)),
		says(`the start of {G} failed on {N}`, startsHaveFailed),
		says(`the kernel of {N} killed {G} for lack of memory`, guestsWereKilled),
		says(`QEMU had stopped {G} with the status io-error|{G} stayed paused after its migration`, guestsHave(guestHalted)),

		says(`Ceph did not answer`, cephWasUnread),
		says(`Ceph: a part of the data had too few copies`, holds(healthCheck("PG_DEGRADED"))),
		says(`Ceph: guests could not use a part of the data`, thereIs(dataBlocked)),
		says(`Ceph: {D} (not in quorum|on {N} down)`, daemonsAreDown),
		says(`bond0 of {N} had lost its port eno[12]`, thereIs(bondDegraded, cephNetworkDown, cephSwitchDown)),
		says(`the network ceph-public of {N} was down: eno1 has no carrier, eno2 has no carrier`, thereIs(cephNetworkDown, cephSwitchDown)),
		says(`the network corosync0 of {N} was down: eth0 has no carrier`, nodesHave(unplugged)),
		says(`{N} was cut off from the network ceph-public, although no port was known to be down`, whileItLasted(nodesLack(onCephNetwork))),
		says(`{N} did not reach each other on the network ceph-public, although no port was known to be down`, whileItLasted(cephPathsWereBroken)),
		says(`probably a switch had failed`, thereIs(cephSwitchDown)),
		says(`alert \w+( for ({G}|{N}))?(, sent by webhook|, no message recorded in this time)?`, alertHasFired),
	}
}

// whileItLasted asserts something about any time of an event.
func whileItLasted(a assertion) assertion {
	return func(s *sentence) {
		start := s.in
		s.in.to = s.world.now
		if s.event.End != nil {
			s.in.to = max(start.to, s.event.End.Sub(s.start))
		}
		a(s)
		s.in = start
	}
}

func eventBegan(s *sentence) {
	s.checkStart(s.troubles, s.event.Start.Sub(s.start), usualInterval, s.text)
}

// watchdogHasReset asserts that a boot of the nodes since the start of an event followed a reset by the watchdog.
func watchdogHasReset(s *sentence) {
	for _, n := range s.nodes {
		from := s.event.Start.Sub(s.start) - settleTime
		if !slices.ContainsFunc(n.journal.history, func(b *bootTruth) bool { return b.at >= from && b.reason == byWatchdog }) {
			s.isFalse("the watchdog has reset a node that it has not", n.name+" had no such boot then")
		}
	}
}

func aNodeWasApart(s *sentence) {
	if !slices.ContainsFunc(s.world.nodes, func(n *node) bool { return s.truth.held(subject{kind: nodeApart, node: n}, s.in) }) {
		s.isFalse("a node is not reached that is", "no node was apart")
	}
}

func monitorWasOff(s *sentence) {
	if !s.monitor.missed(s.in.from, s.in.to) {
		s.isFalse("Prometheus was off although it ran", "it has no gap then")
	}
}

func allMonitorsWereOff(s *sentence) {
	for _, m := range where(s.monitors, (*monitor).prometheusRuns) {
		if reaches(s.node, m.node) && !m.missed(s.in.from, s.in.to) {
			s.isFalse("Prometheus was off although it ran", m.String()+" has no gap then")
		}
	}
}

// quorumWasUnseen asserts that no pager has read a node with quorum all the time.
func quorumWasUnseen(s *sentence) {
	wasApart := func(n *node) bool { return n != nil && s.truth.held(subject{kind: nodeApart, node: n}, s.in) }
	answered := slices.ContainsFunc(s.world.nodes, func(n *node) bool {
		return !wasApart(n) && s.always(subject{kind: nodeInCluster, node: n}) && s.always(subject{kind: exporterRuns, node: n})
	})
	watched := slices.ContainsFunc(s.monitors, func(m *monitor) bool {
		return m.prometheusRuns() && reaches(s.node, m.node) && !wasApart(m.node) && !m.missed(s.in.from, s.in.to)
	})
	if answered && watched {
		lacks(hasQuorum)(s)
	}
}

// guestsKeptTheirNode asserts that the node of the guests was not off right after the start of an event.
func guestsKeptTheirNode(s *sentence) {
	start := s.event.Start.Sub(s.start)
	in := span{start, start + tick}
	for _, n := range where(s.world.nodes, func(n *node) bool { return s.truth.held(subject{kind: nodeIsOff, node: n}, in) }) {
		if slices.ContainsFunc(s.guests, func(g *guest) bool { return s.truth.held(subject{kind: guestIsOn, guest: g, node: n}, in) }) {
			s.isFalse("a node runs that is off", n.name+" was")
		}
	}
}

// guestsWereUnreachable asserts that the node of the guests was lost, or that the reporter is cut off from it.
func guestsWereUnreachable(s *sentence) {
	if slices.ContainsFunc(s.guests, func(g *guest) bool { return reaches(s.node, g.node) }) {
		guestsAreOfLostNodes(s)
	}
}

// cephPathsWereBroken asserts that at most one of the nodes had a working network, or that a path between two was broken.
func cephPathsWereBroken(s *sentence) {
	if len(where(s.nodes, func(n *node) bool { return s.always(subject{kind: onCephNetwork, node: n}) })) > 1 {
		thereIs(badPath)(s)
	}
}

func nodesWereLost(s *sentence) {
	for _, n := range s.nodes {
		if s.find([]kind{nodeLost}, 0, func(t *trouble) bool { return t.node == n }) == nil {
			s.isFalse("a node was lost that was not"+s.afterUnseenShutdown(n.name, s.in.from), n.name+" was not")
		}
	}
}

// nodesLostContact asserts that the nodes were lost, or that other nodes were cut off from them.
func nodesLostContact(s *sentence) {
	isCutOff := func(t *trouble) bool { return s.truth.held(subject{kind: nodeAlone, node: t.node}, s.in) }
	if s.find([]kind{nodeLost}, 0, func(t *trouble) bool { return slices.Contains(s.nodes, t.node) || isCutOff(t) }) == nil {
		nodesWereLost(s)
	}
}

func nodesLeftOnPurpose(s *sentence) {
	start := s.event.Start.Sub(s.start)
	for _, t := range s.truth.all {
		switch {
		case t.kind != nodeLost || !slices.Contains(s.nodes, t.node) || (start-t.since).Abs() >= 40*time.Second:
		case (start - t.node.failedAfterStopAt).Abs() < 2*time.Minute:
			s.isFalse("a lost node was off on purpose, after its corosync was stopped", t.String())
		default:
			s.isFalse("a lost node was off on purpose", t.String())
		}
	}
}

func linkWasDown(s *sentence) {
	isSplit := s.truth.lacked(subject{kind: hasQuorum}, s.in) // then no half is the broken one
	if !isSplit && !s.linksWereUnclear(s.in) {
		nodesHave(linkDown, linkFlaps, unplugged, nodeLost)(s)
	}
}

// guestsRanAgain asserts that the guests were started at about the time of an event.
func guestsRanAgain(s *sentence) {
	in := s.in
	if s.monitor.missed(in.from, in.to) { // what happens while Prometheus is off has the time of its start
		in.from -= longestPagerReboot
	}
	for _, g := range s.guests {
		if !slices.ContainsFunc(g.runs, func(at time.Duration) bool { return in.from < at && at < in.to }) {
			s.isFalse("HA restarted a guest that it did not", g.name+" did not start then")
		}
	}
}

// guestsStartedThen asserts that the guests were started at the start of an event, by the clock of their node.
func guestsStartedThen(s *sentence) {
	for _, g := range s.guests {
		if !slices.ContainsFunc(g.runs, func(at time.Duration) bool { return s.world.clock(at).Equal(s.event.Start) }) {
			s.isFalse("HA restarted a guest that it did not", g.name+" did not start then")
		}
	}
}

// guestsHaveMoved asserts that each guest came from the first node to the second. One event has all guests that have moved within some
// minutes.
func guestsHaveMoved(s *sentence) {
	const merged = 10 * time.Minute
	if s.nodes == nil || s.more == nil {
		s.isFalse("a node does not exist", "the cluster has no such node")
		return
	}
	from, to := s.nodes[0], s.more[0]
	in := span{s.in.from, s.in.to + merged}
	for _, g := range s.guests {
		onFirst, onSecond := subject{kind: guestIsOn, guest: g, node: from}, subject{kind: guestIsOn, guest: g, node: to}
		follows := func(stay span) bool {
			return in.from < stay.from && stay.from <= in.to && s.truth.held(onFirst, span{in.from, stay.from})
		}
		cause := ""
		if s.truth.held(subject{kind: guestInOldFiles, guest: g}, s.in) {
			cause = ", beside a node with old files"
		}
		switch {
		case !s.truth.held(onFirst, in) || !s.truth.held(onSecond, in):
			s.isFalse("a guest has moved at another time"+cause, g.name+" was not on both nodes then")
		case !slices.ContainsFunc(s.truth.states[onSecond], follows):
			s.isFalse("a guest has moved the other way"+cause, g.name+" went from "+to.name+" to "+from.name)
		}
	}
}

func cephWasUnread(s *sentence) {
	if s.readsCeph() {
		s.isFalse("Ceph does not answer although it does", "it answered then")
	}
}

func alertHasFired(s *sentence) {
	name := alertName.FindStringSubmatch(s.text)[1]
	if _, fired := s.coverage[name]; !fired {
		s.isFalse("an alert has fired that has not", "no Prometheus has sent it")
	}
	if strings.Contains(s.text, "sent by") && s.messages == nil {
		s.isFalse("a message was sent that was not", "there was none")
	}
}
