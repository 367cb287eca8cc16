package chaos

import (
	"slices"
	"time"
)

// Facts are states that are no troubles by themselves. The sentences of the product are compared with them.
const (
	hasQuorum       kind = "the cluster has quorum"
	routerOff       kind = "no message can leave"
	nodeIsOff       kind = "a node is off"
	nodeInCluster   kind = "a node is in a partition with quorum"
	nodeAlone       kind = "a node lacks corosync or its management network"
	nodeApart       kind = "a node lacks its management network"
	linksUnclear    kind = "a link is broken, and fewer than two nodes have good ones"
	corosyncRuns    kind = "corosync runs"
	inMaintenance   kind = "a node is in maintenance mode"
	plannedAbsence  kind = "a node is off or in maintenance mode on purpose"
	exporterRuns    kind = "the exporter runs"
	sendsStatus     kind = "pvestatd reports to the cluster"
	apiAnswers      kind = "the API answers"
	onCephNetwork   kind = "a node reaches Ceph"
	disksHang       kind = "disks hang on a node"
	guestIsOn       kind = "a guest is on a node"
	guestInOldFiles kind = "a node has a guest in its old place"
	guestRuns       kind = "a guest runs"
	guestWanted     kind = "a guest should run"
	managerWorks    kind = "the HA manager works"
	agentReports    kind = "the HA agent reports"
	isMaster        kind = "a node is the HA master"
	threeHostsUp    kind = "three hosts have OSDs that are up"
	cephRecovers    kind = "Ceph moves data"
	daemonRuns      kind = "a daemon runs"
	cephAnswers     kind = "the monitors answer"
	managerAnswers  kind = "the Ceph manager answers"
)

func haStateIs(state string) kind { return kind("the HA state is " + state) }

func healthCheck(name string) kind { return kind("Ceph raises " + name) }

// A span is a time, with both ends.
type span struct{ from, to time.Duration }

// extend adds the tick that ends now.
func extend(spans []span, now time.Duration) []span {
	if last := len(spans) - 1; last >= 0 && spans[last].to >= now-tick {
		spans[last].to = now
		return spans
	}
	return append(spans, span{now, now})
}

func overlaps(spans []span, from, to time.Duration) bool {
	return slices.ContainsFunc(spans, func(s span) bool { return s.from <= to && from <= s.to })
}

func (t *truth) note(is bool, s subject) {
	if is {
		t.states[s] = extend(t.states[s], t.world.now)
	}
}

// held returns whether something was true at any moment of a time.
func (t *truth) held(s subject, in span) bool { return overlaps(t.states[s], in.from, in.to) }

// lacked returns whether something was false at any moment of a time.
func (t *truth) lacked(s subject, in span) bool {
	from, to := max(in.from, 0), min(in.to, t.world.now)
	return !slices.ContainsFunc(t.states[s], func(s span) bool { return s.from <= from && to <= s.to })
}

// changed returns whether something was true in only a part of a time.
func (t *truth) changed(s subject, in span) bool { return t.held(s, in) && t.lacked(s, in) }

// last returns the time that ends now.
func (t *truth) last(d time.Duration) span { return span{t.world.now - d, t.world.now} }

func (t *truth) observeFacts() {
	w := t.world
	present, expected := w.votes(len(where(w.members(), (*node).reachable)))
	t.note(w.quorate && 2*present > expected, subject{kind: hasQuorum})
	t.note(w.routerOff, subject{kind: routerOff})
	t.note(w.masterWorks, subject{kind: managerWorks})
	for _, n := range w.nodes {
		t.note(!n.on, subject{kind: nodeIsOff, node: n})
		t.note(w.writes(n), subject{kind: nodeInCluster, node: n})
		t.note(n.on && (n.cutOff || n.corosyncOff || !onManagementNetwork(n)), subject{kind: nodeAlone, node: n})
		t.note(!onManagementNetwork(n), subject{kind: nodeApart, node: n})
		t.note(n.corosyncRuns(), subject{kind: corosyncRuns, node: n})
		t.note(n.maintenance || n.haState == "maintenance", subject{kind: inMaintenance, node: n})
		t.note(n.member && (n.planned || n.maintenance), subject{kind: plannedAbsence})
		t.note(w.master != nil, subject{kind: haStateIs(n.haState), node: n})
		t.note(w.master == n, subject{kind: isMaster, node: n})
		t.note(n.exporterRuns, subject{kind: exporterRuns, node: n})
		t.note(w.writes(n) && n.sendsStatus(), subject{kind: sendsStatus, node: n})
		t.note(n.lrmWrites, subject{kind: agentReports, node: n})
		t.note(n.apiAnswers(), subject{kind: apiAnswers, node: n})
		t.note(n.on && w.reachesCeph(n), subject{kind: onCephNetwork, node: n})
		t.note(!w.disksWork(n) || w.lastPathIsBroken(), subject{kind: disksHang, node: n})
	}
	for _, g := range w.guests {
		t.note(true, subject{kind: guestIsOn, guest: g, node: g.node})
		isOutdated := func(n *node) bool { return n.on && n.oldFiles != nil && n.oldFiles.homes[g] != g.node }
		t.note(slices.ContainsFunc(w.nodes, isOutdated), subject{kind: guestInOldFiles, guest: g})
		t.note(g.works(), subject{kind: guestRuns, guest: g})
		t.note(g.wanted || g.running, subject{kind: guestWanted, guest: g})
		t.note(g.ha, subject{kind: haStateIs(g.haState), guest: g})
	}
	if w.ceph == nil {
		return
	}
	t.note(w.ceph.answers, subject{kind: cephAnswers})
	t.note(w.ceph.answers && w.ceph.mgrRuns, subject{kind: managerAnswers})
	t.note(w.ceph.movesData() || w.has(heavyRecovery), subject{kind: cephRecovers})
	hosts := where(w.nodes, func(n *node) bool { return w.ceph.osdsThat(func(o *daemon) bool { return o.up && o.node == n }) != 0 })
	t.note(len(hosts) >= poolSize, subject{kind: threeHostsUp})
	for name := range w.ceph.health().Checks {
		t.note(true, subject{kind: healthCheck(name)})
	}
	for _, d := range w.ceph.daemons() {
		t.note(d.runs, subject{kind: daemonRuns, daemon: d})
	}
}
