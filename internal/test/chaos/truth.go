package chaos

import (
	"slices"
	"strconv"
	"time"
)

// A kind is a kind of trouble.
type kind string

const (
	allOff       kind = "all nodes off"
	quorumLost   kind = "quorum lost"
	nodeLost     kind = "node lost"
	nodeOverdue  kind = "node not back"
	guestLost    kind = "guest lost with its node"
	guestOff     kind = "guest off"
	guestHalted  kind = "guest halted"
	dataBlocked  kind = "data unavailable"
	monsLost     kind = "monitors without quorum"
	noManager    kind = "no manager"
	osdDown      kind = "OSD down"
	monDown      kind = "monitor down"
	mgrDown      kind = "manager down"
	linkDown     kind = "link down"
	linkFlaps    kind = "link flaps"
	qdeviceDown  kind = "quorum device down"
	exporterDown kind = "exporter down"
	noExporter   kind = "no exporter answers"
	apiDown      kind = "API down"
	taskFailed   kind = "task failed"
	votesAtRisk  kind = "quorum at risk"
	monsAtRisk   kind = "monitors at risk"
	copyMissing  kind = "copies missing"
	copiesReturn kind = "copies not yet restored"

	haError       kind = "HA guest in error"
	recoveryStuck kind = "HA recovery stuck"
	fenceStuck    kind = "fence not confirmed"
	badTarget     kind = "an HA node cannot start guests"
	frozen        kind = "HA guest frozen on a dead node"
	notRecovered  kind = "HA guest lost while HA is disarmed"

	failoverFailed kind = "failover failed"
)

// limit returns the time within which a message must name a trouble, 0 if none is needed. Limits of 8 minutes and more are for
// warnings, which can wait 5 minutes for the next message of their group.
func (k kind) limit() time.Duration {
	const minute = time.Minute
	switch k {
	case guestLost, quorumLost:
		return minute
	case guestHalted, cephNetworkDown, cephSwitchDown, haError, twoQuorums, osdFull:
		return 3 * minute
	case allOff, noExporter, nodeLost, dataBlocked, monsLost, recoveryStuck, notRecovered, monDiskFull, poolFull:
		return 4 * minute
	case guestOff, noMaster, badPath, firewalled, zfsSuspended, thinPoolFull, overheated, storageAway:
		return 6 * minute
	case linkDown, linkFlaps, unplugged, noManager, fenceStuck, frozen, managerDead, cephError, cephPaused, repairFailed, unfound,
		storageFull, votesForced, starved, migrationFailed, migrationPaused:
		return 8 * minute
	case bondDegraded, wrongMTU, agentDead, slowOps:
		return 10 * minute
	case osdDown, monDown, qdeviceDown, exporterDown, oldConfig, backfillFull, pgsDamaged, migrationStalls:
		return 12 * minute
	case apiDown, osdFlaps, tokensLost, pinned:
		return 14 * minute
	case linkLossy, linkSlow, heavyRecovery:
		return 18 * minute
	case nodeOverdue, osdSlow:
		return 22 * minute
	case pgsUndersized, pgsDegraded:
		return 27 * minute
	case osdNearFull, pgsStuck:
		return 37 * minute
	case disarmed, serviceFlaps, qdeviceFlaps:
		return 67 * minute
	case replicationLate:
		return 95 * minute
	case forgotten:
		return 8*time.Hour + 7*minute
	}
	return 0
}

func (k kind) in(all ...kind) bool { return slices.Contains(all, k) }

// A subject is a trouble without its times.
type subject struct {
	kind   kind
	node   *node
	guest  *guest
	daemon *daemon
}

// A trouble is a time in which something was wrong that nobody had asked for.
type trouble struct {
	subject
	how          string        // can change while it lasts
	since, until time.Duration // until is the last time at which it was true
	changedAt    time.Duration // of how
	origin       time.Duration // since of the first trouble that it continues, or its own
	diedWith     *node         // whose loss has ended the guest

	announcedBy string        // the alert of the first message since changedAt
	guestsNamed bool          // a message about its node has named the guests
	silentSince time.Duration // no message has named it since then, and no exemption has applied
	seenSince   time.Duration // no exemption has applied since then
	hiddenUntil time.Duration // the last time at which an exemption applied before the first message

	excusedFor map[string]time.Duration // by the reason of an exemption: since a message last explained the silence
}

