package chaos

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/linkprobe"
	"github.com/quorate/quorate/internal/source/netports"
)

// Ceph's network is a bond of two ports on each node, and one switch. Only sequences with its faults have the collector network. The
// others are clusters whose exporters are too old for it.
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
		return action{name: name, fits: withCeph, do: func(w *world, e event) {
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
		{name: "ceph-switch-down", fits: withCeph, do: func(w *world, e event) {
			if !w.cephSwitchOff {
				w.hold(e, &w.cephSwitchOff, "the switch of the Ceph network is dead")
			}
		}},
	}
}

// withNetworkFaults adds some of these faults to one of three plans with Ceph. Half of them begin close to another event.
func (p plan) withNetworkFaults() plan {
	r := newRandom(p.seed, "network")
	if !withCeph(p.shape) || r.IntN(3) > 0 {
		return p
	}
	p.shape.watchesPorts = true
	others := p.events
	for range 1 + r.IntN(4) {
		e := event{at: warmUp + between(r, 0, eventsLast), action: oneOf(r, networkActions()...).name, pick: r.IntN(420)}
		e.lasts = between(r, 20*time.Second, oneOf(r, 2*time.Minute, 10*time.Minute, 25*time.Minute))
		if len(others) > 0 && r.IntN(2) == 0 {
			near := oneOf(r, others...)
			e.at = max(warmUp, near.at+between(r, 0, 6*time.Minute)-3*time.Minute)
			e.pick = near.pick
		}
		p.events = append(slices.Clip(p.events), e)
	}
	slices.SortStableFunc(p.events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	return p
}

func (w *world) hasCarrier(n *node) bool { return !n.cablesPulled && !w.cephSwitchOff }

// onCephNetwork returns whether the network passes the packets of a node.
func (w *world) onCephNetwork(n *node) bool { return w.hasCarrier(n) && !n.driverHangs }

func (v viewpoint) networkState(context.Context) (collector.NetworkState, error) {
	n := netports.Network{Name: cluster.CephPublicNetwork, Device: "bond0", MTU: 9000, Ports: []string{"eno1", "eno2"}}
	if v.self.smallMTU {
		n.MTU = 1500
	}
	if !v.hasCarrier(v.self) {
		n.Fault = "eno1 has no carrier, eno2 has no carrier"
	}
	s := collector.NetworkState{Node: v.self.name, Complete: true, Ports: netports.Snapshot{Networks: []netports.Network{n}}}
	for i, name := range n.Ports {
		port := netports.Port{Name: name, Bond: "bond0", Carrier: new(int64(1))}
		if n.Fault != "" || i == 1 && v.self.bondPortOff {
			port.Fault = name + " has no carrier"
			port.Carrier = new(int64(0))
		}
		s.Ports.Ports = append(s.Ports.Ports, port)
	}
	for _, peer := range v.members() {
		if peer != v.self && peer.id <= v.shape.nodes { // a node that is added gets no daemons
			s.Peers = append(s.Peers, linkprobe.Reached{Network: n.Name, Peer: peer.name, Reach: v.reach(peer)})
		}
	}
	return s, nil
}

func (v viewpoint) reach(peer *node) linkprobe.Reach {
	switch {
	case !peer.on || !v.onCephNetwork(peer) || !v.onCephNetwork(v.self):
		return linkprobe.Unreachable
	case peer.probesBlocked || v.self.probesBlocked:
		return linkprobe.OnlyTCP
	case peer.smallMTU && !v.self.smallMTU:
		return linkprobe.OnlySmall
	}
	return linkprobe.FullSize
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
	t.addIf(broken && len(where(w.members(), func(n *node) bool { return n.on && w.onCephNetwork(n) })) < 2, subject{kind: noCephNetwork})
}

// networkLimit is kind.limit for these troubles.
func networkLimit(k kind) time.Duration {
	switch k {
	case cephNetworkDown, cephSwitchDown:
		return 3 * time.Minute
	case bondDegraded, wrongMTU:
		return 10 * time.Minute
	}
	return 0
}

// networkClaim is claimOf for the alerts about these troubles.
func networkClaim(alert string) claim {
	switch alert {
	case "CephNetworkDown":
		return claim{kinds: []kind{cephNetworkDown}, label: "node"}
	case "CephNetworkOutage":
		return claim{kinds: []kind{cephSwitchDown, noCephNetwork}}
	case "NetworkPortDown":
		return claim{kinds: []kind{bondDegraded}, label: "node"}
	case "CephNetworkMTUWrong":
		return claim{kinds: []kind{wrongMTU}, label: "node"}
	}
	return claim{}
}

// isNetworkCause returns whether an alert about the network explains a trouble, or is about a worse form of it.
func isNetworkCause(labels map[string]string, t *trouble) bool {
	switch labels["alertname"] {
	case "CephNetworkOutage":
		return t.kind.in(monsLost, dataBlocked, noManager, osdDown, monDown, cephNetworkDown, bondDegraded)
	case "CephNetworkDown":
		return t.kind.in(osdDown, monDown, bondDegraded) && t.node.name == labels["node"]
	}
	return false
}

func networkExemptions() []exemption {
	reports := func(s *sequence, n *node) bool {
		return n.exporterRuns && n.reachable() && s.world.now-max(n.joinedAt, n.exporterStartedAt) >= 30*time.Second
	}
	return []exemption{
		{
			reason: "Only a node itself reports its ports, and only while it is in the cluster.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind.in(cephNetworkDown, bondDegraded, wrongMTU) && !reports(s, t.node)
			},
		},
		{
			reason: "A port with a carrier is blamed only if a node that reports, and has a carrier, does not answer it.",
			hides: func(s *sequence, t *trouble) bool {
				w := s.world
				return t.kind == cephNetworkDown && !t.node.cablesPulled && !slices.ContainsFunc(w.members(), func(n *node) bool {
					return n != t.node && n.id <= w.shape.nodes && reports(s, n) && w.hasCarrier(n)
				})
			},
		},
		{
			reason: "The switch is named if most nodes report that their ports have failed together. Else each node has its alert.",
			hides: func(s *sequence, t *trouble) bool {
				w := s.world
				failed := where(w.ring(), func(n *node) bool { return reports(s, n) && !n.cablesPulled && !n.driverHangs })
				return t.kind == cephSwitchDown && (len(failed) < 2 || 2*len(failed) <= len(w.ring()))
			},
		},
		{
			reason: "A bond without any port is reported as its network.",
			hides:  func(s *sequence, t *trouble) bool { return t.kind == bondDegraded && !s.world.hasCarrier(t.node) },
		},
		{
			reason: "A new wrong MTU can take the monitor of its node out of quorum, so for 15 minutes its message is the only one.",
			hides: func(s *sequence, t *trouble) bool {
				return t.kind == monDown && slices.ContainsFunc(s.truth.open, func(mtu *trouble) bool {
					return mtu.kind == wrongMTU && mtu.node == t.node && s.world.now-mtu.seenSince < 16*time.Minute
				})
			},
		},
		{
			reason: "A wrong MTU harms no guest here. A node that does not have it shows it when its alert fires.",
			check:  allClear,
			code:   "(page|status): healthy with wrong MTU",
		},
	}
}
