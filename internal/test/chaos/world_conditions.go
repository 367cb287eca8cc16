package chaos

import (
	"slices"
	"time"
)

// A condition is a fault that lasts for the time of its event. The daemons report it (sources*.go), and some stop a part of the world.
type condition struct {
	kind kind // also the name of its action
	fits func(shape) bool
	// pick returns the subject without its kind, and false if the world has none now. It is nil for a fault of the whole cluster.
	pick func(*world, event) (subject, bool)
	// least is the time for which it must last to get a message.
	least time.Duration
	// needs switches on what the exporters must measure. It can be nil.
	needs func(*shape)
	// then is a second fault that often follows. It can be nil.
	then func(*world, event, subject)
}

const (
	oldConfig     kind = "old corosync.conf"
	tokensLost    kind = "tokens get lost"
	starved       kind = "corosync starved"
	linkLossy     kind = "link lossy"
	linkSlow      kind = "link slow"
	managerDead   kind = "HA manager dead"
	noMaster      kind = "no HA master"
	agentDead     kind = "HA agent dead"
	disarmed      kind = "HA disarmed"
	lockStuck     kind = "HA lock stuck"
	pinned        kind = "guest has no other node"
	forgotten     kind = "maintenance forgotten"
	monDiskFull   kind = "disk of a monitor full"
	cephError     kind = "error in Ceph"
	cephPaused    kind = "Ceph paused"
	firewalled    kind = "Ceph blocked by a firewall"
	badPath       kind = "one path of the Ceph network broken"
	osdSlow       kind = "OSD slow"
	osdFlaps      kind = "OSD flaps"
	osdFull       kind = "OSD full"
	backfillFull  kind = "OSD too full for a backfill"
	osdNearFull   kind = "OSD nearly full"
	poolFull      kind = "pool full"
	pgsPeering    kind = "PGs do not peer"
	pgsUndersized kind = "PGs undersized"
	pgsDegraded   kind = "PGs degraded"
	pgsStuck      kind = "PGs stuck"
	pgsDamaged    kind = "PGs damaged"
	repairFailed  kind = "repair of a PG failed"
	unfound       kind = "objects unfound"
	slowOps       kind = "slow operations"
	heavyRecovery kind = "recovery starves clients"
	storageAway   kind = "shared storage away"
	storageFull   kind = "local storage full"
	zfsSuspended  kind = "ZFS pool suspended"
	thinPoolFull  kind = "thin pool full"
	overheated    kind = "CPU too hot"

	// Random sequences do not have these.
	poolNoSpace kind = "thin pool without space"
	arrayFailed kind = "RAID array failed"
	rootFailed  kind = "root file system failed"
)