func (t *trouble) String() string { return t.subject.String() + " since " + t.since.String() }

func (s subject) String() string {
	if name := s.name(); name != "" {
		return string(s.kind) + " (" + name + ")"
	}
	return string(s.kind)
}

// name returns the word by which people know the subject, or "".
func (s subject) name() string {
	switch {
	case s.guest != nil:
		return s.guest.name
	case s.daemon != nil:
		return s.daemon.name
	case s.node != nil:
		return s.node.name
	}
	return ""
}

func (s subject) isOfCluster() bool { return s.name() == "" }

// home returns the node of the subject, or that of its guest.
func (s subject) home() *node {
	if s.node == nil && s.guest != nil {
		return s.guest.node
	}
	return s.node
}

// label returns the value that a label of an alert has for the subject.
func (s subject) label(name string) string {
	switch {
	case name == "node" && s.node != nil:
		return s.node.name
	case name == "id" && s.guest != nil:
		return s.guest.id()
	case name == "vmid" && s.guest != nil:
		return strconv.Itoa(s.guest.vmid)
	case name == "ceph_daemon" && s.daemon != nil:
		return s.daemon.name
	}
	return ""
}

// A truth has all troubles of a world up to now.
type truth struct {
	world    *world
	all      []*trouble
	open     []*trouble
	states   map[subject][]span // when a trouble or a fact was true
	failures map[subject][]span // of each part that can fail again and again
	workAt   time.Duration      // the last time at which a node or guest was off or moved on purpose
}

func newTruth(w *world) *truth {
	return &truth{world: w, states: map[subject][]span{}, failures: map[subject][]span{}}
}

func (t *truth) observe() {
	w := t.world
	t.observeFacts()
	t.observeAmounts()
	t.observeSplits()
	for _, c := range w.conditions {
		t.addIf(w.hasEffect(c), c)
	}
	t.observeManager()
	t.observeCluster()
	t.observeNetwork()
	for _, n := range w.members() {
		t.observeNode(n)
		t.observeUnits(n)
	}
	for _, g := range w.guests {
		t.observeGuest(g)
	}
	if w.ceph != nil {
		t.observeCeph(w.ceph)
	}
	t.observeRepeats()
	t.open = slices.DeleteFunc(t.open, func(one *trouble) bool { return one.until != w.now })
}

func (t *truth) add(s subject, how string) {
	now := t.world.now
	t.note(true, s)
	i := slices.IndexFunc(t.open, func(one *trouble) bool { return one.subject == s })
	if i < 0 {
		i = len(t.open)
		t.open = append(t.open, &trouble{subject: s, how: how, since: now, changedAt: now, silentSince: now, seenSince: now, hiddenUntil: now})
		t.open[i].origin = t.originOf(s)
		t.open[i].excusedFor = map[string]time.Duration{}
		t.all = append(t.all, t.open[i])
	}
	one := t.open[i]
	one.until = now
	if s.guest != nil && s.guest.diedWith != nil {
		one.diedWith = s.guest.diedWith
	}
	if one.how != how {
		one.how = how
		one.changedAt = now
		one.announcedBy = ""
	}
}

// originOf returns the start of the outage that a new trouble continues. A guest that HA has moved is off since the loss of its node, and
// a cluster whose first node has booted is without quorum since all nodes went off. A node is offline since it was last in the cluster.
func (t *truth) originOf(s subject) time.Duration {
	if in := t.states[subject{kind: nodeInCluster, node: s.node}]; s.kind == nodeLost && in != nil {
		return in[len(in)-1].to
	}
	if d := t.world.unstartedDaemonOf(s); d != nil {
		return d.ranAt
	}
	for _, before := range t.open {
		ofGuest := s.kind.in(guestLost, guestOff, failoverFailed) && before.kind.in(guestLost, guestOff) && before.guest == s.guest
		ofCluster := s.kind.in(quorumLost, allOff) && before.kind.in(quorumLost, allOff)
		if before.subject != s && (ofGuest || ofCluster) {
			return before.origin
		}
	}
	return t.world.now
}

func (t *truth) addIf(is bool, s subject) {
	if is {
		t.add(s, "")
	}
}

