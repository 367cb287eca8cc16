package chaos

import (
	"slices"
	"strings"
	"time"
)

// The nodes have three networks. That of management has the scrapes, the API, SSH, the talk of the Alertmanagers, and the first link of
// corosync. The second link and Ceph have their own.
type splitState struct {
	cutOff    bool // from the corosync network of the other nodes
	island    int  // nodes that are cut off reach each other if they have the same number, and it is not 0
	apart     bool // it is cut off from the management network too, together with its island
	unplugged bool // its port of the management network has no carrier
	forced    bool // `pvecm expected 1` has given it quorum while it is cut off
}

const (
	unplugged   kind = "management cable pulled"
	votesForced kind = "expected votes forced"
	twoQuorums  kind = "two partitions with quorum"
)

// together returns whether two nodes are on the same island.
func together(a, b *node) bool { return a.cutOff && b.cutOff && a.island != 0 && a.island == b.island }

// talks returns whether corosync on two nodes has a link between them.
func talks(a, b *node) bool {
	return (a.reachable() && b.reachable()) || (together(a, b) && a.corosyncRuns() && b.corosyncRuns())
}

func onManagementNetwork(n *node) bool { return n == nil || !(n.apart || n.unplugged) }

// reaches returns whether the management network passes packets between two machines. nil is one outside of the cluster.
func reaches(a, b *node) bool {
	if a == b || (onManagementNetwork(a) && onManagementNetwork(b)) {
		return true
	}
	return a != nil && b != nil && a.apart && b.apart && together(a, b)
}

// hasWayOut returns whether a machine reaches the service for messages.
func (w *world) hasWayOut(n *node) bool {
	return !w.routerOff && (onManagementNetwork(n) || w.shape.secondWayOut)
}

// cutOffNode cuts a node off from corosync. Ceph and the management network still work.
func (w *world) cutOffNode(e event) {
	if n := w.pickNode(e, isConnected); n != nil {
		w.cut(e, []*node{n}, splitState{cutOff: true}, "cut off from the corosync network")
	}
}

// isolate cuts a node off from all but Ceph.
func (w *world) isolate(e event) {
	if n := w.pickNode(e, isConnected); n != nil {
		w.cut(e, []*node{n}, splitState{cutOff: true, apart: true}, "cut off from the networks of corosync and of management")
	}
}

func isConnected(n *node) bool { return n.reachable() && !n.unplugged }

// split cuts half of the nodes off from the others and from the quorum device, as the loss of the cable between two switches does.
func (w *world) split(e event) {
	all := w.members()
	if slices.ContainsFunc(all, func(n *node) bool { return n.cutOff || n.unplugged }) {
		return
	}
	var half []*node
	for i := range len(all) / 2 {
		half = append(half, all[(e.pick+i)%len(all)])
	}
	state, what := splitState{cutOff: true, island: half[0].id}, "split from the corosync network"
	if e.pick%3 > 0 {
		state.apart = true
		what = "split from the networks of corosync and of management"
	}
	w.cut(e, half, state, what)
}

func (w *world) cut(e event, some []*node, state splitState, what string) {
	var names []string
	for _, n := range some {
		n.splitState = state
		names = append(names, n.name)
	}
	what = strings.Join(names, ", ") + ": " + what
	w.note("%s", what)
	w.after(e.lasts, func() {
		w.note("over: %s", what)
		for _, n := range some {
			n.splitState = splitState{}
		}
	})
}

// unplug pulls the management cable. With one link, the node leaves the cluster.
func (w *world) unplug(e event) {
	n := w.pickNode(e, isConnected)
	if n == nil || slices.ContainsFunc(w.nodes, func(o *node) bool { return !hasGoodLinks(o) }) {
		return
	}
	if w.shape.links > 1 {
		w.countLinkDown(n, 0)
	}
	w.cut(e, []*node{n}, splitState{unplugged: true, cutOff: w.shape.links == 1}, "the management cable is pulled")
}

// forceQuorum cuts a node off. Three minutes later, an administrator forces quorum on it.
func (w *world) forceQuorum(e event) {
	n := w.pickNode(e, isConnected)
	if n == nil || w.master != nil {
		return
	}
	const discovery = 3 * time.Minute
	e.lasts += discovery
	w.cut(e, []*node{n}, splitState{cutOff: true}, "cut off from the corosync network")
	w.afterOn(n, discovery, func() {
		w.note("quorum is forced on %s with `pvecm expected 1`", n.name)
		n.forced = n.corosyncRuns()
	})
}

func (t *truth) observeSplits() {
	w := t.world
	for _, n := range w.members() {
		t.addIf(n.unplugged, subject{kind: unplugged, node: n})
	}
	forced := slices.ContainsFunc(w.nodes, func(n *node) bool { return n.forced && n.corosyncRuns() })
	t.addIf(forced, subject{kind: votesForced})
	t.addIf(forced && w.quorate, subject{kind: twoQuorums})
}