func conditions() []condition {
	const minute = time.Minute
	withoutCeph := func(s shape) bool { return s.osdsPerNode == 0 }
	small := func(s shape) bool { return s.nodes > 2 && s.nodes < 5 } // the probes have many series
	probes := func(s *shape) { s.probesLinks = true }
	details := func(s *shape) { s.cephDetails = true }
	hardware := func(s *shape) { s.readsHardware = true }
	return []condition{
		{kind: oldConfig, fits: inCluster, pick: aNode(isConnected), least: 7 * minute},
		{kind: tokensLost, fits: inCluster, least: 9 * minute},
		{kind: starved, fits: inCluster, pick: aNode(isConnected)},
		{kind: linkLossy, fits: small, pick: aNode(hasGoodLinks), least: 13 * minute, needs: probes},
		{kind: linkSlow, fits: small, pick: aNode(hasGoodLinks), least: 13 * minute, needs: probes},

		{kind: managerDead, fits: withHA, least: 7 * minute, then: (*world).loseHANode},
		{kind: noMaster, fits: withHA, least: 4 * minute},
		{kind: agentDead, fits: withHA, pick: aNode(func(n *node) bool { return !n.lrmLock }), least: 6 * minute},
		{kind: disarmed, fits: withHA, least: 62 * minute, then: (*world).loseHANode},
		{kind: lockStuck, fits: withHA, pick: aNode(func(n *node) bool { return n.lrmLock }), least: 10 * minute, then: (*world).loseHANode},
		{kind: pinned, fits: withHA, pick: anHAGuest, least: 12 * minute, then: (*world).loseHANode},

		{kind: monDiskFull, fits: withCeph, least: 2 * minute},
		{kind: cephError, fits: withCeph, least: 6 * minute},
		{kind: cephPaused, fits: withCeph, least: 7 * minute},
		{kind: firewalled, fits: withCeph, pick: aCephNode, least: 4 * minute},
		{kind: badPath, fits: withCeph, pick: aCephNode, least: 4 * minute, needs: watchPorts},
		{kind: osdSlow, fits: withCeph, pick: anOSD, least: 19 * minute, needs: details},
		{kind: osdFlaps, fits: withCeph, pick: anOSD, least: 7 * minute},
		{kind: osdFull, fits: withCeph, least: minute},
		{kind: backfillFull, fits: withCeph, least: 6 * minute},
		{kind: osdNearFull, fits: withCeph, least: 31 * minute},
		{kind: poolFull, fits: withCeph, least: 2 * minute},
		{kind: pgsPeering, fits: withCeph, least: 2 * minute},
		{kind: pgsUndersized, fits: withCeph, least: 32 * minute},
		{kind: pgsDegraded, fits: withCeph, least: 32 * minute},
		{kind: pgsStuck, fits: withCeph, least: 32 * minute},
		{kind: pgsDamaged, fits: withCeph, least: 6 * minute},
		{kind: repairFailed, fits: withCeph, least: 6 * minute},
		{kind: unfound, fits: withCeph, least: 6 * minute},
		{kind: slowOps, fits: withCeph, pick: anOSD, least: 4 * minute},
		{kind: heavyRecovery, fits: withCeph, least: 11 * minute},

		{kind: storageAway, fits: withoutCeph, least: 4 * minute},
		{kind: storageFull, fits: always, pick: aNode(anyNode), least: 6 * minute},
		{kind: zfsSuspended, fits: always, pick: aNode(anyNode), least: 4 * minute, needs: hardware},
		{kind: thinPoolFull, fits: always, pick: aNode(anyNode), least: 4 * minute, needs: hardware},
		{kind: overheated, fits: always, pick: aNode(anyNode), least: 4 * minute, needs: hardware},
	}
}

func aNode(suits func(*node) bool) func(*world, event) (subject, bool) {
	return func(w *world, e event) (subject, bool) {
		n := w.pickNode(e, suits)
		return subject{node: n}, n != nil
	}
}

func aCephNode(w *world, e event) (subject, bool) {
	return aNode(func(n *node) bool { return n.id <= w.shape.nodes })(w, e)
}

func anOSD(w *world, e event) (subject, bool) {
	if o := picked(e, w.ceph.osds, isRunning); o != nil {
		return subject{node: o.node, daemon: o}, true
	}
	return subject{}, false
}

func anHAGuest(w *world, e event) (subject, bool) {
	g := w.pickGuest(e, func(g *guest) bool { return g.works() && g.haState == "started" && g.haHome == nil })
	return subject{guest: g}, g != nil
}

func (c condition) action() action {
	return action{name: string(c.kind), weight: 1, rare: true, fits: c.fits, least: c.least, needs: c.needs, do: c.begin}
}

// pgConditions are in the same placement group, or on the same OSD. So the world has only one of them at a time.
func pgConditions() []kind {
	return []kind{pgsPeering, unfound, repairFailed, pgsDamaged, heavyRecovery, pgsUndersized, pgsDegraded, pgsStuck, osdFull, backfillFull, osdNearFull}
}

// begin does nothing if the world has the condition already, or if one about HA has no HA guest to harm.
func (c condition) begin(w *world, e event) {
	s, ok := subject{}, true
	if c.pick != nil {
		s, ok = c.pick(w, e)
	}
	s.kind = c.kind
	needsHA := c.kind.in(managerDead, noMaster, agentDead, disarmed)
	isTaken := w.has(c.kind) || (c.kind.in(pgConditions()...) && w.has(pgConditions()...))
	if !ok || isTaken || (needsHA && !slices.ContainsFunc(w.guests, func(g *guest) bool { return g.ha })) {
		return
	}
	w.holdCondition(s, e.lasts)
	if c.then != nil && (e.pick%2 == 0 || c.kind == lockStuck) {
		c.then(w, e, s)
	}
}

