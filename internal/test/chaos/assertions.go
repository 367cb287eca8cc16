package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An assertion is a claim of a sentence. It reports if the claim is false.
type assertion func(*sentence)

// find returns the troubles of some kinds in the time of a sentence. They are what a later "since" is about.
func (s *sentence) find(kinds []kind, past time.Duration, suits func(*trouble) bool) []*trouble {
	found := where(s.truth.all, func(t *trouble) bool {
		return t.kind.in(kinds...) && t.since <= s.in.to && t.until >= s.in.from-past && suits(t)
	})
	s.troubles = append(s.troubles, found...)
	return found
}

func anyTrouble(*trouble) bool { return true }

// thereIs asserts a trouble of one of the kinds.
func thereIs(kinds ...kind) assertion {
	return func(s *sentence) {
		if s.find(kinds, 0, anyTrouble) == nil {
			s.isFalse("without its fault: "+string(kinds[0]), s.situation())
		}
	}
}

// nodesHave asserts that each node has a trouble of one of the kinds.
func nodesHave(kinds ...kind) assertion {
	return func(s *sentence) {
		for _, n := range s.nodes {
			if s.find(kinds, 0, func(t *trouble) bool { return t.node == n }) == nil {
				s.isFalse("blames a node for: "+string(kinds[0]), s.situation())
			}
		}
	}
}

// guestsHave asserts that each guest has a trouble of one of the kinds.
func guestsHave(kinds ...kind) assertion {
	return func(s *sentence) {
		for _, g := range s.guests {
			if s.find(kinds, 0, func(t *trouble) bool { return t.guest == g }) == nil {
				s.isFalse("blames a guest for: "+string(kinds[0]), s.situation())
			}
		}
	}
}

// alert asserts the claim of an alert on a view, which may show it as long as a message is right. The reader checks those of messages.
func alert(name string) assertion {
	return func(s *sentence) {
		c := claims[name]
		isNamed := func(t *trouble) bool {
			switch label := c.label; {
			case t.isOfCluster():
			case t.kind.in(c.causes...):
				return s.nodes == nil || slices.Contains(s.nodes, t.node)
			case label == "node":
				return s.nodes == nil || slices.Contains(s.nodes, t.node)
			case label == "ceph_daemon":
				return s.daemons == nil || slices.Contains(s.daemons, t.daemon)
			case label == "id" || label == "vmid":
				return s.guests == nil || slices.Contains(s.guests, t.guest)
			}
			return true
		}
		if s.view != messageView && s.find(slices.Concat(c.kinds, c.causes), c.past+noticeLag, isNamed) == nil && !s.linksAreUnclear(name) {
			s.isFalse(name+" without its fault", s.situation())
		}
	}
}

// holds asserts a fact of the whole cluster, and lacks its opposite.
func holds(k kind) assertion {
	return func(s *sentence) {
		if !s.truth.held(subject{kind: k}, s.in) {
			s.isFalse("says that "+string(k), s.situation())
		}
	}
}

// works is holds for a fact that ends an outage.
func works(k kind) assertion {
	return func(s *sentence) {
		if !s.truth.held(subject{kind: k}, s.in) {
			s.isFalseComfort("says that "+string(k), s.situation())
		}
	}
}

func lacks(k kind) assertion {
	return func(s *sentence) {
		if !s.truth.lacked(subject{kind: k}, s.in) {
			s.isFalse("denies that "+string(k), s.situation())
		}
	}
}

// nodesHold asserts a fact of each node, and nodesLack its opposite.
func nodesHold(k kind) assertion {
	return func(s *sentence) {
		for _, n := range where(s.nodes, func(n *node) bool { return !s.truth.held(subject{kind: k, node: n}, s.in) }) {
			s.isFalse("says that "+string(k), "not for "+n.name)
		}
	}
}

func nodesLack(k kind) assertion {
	return func(s *sentence) {
		for _, n := range where(s.nodes, func(n *node) bool { return !s.truth.lacked(subject{kind: k, node: n}, s.in) }) {
			s.isFalse("denies that "+string(k), "it is true of "+n.name)
		}
	}
}

func guestsHold(k kind) assertion {
	return func(s *sentence) {
		for _, g := range where(s.guests, func(g *guest) bool { return !s.truth.held(subject{kind: k, guest: g}, s.in) }) {
			s.isFalse("says that "+string(k), "not for "+g.name)
		}
	}
}

// always returns whether something was true in the whole time of a sentence.
func (s *sentence) always(what subject) bool { return !s.truth.lacked(what, s.in) }