// has returns whether a trouble of one of the kinds has existed in the last time.
func (t *truth) has(last time.Duration, kinds ...kind) bool {
	return slices.ContainsFunc(t.all, func(one *trouble) bool { return t.world.now-one.until <= last && one.kind.in(kinds...) })
}

// lost returns how a node is lost, or "". A node that somebody has switched off is not.
func (n *node) lost() string {
	switch {
	case !n.on && !n.planned:
		return "off"
	case n.on && (n.exporterOff || !onManagementNetwork(n)) && (n.cutOff || (n.corosyncOff && !n.joins)):
		return "without an answer"
	case n.on && n.cutOff:
		return "cut off"
	case n.on && n.corosyncOff && !n.joins:
		return "without corosync"
	case n.on && !n.serves(unitPmxcfs):
		return "without pmxcfs"
	}
	return ""
}

func (n *node) missing() bool { return n.lost() != "" || n.overdue }

// observeManager continues the trouble of a dead HA manager after its repair, until a node has quorum and the lock of the master.
func (t *truth) observeManager() {
	w := t.world
	t.addIf(t.has(tick, managerDead) && !w.has(managerDead) && !w.masterWorks, subject{kind: managerDead})
}

func (t *truth) observeCluster() {
	w := t.world
	members := w.members()
	present, expected := w.votes(len(where(members, (*node).reachable)))
	fault := w.qdeviceOff || slices.ContainsFunc(members, (*node).missing)
	switch {
	case !fault:
	case !slices.ContainsFunc(members, func(n *node) bool { return n.on }):
		t.add(subject{kind: allOff}, "")
	case 2*present <= expected:
		t.add(subject{kind: quorumLost}, "")
	}
	silent := !slices.ContainsFunc(members, func(n *node) bool { return n.exporterRuns })
	t.addIf(silent && slices.ContainsFunc(members, func(n *node) bool { return n.on && n.exporterOff }), subject{kind: noExporter})
	t.addIf(fault && 2*(present-1) <= expected, subject{kind: votesAtRisk})
	// A port without a carrier shows which end is broken.
	good := where(w.ring(), func(n *node) bool {
		return !n.linkOff && !n.flapping && !w.hasOn(n, linkLossy) && !w.hasOn(n, linkSlow)
	})
	observers := where(good, func(n *node) bool { return n.exporterRuns })
	t.note((len(good) < 2 || observers == nil) && len(good) < len(w.ring()), subject{kind: linksUnclear})
	t.addIf(w.master != nil && slices.ContainsFunc(members, func(n *node) bool { return n.on && !w.canStart(n) }), subject{kind: badTarget})
	t.addIf(w.qdeviceOff, subject{kind: qdeviceDown})
}

func (t *truth) observeNode(n *node) {
	w := t.world
	if how := n.lost(); how != "" {
		t.add(subject{kind: nodeLost, node: n}, how)
	}
	t.addIf(n.overdue, subject{kind: nodeOverdue, node: n})
	t.addIf(n.linkOff && !n.flapping, subject{kind: linkDown, node: n})
	t.addIf(n.flapping, subject{kind: linkFlaps, node: n})
	t.addIf(n.exporterOff && !n.joins, subject{kind: exporterDown, node: n})
	t.addIf(n.apiOff, subject{kind: apiDown, node: n})
	for _, task := range n.tasks {
		t.addIf(task.end == w.now && task.status != "OK", subject{kind: taskFailed, node: n})
	}
	fence := subject{kind: fenceStuck, node: n} // it lasts until the manager has the lock, which needs quorum
	wasStuck := slices.ContainsFunc(t.open, func(o *trouble) bool { return o.subject == fence })
	t.addIf(n.haState == "fence" && (w.hasOn(n, lockStuck) || wasStuck), fence)
	if n.planned || n.maintenance {
		t.workAt = w.now
	}
}

func (t *truth) observeGuest(g *guest) {
	if g.excused || g.busy || g.haTarget != nil {
		t.workAt = t.world.now
	}
	if g.ha {
		t.observeHAGuest(g)
	}
	switch {
	case g.halted != "":
		t.add(subject{kind: guestHalted, guest: g}, g.halted)
	case g.running || !g.wanted || g.excused || g.haRequested == "disabled":
	case g.diedWith == g.node && g.node.lost() == "off" && g.node.bootedAt < g.diedAt:
		t.add(subject{kind: guestLost, node: g.node, guest: g}, "")
	case g.ha && t.world.has(disarmed, managerDead, noMaster, agentDead):
		t.add(subject{kind: guestOff, guest: g}, "while HA does not work")
	case g.ha:
		t.add(subject{kind: guestOff, guest: g}, "under HA")
	case g.onBoot:
		t.add(subject{kind: guestOff, guest: g}, "starts at boot")
	case g.diedWith != nil:
		t.add(subject{kind: guestOff, guest: g}, "since the loss of its node")
	default:
		t.add(subject{kind: guestOff, guest: g}, "was started by hand")
	}
}

