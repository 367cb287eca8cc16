package chaos

import (
	"context"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/linkprobe"
	"github.com/quorate/quorate/internal/source/netports"
)

func (v viewpoint) networkState(context.Context) (collector.NetworkState, error) {
	s := collector.NetworkState{Node: v.self.name, Complete: true}
	if !v.standalone() {
		v.addManagementPort(&s.Ports)
	}
	if v.ceph == nil {
		return s, nil
	}
	v.addCephPorts(&s.Ports)
	for _, peer := range v.members() {
		if peer != v.self && peer.id <= v.shape.nodes { // a node that is added gets no daemons
			path := linkprobe.Reached{Network: cluster.CephPublicNetwork, Peer: peer.name, Reach: v.reach(peer)}
			if path.Reach != linkprobe.Unreachable {
				path.Answered = v.clock(v.now)
			}
			s.Peers = append(s.Peers, path)
		}
	}
	return s, nil
}

func newPort(name, bond string, hasCarrier bool) netports.Port {
	if hasCarrier {
		return netports.Port{Name: name, Bond: bond, Carrier: new(int64(1))}
	}
	return netports.Port{Name: name, Bond: bond, Carrier: new(int64(0)), Fault: name + " has no carrier"}
}

func (v viewpoint) addManagementPort(s *netports.Snapshot) {
	port := newPort("eth0", "", !v.self.unplugged)
	s.Ports = append(s.Ports, port)
	s.Networks = append(s.Networks, netports.Network{
		Name: cluster.CorosyncNetwork + "0", Device: "vmbr0", MTU: 1500, Ports: []string{port.Name}, Fault: port.Fault,
	})
}

func (v viewpoint) addCephPorts(s *netports.Snapshot) {
	n := netports.Network{Name: cluster.CephPublicNetwork, Device: "bond0", MTU: 9000, Ports: []string{"eno1", "eno2"}}
	if v.self.smallMTU {
		n.MTU = 1500
	}
	carrier := v.hasCarrier(v.self)
	if !carrier {
		n.Fault = "eno1 has no carrier, eno2 has no carrier"
	}
	s.Networks = append(s.Networks, n)
	s.Ports = append(s.Ports, newPort("eno1", "bond0", carrier), newPort("eno2", "bond0", carrier && !v.self.bondPortOff))
}

func (v viewpoint) reach(peer *node) linkprobe.Reach {
	switch {
	case !peer.on || !v.onCephNetwork(peer) || !v.onCephNetwork(v.self) || v.isPathBroken(v.self, peer) || v.isPathBroken(peer, v.self):
		return linkprobe.Unreachable
	case peer.probesBlocked || v.self.probesBlocked:
		return linkprobe.OnlyTCP
	case peer.smallMTU && !v.self.smallMTU:
		return linkprobe.OnlySmall
	}
	return linkprobe.FullSize
}

// probeLinks sends the probes of one tick: one a second on each link. The conditions are on the last link.
func (e *exporter) probeLinks() {
	for _, peer := range where(e.members(), func(n *node) bool { return n != e.self }) {
		for link := range e.shape.links {
			has := func(k kind) bool { return link == e.shape.links-1 && (e.hasOn(peer, k) || e.hasOn(e.self, k)) }
			e.probes.Known(peer.name, link)
			for i := range int(tick / time.Second) {
				switch {
				case !e.hasLink(peer, link), has(linkLossy) && i == 0:
					e.probes.Lost(peer.name, link)
				case has(linkSlow):
					e.probes.RTT(peer.name, link, 15*time.Millisecond)
				default:
					e.probes.RTT(peer.name, link, e.roundTrip(peer, link))
				}
			}
		}
	}
}