// canKnowItRuns returns whether a node has run all the time, and the reporter had a sign of that: its exporter, or its daemons of Ceph.
func (s *sentence) canKnowItRuns(n *node) bool {
	if s.truth.held(subject{kind: nodeIsOff, node: n}, s.in) {
		return false
	}
	wasApart := func(n *node) bool { return n != nil && s.truth.held(subject{kind: nodeApart, node: n}, s.in) }
	scrapes := s.view != "page" || s.monitor != nil
	if n == s.node || (scrapes && s.always(subject{kind: exporterRuns, node: n}) && !wasApart(n) && !wasApart(s.node)) {
		return true
	}
	c := s.world.ceph
	return s.readsCeph() && slices.ContainsFunc(slices.Concat(c.mons, c.osds), func(d *daemon) bool {
		return d.node == n && s.always(subject{kind: daemonRuns, daemon: d})
	})
}

// readsCeph returns whether the monitors have answered the reporter all the time.
func (s *sentence) readsCeph() bool {
	return s.always(subject{kind: cephAnswers}) && (s.node == nil || s.always(subject{kind: onCephNetwork, node: s.node}))
}

// nodesAreDown asserts that the nodes are off. A node that runs may be called down only if it has a witness, and no sign of life.
func nodesAreDown(s *sentence) {
	for _, n := range s.nodes {
		isOff := subject{kind: nodeIsOff, node: n}
		wasOff := s.truth.held(isOff, s.truth.last(s.world.now))
		switch {
		case s.truth.held(isOff, s.in):
		case s.always(subject{kind: nodeInCluster, node: n}):
			s.isFalseDeath(wasOff, "a node is down that is in the cluster", n.name+" is")
		case s.canKnowItRuns(n):
			s.isFalseDeath(wasOff, "a node is down that is known to run", n.name+" runs")
		case !s.seemsDead(n):
			s.isFalseDeath(wasOff, "a node is down that only does not answer", n.name+" runs")
		}
	}
}

// seemsDead returns whether more than its silence shows the end of a node: it was reset since it left the cluster, which is how HA
// fences it, or Ceph has lost it too.
func (s *sentence) seemsDead(n *node) bool {
	if n.bootedAt > n.inRingAt {
		return true
	}
	if s.world.ceph == nil {
		return false
	}

	daemons := where(slices.Concat(s.world.ceph.mons, s.world.ceph.osds), func(d *daemon) bool { return d.node == n })
	hasRun := func(d *daemon) bool { return s.always(subject{kind: daemonRuns, daemon: d}) }
	return daemons != nil && !slices.ContainsFunc(daemons, hasRun)
}

// nodesAreCutOff asserts that the network keeps the first nodes of the sentence from the others. It does not if the others are dead.
func nodesAreCutOff(s *sentence) {
	wasAlone := func(n *node) bool { return s.truth.held(subject{kind: nodeAlone, node: n}, s.in) }
	wasOnWithoutQuorum := func(n *node) bool {
		return s.truth.lacked(subject{kind: nodeIsOff, node: n}, span{min(s.nodes[0].quorateAt+tick, s.world.now), s.world.now})
	}
	if !slices.ContainsFunc(s.nodes, wasAlone) && !slices.ContainsFunc(s.more, wasOnWithoutQuorum) {
		s.isFalse("a node is cut off from nodes that are dead", "the others are off")
	}
}

// nodesAreSilent asserts that the exporters of the nodes do not answer the reporter.
func nodesAreSilent(s *sentence) {
	isApart := func(n *node) bool { return n != nil && s.truth.held(subject{kind: nodeApart, node: n}, s.in) }
	for _, n := range s.nodes {
		if !isApart(n) && !isApart(s.node) && s.always(subject{kind: exporterRuns, node: n}) {
			s.isFalse("a node does not answer that does", n.name+" answers")
		}
	}
}

// nodesAreNotReached asserts that corosync on the node of the reporter has lost the nodes.
func nodesAreNotReached(s *sentence) {
	isAlone := func(n *node) bool { return s.truth.held(subject{kind: nodeAlone, node: n}, s.in) }
	for _, n := range s.nodes {
		if !isAlone(n) && !isAlone(s.node) && s.always(subject{kind: corosyncRuns, node: n}) {
			s.isFalse("a node is not reached that is", n.name+" is")
		}
	}
}