func (t *truth) observeHAGuest(g *guest) {
	w, n := t.world, g.node
	isLeft := !n.online() && n.missing() && g.haRequested == "started"
	t.addIf(g.haState == "error", subject{kind: haError, guest: g})
	t.addIf(g.haState == "recovery" && w.nodeFor(g) == nil, subject{kind: recoveryStuck, guest: g})
	t.addIf(isLeft && g.haState == "freeze" && !w.has(disarmed) && n.lrmMode != "restart", subject{kind: frozen, guest: g})

	// HA can be disarmed between the recovery of a guest and its start on the new node.
	isMoved := g.diedWith != nil && g.diedWith != n && g.haRequested == "started"
	waitsForHA := !g.running && g.haState == "freeze" && w.has(disarmed) && n.lrmMode != "restart"
	t.addIf(waitsForHA && (isLeft || isMoved), subject{kind: notRecovered, guest: g})

	t.observeFailover(g)
}

// observeFailover adds the failed failover of an HA guest. It lasts until the guest runs, or need not run.
func (t *truth) observeFailover(g *guest) {
	const longestFailover = 5 * time.Minute
	if g.running || g.haRequested != "started" {
		return
	}

	// A guest that was off before the loss of its node needs a failover too.
	failed := subject{kind: failoverFailed, guest: g}
	hasFailed := slices.ContainsFunc(t.open, func(o *trouble) bool { return o.subject == failed })
	isStuck := g.haState == "error" || (g.haState == "recovery" && t.world.nodeFor(g) == nil)
	isOverdue := g.diedWith != nil && t.world.now-g.diedAt >= longestFailover
	isLeft := !g.node.inRing && t.world.now-g.node.inRingAt >= longestFailover && g.haState != "error"
	t.addIf(hasFailed || isOverdue || isLeft || (isStuck && (g.diedWith != nil || g.wasFenced)), failed)
}

func (t *truth) observeCeph(c *cephCluster) {
	faulty := func(d *daemon) bool {
		return !d.destroyed && !d.runs && (d.failed || d.flapped || !d.node.planned && !d.restarts || d.node.overdue)
	}
	for _, part := range []struct {
		kind kind
		all  []*daemon
	}{{osdDown, c.osds}, {monDown, c.mons}, {mgrDown, c.mgrs}} {
		for _, d := range part.all {
			t.addIf(d.failed && !d.destroyed, subject{kind: part.kind, node: d.node, daemon: d})
		}
	}
	if o := c.osdWithSlowOps(); o != nil {
		t.add(subject{kind: slowOps, node: o.node, daemon: o}, "")
	}
	t.addIf(c.blocked(), subject{kind: dataBlocked})
	t.addIf(!c.hasMajority(), subject{kind: monsLost})
	t.addIf(!slices.ContainsFunc(c.mgrs, isRunning), subject{kind: noManager})
	t.addIf(slices.ContainsFunc(c.mons, faulty), subject{kind: monsAtRisk})
	t.addIf(slices.ContainsFunc(c.osds, faulty) && c.fewestCopies(c.osdsThat(isRunning)) < poolSize, subject{kind: copyMissing})
	wasRepaired := t.has(tick, copyMissing, copiesReturn) && !t.has(0, copyMissing)
	t.addIf(wasRepaired && c.countPGs(poolSize) > 0, subject{kind: copiesReturn})
	if !c.clean() {
		t.workAt = t.world.now
	}
}

// code returns a text that is the same for troubles of the same sort.
func (t *trouble) code() string {
	code := string(t.kind)
	if t.how != "" {
		code += ", " + t.how
	}
	if t.kind.in(nodeLost, guestLost, guestOff) && t.home().failedAfterStopAt > t.home().inRingAt {
		code += ", right after its corosync was stopped"
	}
	return code
}