func (w *world) holdCondition(s subject, lasts time.Duration) {
	w.note("%s", s)
	w.conditions = append(w.conditions, s)
	w.changes++
	w.after(lasts, func() {
		w.note("over: %s", s)
		i := slices.Index(w.conditions, s)
		w.conditions = slices.Delete(w.conditions, i, i+1)
		w.changes++
	})
}

// hasEffect returns whether the subject of a condition still does what the condition disturbs.
func (w *world) hasEffect(c subject) bool {
	switch c.kind {
	case migrationStalls:
		return c.guest.lock == "migrate"
	case slowOps:
		return c.daemon.runs
	case oldConfig:
		return c.node.on
	case heavyRecovery:
		return w.ceph.osdWithSlowOps() != nil
	}
	return true
}

// has returns whether the world has a condition of one of the kinds.
func (w *world) has(kinds ...kind) bool {
	return slices.ContainsFunc(w.conditions, func(s subject) bool { return s.kind.in(kinds...) })
}

// hasOn returns whether a node has a condition.
func (w *world) hasOn(n *node, k kind) bool {
	return slices.ContainsFunc(w.conditions, func(s subject) bool { return s.kind == k && s.node == n })
}

// hasFor returns whether a guest has a condition.
func (w *world) hasFor(g *guest, k kind) bool {
	return slices.Contains(w.conditions, subject{kind: k, guest: g})
}

// daemonWith returns the daemon that has a condition, or nil.
func (w *world) daemonWith(k kind) *daemon {
	for _, s := range w.conditions {
		if s.kind == k {
			return s.daemon
		}
	}
	return nil
}

// loseHANode takes the power from the node of a condition, or from one with an HA guest.
func (w *world) loseHANode(e event, s subject) {
	w.after(2*time.Minute, func() {
		n := s.home()
		if g := w.pickGuest(e, func(g *guest) bool { return g.ha && g.works() }); n == nil && g != nil {
			n = g.node
		}
		if n != nil && n.on {
			w.asFault(func() { w.cutPower(n, min(e.lasts, 20*time.Minute)) })
		}
	})
}

// disarmAroundLoss disarms HA shortly after or before the loss of a node, and arms it while the node is still off.
func (w *world) disarmAroundLoss(e event) {
	g := w.pickGuest(e, func(g *guest) bool { return g.ha && g.works() })
	if g == nil || w.has(disarmed) {
		return
	}
	n := g.node
	disarmAt, lossAt := 50*time.Second, time.Duration(0)
	if e.pick%2 == 0 {
		disarmAt, lossAt = lossAt, disarmAt
	}
	w.after(disarmAt, func() { w.holdCondition(subject{kind: disarmed}, 5*time.Minute) })
	w.afterOn(n, lossAt, func() { w.cutPower(n, e.lasts) })
}

// slowFence lets the lock of a lost node expire two minutes late.
func (w *world) slowFence(e event) {
	if n := w.pickNode(e, func(n *node) bool { return n.lrmLock }); n != nil && !w.has(lockStuck) {
		w.holdCondition(subject{kind: lockStuck, node: n}, 4*time.Minute+10*time.Second)
		w.asFault(func() { w.cutPower(n, e.lasts) })
	}
}

// stepConditions does what repeats while a condition lasts.
func (w *world) stepConditions() {
	if ring := w.ring(); w.has(tokensLost) && w.now%time.Minute == 0 && len(ring) > 1 {
		ring[0].tokenLosses++
	}
	for _, n := range w.nodes {
		if w.hasOn(n, starved) && n.corosyncRuns() && (n.starvedAt == 0 || w.now%(2*time.Minute) == 0) {
			n.starvedAt = w.now
		}
	}
	if w.has(linkLossy, migrationStalls) {
		w.changes++ // the counters do not go with the clock
	}
	if w.ceph == nil {
		return
	}
	for _, o := range w.ceph.osds {
		o.flapped = o == w.daemonWith(osdFlaps) && w.now%(2*time.Minute) < time.Minute
	}
}

// forgetMaintenance leaves a node in maintenance mode for a night.
func (w *world) forgetMaintenance(e event) {
	w.when(w.calm, func() {
		n := w.pickNode(e, anyNode)
		w.wakeHA()
		w.hold(e, &n.maintenance, n.name+" is in maintenance mode")
		w.holdCondition(subject{kind: forgotten, node: n}, e.lasts)
	})
}