// nodesAreOutside asserts that the nodes are not in a partition with quorum.
func nodesAreOutside(s *sentence) {
	nodesLack(nodeInCluster)(s)
	s.find([]kind{nodeLost, nodeOverdue}, 0, func(t *trouble) bool { return slices.Contains(s.nodes, t.node) })
}

// nodesRun asserts that the nodes have run until the last scrapes.
func nodesRun(s *sentence) {
	for _, n := range s.nodes {
		if !s.truth.lacked(subject{kind: nodeIsOff, node: n}, s.truth.last(45*time.Second+s.slack())) {
			s.isFalseComfort("a node runs that is off", n.name+" is")
		}
	}
}

// haWorks asserts that nothing keeps HA from a failover.
func haWorks(s *sentence) {
	for _, k := range []kind{disarmed, managerDead, noMaster} {
		if s.always(subject{kind: k}) {
			s.isFalse("promises a failover while HA does not work", string(k))
		}
	}
}

// countsGuests asserts that the first number is that of the guests, if all are listed.
func countsGuests(s *sentence) {
	if listed := len(s.guests) + unnamedGuests(s.text); s.numbers[0] != strconv.Itoa(listed) {
		s.isFalse("miscounts guests", fmt.Sprint("it lists ", listed))
	}
}

func nodesAreMembers(are bool) assertion {
	return func(s *sentence) {
		for _, n := range where(s.nodes, func(n *node) bool { return n.member != are }) {
			s.isFalse("confuses a removed node with one that is back", fmt.Sprint(n.name, " is a member: ", n.member))
		}
	}
}

func (s *sentence) runningGuests() []*guest {
	return where(s.guests, func(g *guest) bool { return s.always(subject{kind: guestRuns, guest: g}) })
}

// guestsAreOff asserts that the guests do not work.
func guestsAreOff(s *sentence) {
	for _, g := range s.runningGuests() {
		wasOff := s.truth.lacked(subject{kind: guestRuns, guest: g}, s.truth.last(s.world.now))
		switch because := g.name + " runs on " + g.node.name; {
		case !s.truth.lacked(subject{kind: nodeInCluster, node: g.node}, span{s.in.from - noticeLag, s.in.to}):
			s.isFalseDeath(wasOff, "guests are off that run in the cluster", because)
		case s.canKnowItRuns(g.node):
			s.isFalseDeath(wasOff, "guests are off on a node that is known to run", because)
		case s.seemsDead(g.node):
			s.isFalse("guests are off on a node that seems dead", because)
		default:
			s.isFalseDeath(wasOff, "guests are off that may run", because)
		}
	}
}

// guestsMayBeOff asserts that the reporter cannot know that the guests run.
func guestsMayBeOff(s *sentence) {
	for _, g := range where(s.runningGuests(), func(g *guest) bool { return s.canKnowItsNode(g) && s.canKnowItRuns(g.node) }) {
		s.isFalse("guests may be off on a node that is known to run", g.name+" runs on "+g.node.name)
	}
}

// canKnowItsNode is false if a guest has moved while the reporter has been apart from the other nodes.
func (s *sentence) canKnowItsNode(g *guest) bool {
	if s.node == nil || reaches(s.node, g.node) {
		return true
	}
	home, _ := viewpoint{s.world, s.node}.filesOf(g)
	return home == g.node
}

// guestsMayRun asserts that the reporter cannot know that the nodes of the guests are off. It can if Ceph has lost them too.
func guestsMayRun(s *sentence) {
	if !s.readsCeph() {
		return
	}
	for _, g := range s.guests {
		isOff := !s.truth.lacked(subject{kind: nodeIsOff, node: g.node}, span{s.in.from - osdGrace, s.in.to})
		if isOff && slices.ContainsFunc(s.world.ceph.osds, func(o *daemon) bool { return o.node == g.node }) {
			s.isFalse("guests may run on a node that is known to be off", g.node.name+" is")
		}
	}
}

// guestsShouldRun asserts that the guests were not stopped on purpose.
func guestsShouldRun(s *sentence) {
	for _, g := range s.guests {
		failed := s.find([]kind{guestLost, guestOff, guestHalted}, 0, func(t *trouble) bool { return t.guest == g }) != nil
		switch {
		case failed, s.truth.held(subject{kind: guestWanted, guest: g}, s.in):
		case s.event == nil && g.node.reports && !g.reported && (s.node == nil || s.node.reports):
			s.isFalse("names a guest that Proxmox VE shows as stopped", g.name+" was stopped on purpose")
		case !s.lacksPager(): // only a pager remembers which guests of a lost node have run
			s.isFalse("names a guest that was stopped on purpose", g.name+" was")
		}
	}
}

