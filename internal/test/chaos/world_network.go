package chaos

import (
	"slices"
)

// Ceph's network is a bond of two ports on each node, and one switch. Sequences without the collector network are clusters whose
// exporters are too old for it.
type portState struct {
	cablesPulled  bool // both
	driverHangs   bool // the ports keep their carrier
	bondPortOff   bool // one of them
	smallMTU      bool // TCP adapts, so Ceph works
	probesBlocked bool // by a firewall, which is no trouble
}

const (
	cephNetworkDown kind = "Ceph network down"
	cephSwitchDown  kind = "Ceph switch down"
	noCephNetwork   kind = "no two nodes on the Ceph network"
	bondDegraded    kind = "bond without a port"
	wrongMTU        kind = "wrong MTU"
)

func networkActions() []action {
	onNode := func(name, what string, flag func(*node) *bool) action {
		return action{name: name, weight: 2, rare: true, fits: withCeph, needs: watchPorts, do: func(w *world, e event) {
			// With a second wrong MTU, the good nodes can be the minority.
			isFree := func(n *node) bool {
				return !*flag(n) && (name != "wrong-mtu" || !slices.ContainsFunc(w.nodes, func(o *node) bool { return o.smallMTU }))
			}
			if n := w.pickNode(e, isFree); n != nil {
				w.hold(e, flag(n), n.name+" "+what)
			}
		}}
	}
	return []action{
		onNode("ceph-cables-pulled", "has no carrier on the Ceph network", func(n *node) *bool { return &n.cablesPulled }),
		onNode("ceph-driver-hangs", "passes no packets on the Ceph network", func(n *node) *bool { return &n.driverHangs }),
		onNode("bond-port-down", "has lost a port of its bond", func(n *node) *bool { return &n.bondPortOff }),
		onNode("wrong-mtu", "has a smaller MTU", func(n *node) *bool { return &n.smallMTU }),
		onNode("probes-blocked", "has a firewall that blocks the probes", func(n *node) *bool { return &n.probesBlocked }),
		{name: "ceph-switch-down", weight: 2, rare: true, fits: withCeph, needs: watchPorts, do: func(w *world, e event) {
			if !w.cephSwitchOff {
				w.hold(e, &w.cephSwitchOff, "the switch of the Ceph network is dead")
			}
		}},
	}
}

func (w *world) hasCarrier(n *node) bool { return !n.cablesPulled && !w.cephSwitchOff }

// onCephNetwork returns whether the network passes the packets of a node.
func (w *world) onCephNetwork(n *node) bool { return w.hasCarrier(n) && !n.driverHangs }

// lastPathIsBroken returns whether only two nodes are left, and these do not reach each other. Real Ceph cannot write two copies then.
func (w *world) lastPathIsBroken() bool {
	if !w.has(badPath) {
		return false
	}
	left := where(w.nodes[:w.shape.nodes], func(n *node) bool { return n.on && w.onCephNetwork(n) })
	return len(left) == 2 && (w.isPathBroken(left[0], left[1]) || w.isPathBroken(left[1], left[0]))
}

// isPathBroken is true for the path from the node of the condition to the next one.
func (w *world) isPathBroken(from, to *node) bool {
	return w.hasOn(from, badPath) && to.id == from.id%w.shape.nodes+1
}

func (t *truth) observeNetwork() {
	w := t.world
	if !w.shape.watchesPorts {
		return
	}
	broken := w.cephSwitchOff
	for _, n := range w.members() {
		broken = broken || n.cablesPulled || n.driverHangs
		t.addIf(n.cablesPulled || n.driverHangs, subject{kind: cephNetworkDown, node: n})
		t.addIf(n.bondPortOff, subject{kind: bondDegraded, node: n})
		t.addIf(n.smallMTU, subject{kind: wrongMTU, node: n})
	}
	t.addIf(w.cephSwitchOff, subject{kind: cephSwitchDown})
	left := len(where(w.members(), func(n *node) bool { return n.on && w.onCephNetwork(n) }))
	t.addIf((broken && left < 2) || (w.has(badPath) && left < 3), subject{kind: noCephNetwork})
}