// guestsAreOfLostNodes asserts that each guest was on a node outside of the cluster, and on one that the text has named.
func guestsAreOfLostNodes(s *sentence) {
	const failover = 10 * time.Minute
	in := span{s.in.from - failover, s.in.to}
	nodes := s.nodes
	if nodes == nil {
		nodes = s.world.nodes
	}
	for _, g := range s.guests {
		if !slices.ContainsFunc(nodes, func(n *node) bool {
			return s.truth.held(subject{kind: guestIsOn, guest: g, node: n}, in) && (s.node != nil && s.circumstance() == byCutOff ||
				s.truth.lacked(subject{kind: nodeInCluster, node: n}, in))
		}) {
			s.isFalse("names a guest of another node", g.name+" is on "+g.node.name)
		}
	}
}

// guestsAreOn asserts that the guests are on the first or the second node of the sentence.
func guestsAreOn(s *sentence) {
	for _, g := range s.guests {
		isOn := func(n *node) bool { return s.truth.held(subject{kind: guestIsOn, guest: g, node: n}, s.in) }
		if !slices.ContainsFunc(slices.Concat(s.nodes, s.more), isOn) {
			s.isFalse("a guest is on another node", g.name+" is on "+g.node.name)
		}
	}
}

func underHA(are bool) assertion {
	return func(s *sentence) {
		for _, g := range where(s.guests, func(g *guest) bool { return g.ha != are }) {
			s.isFalse("confuses guests with and without HA", fmt.Sprint(g.name, " is under HA: ", g.ha))
		}
	}
}

// guestsHang asserts that disks do not work on the nodes of the sentence, or on any if it has none.
func guestsHang(s *sentence) {
	hangs := func(n *node) bool { return s.truth.held(subject{kind: disksHang, node: n}, s.in) }
	if !slices.ContainsFunc(s.world.nodes, func(n *node) bool { return hangs(n) && (s.nodes == nil || slices.Contains(s.nodes, n)) }) {
		s.isFalse("guests hang that do not", "their disks work")
	}
}

func daemonsAreDown(s *sentence) {
	for _, d := range s.daemons {
		// The monitors change their maps only if they have quorum.
		in := span{s.in.from - osdGrace - electionTime, s.in.to}
		if !s.truth.lacked(subject{kind: daemonRuns, daemon: d}, in) {
			s.isFalse("a daemon is down that runs", d.name+" runs")
		}
		if s.nodes != nil && !slices.Contains(s.nodes, d.node) {
			s.isFalse("a daemon is on another node", d.name+" is on "+d.node.name)
		}
	}
}

// cephRaises asserts the health check whose name is the third word.
func cephRaises(s *sentence) {
	name := strings.TrimSuffix(strings.Fields(s.text)[2], ":")
	holds(healthCheck(name))(s)
}

// promise notes a forecast for each guest that does not run.
func (s *sentence) promise(restarts bool, due time.Duration) {
	code := "HA does not restart a guest in time"
	if !restarts {
		code = "a guest does not stay off"
	}
	for _, g := range where(s.guests, func(g *guest) bool { return !g.running }) {
		v := s.violation(s.ofFalseText(), s.view+": "+code, fmt.Sprintf("%q, about %s,", s.text, g.name))
		s.forecasts = append(s.forecasts, forecast{violation: v, guest: g, restarts: restarts, known: max(s.world.now-time.Minute, g.diedAt), due: due})
	}
}

func restartsInPeriod(s *sentence) {
	d, _ := s.period()
	s.promise(true, s.world.now+d+forecastSlack)
}

func restartsAfterLoss(s *sentence) {
	d, _ := s.period()
	if s.guests != nil {
		s.promise(true, max(s.guests[0].diedAt+d, s.world.now)+forecastSlack)
	}
}

func restartsSoon(s *sentence) { s.promise(true, s.world.now+time.Minute+forecastSlack) }

func staysOff(s *sentence) { s.promise(false, s.world.now+5*time.Minute) }

// beganAgo asserts that the trouble of the text began a period ago.
func beganAgo(s *sentence) {
	d, precision := s.period()
	s.checkStart(s.troubles, s.world.now-d, precision, s.text)
}

// beganAt asserts that the trouble of the text began at the first time of the sentence.
func beganAt(s *sentence) {
	at, precision := s.clock(0)
	s.checkStart(s.troubles, at, precision, s.text)
}
