package verdict

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// networkState has three nodes with one OSD each, which reach each other on Ceph's network.
func networkState() *cluster.State {
	s := &cluster.State{SourceNode: "pve1", Quorate: new(true), Ceph: &cluster.Ceph{Health: "HEALTH_OK"}}
	names := []string{"pve1", "pve2", "pve3"}
	for i, name := range names {
		s.Nodes = append(s.Nodes, cluster.Node{Name: name, Online: true})
		s.Ceph.OSDs = append(s.Ceph.OSDs, pve.OSD{ID: i, Node: name, Up: true, In: true})
		n := cluster.Network{Node: name, Name: cluster.CephPublicNetwork, Ports: []string{"eno2"}, MTU: 9000}
		for _, peer := range names {
			if peer != name {
				n.Peers = append(n.Peers, cluster.NetworkPeer{Node: peer})
			}
		}
		s.Networks = append(s.Networks, n)
	}
	return s
}

// setPaths changes the probes from and to a node.
func setPaths(s *cluster.State, node string, unreachable, onlySmall bool) {
	for _, n := range s.Networks {
		for i, p := range n.Peers {
			if n.Node == node || p.Node == node {
				n.Peers[i] = cluster.NetworkPeer{Node: p.Node, Unreachable: unreachable, OnlySmall: onlySmall}
			}
		}
	}
}

func TestANetworkProblemIsTheCauseOfItsOSDs(t *testing.T) {
	const hang = "; its guests with disks in Ceph hang, and HA does not move them"
	cutOff := func(s *cluster.State) {
		setPaths(s, "pve2", true, false)
		s.Ceph.OSDs[1].Up = false
	}
	pulled := []string{"the Ceph network of pve2 is down: eno2 has no carrier" + hang, "  osd.1 on pve2 is down"}
	for _, tt := range []struct {
		name   string
		change func(*cluster.State)
		want   []string
	}{
		{"all works", func(*cluster.State) {}, nil},
		{"a cable is pulled", func(s *cluster.State) {
			cutOff(s)
			s.Networks[1].Fault = "eno2 has no carrier"
			s.BadPorts = []cluster.BadPort{{Node: "pve2", Name: "eno2"}}
		}, pulled},
		{"the page of another node has the cause from the pager", func(s *cluster.State) {
			cutOff(s)
			s.Networks = s.Networks[:1]
			s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: cluster.CephNetworkDown, Node: "pve2", Network: cluster.CephPublicNetwork, Reason: "eno2 has no carrier", Firing: true}}})
		}, pulled},
		{"a driver hangs, and a disk fails elsewhere", func(s *cluster.State) {
			cutOff(s)
			s.Ceph.OSDs[2].Up = false
		}, []string{"the Ceph network of pve2 is down: no other node answers" + hang, "  osd.1 on pve2 is down", "osd.2 on pve3 is down"}},
		{"a cable of a mesh is pulled", func(s *cluster.State) {
			s.BadPorts = []cluster.BadPort{{Node: "pve1", Name: "eno2", Direct: true}}
		}, []string{"port eno2 of pve1 is down"}},
		{"the other end of a cable of a mesh is off", func(s *cluster.State) {
			s.Nodes[1].Online = false
			s.BadPorts = []cluster.BadPort{{Node: "pve1", Name: "eno2", Of: "bond0", Direct: true}}
		}, nil},
		{"a node is dead", func(s *cluster.State) {
			cutOff(s)
			s.Nodes[1].Online = false
		}, []string{"  osd.1 on pve2 is down"}},
		{"a node without the collector is not blamed", func(s *cluster.State) {
			setPaths(s, "pve2", true, false)
			s.Networks = slices.Delete(s.Networks, 1, 2)
		}, nil},
		{"the switch is dead", func(s *cluster.State) {
			for i := range s.Networks {
				s.Networks[i].Fault = "eno2 has no carrier"
			}
			s.Ceph = &cluster.Ceph{Silent: true}
		}, []string{
			"the Ceph network is down on all nodes: probably its switch has failed (pve1: eno2 has no carrier; pve2: eno2 has no carrier; " +
				"pve3: eno2 has no carrier); guests with disks in Ceph hang until it is back",
			"  Ceph does not answer: too few of its monitors run, or they cannot be reached",
		}},
		{"all ports work, and no node answers", func(s *cluster.State) {
			setPaths(s, "pve1", true, false)
			setPaths(s, "pve2", true, false)
		}, []string{
			"the Ceph network is down on all nodes: probably its switch has failed, or a firewall blocks it (pve1: no other node answers; " +
				"pve2: no other node answers; pve3: no other node answers); guests with disks in Ceph hang until it is back",
		}},
		{"two cables are pulled, and the third node is not blamed", func(s *cluster.State) {
			setPaths(s, "pve1", true, false)
			s.Networks[1].Fault = "eno2 has no carrier"
			s.Networks[2].Fault = "eno2 has no carrier"
		}, []string{pulled[0], strings.ReplaceAll(pulled[0], "pve2", "pve3")}},
		{"a route of a mesh is missing", func(s *cluster.State) { s.Networks[0].Peers[0].Unreachable = true },
			[]string{"on the Ceph network, pve1 does not reach pve2"}},
		{"a node has a smaller MTU", func(s *cluster.State) {
			s.Networks[1].MTU = 1500
			s.Networks[0].Peers[0].OnlySmall = true
		}, []string{"the MTU of pve2 on the Ceph network is wrong: it has 1500, but pve1 has 9000, pve3 has 9000"}},
		{"full-size packets are lost, and Ceph works", func(s *cluster.State) { setPaths(s, "pve2", false, true) },
			[]string{"the MTU of pve2 on the Ceph network is wrong: full-size packets are lost"}},
		{"full-size packets are lost, and the OSDs are down", func(s *cluster.State) {
			setPaths(s, "pve2", false, true)
			s.Ceph.OSDs[1].Up = false
		}, []string{"the Ceph network of pve2 is down: it loses full-size packets, so an MTU is wrong" + hang, "  osd.1 on pve2 is down"}},
		{"a bond has lost a port, and a bridge has an unused one", func(s *cluster.State) {
			s.BadPorts = []cluster.BadPort{{Node: "pve2", Name: "eno2", Of: "bond0"}, {Node: "pve2", Name: "eno3"}}
		}, []string{"bond0 of pve2 has lost its port eno2"}},
		{"one port of a bond gets no LACP answer", func(s *cluster.State) {
			s.Networks[1].Ports = []string{"eno1", "eno2"}
			s.BadPorts = []cluster.BadPort{{Node: "pve2", Name: "eno2", Of: "bond0", NoLACPAnswer: true}}
		}, []string{"port eno2 of pve2 gets no LACP answer from the switch"}},
		{"the last port of a bond gets no LACP answer", func(s *cluster.State) {
			s.Networks[1].Ports = []string{"eno2"}
			s.Networks[1].Unknown = "lacp"
			s.BadPorts = []cluster.BadPort{{Node: "pve2", Name: "eno2", Of: "bond0", NoLACPAnswer: true}}
		}, []string{"port eno2 of pve2 gets no LACP answer from the switch, and bond0 has no working port, so it may carry no traffic"}},
		{"the MTU of a bond explains the loss of full-size packets", func(s *cluster.State) {
			setPaths(s, "pve2", false, true)
			s.Networks[1].MTUFault = "bond0 has 1500, but vmbr0 above it has 9000"
		}, []string{"the MTU of pve2 on the Ceph network is wrong: bond0 has 1500, but vmbr0 above it has 9000"}},
		{"the port for migrations has a lower MTU than its bridge", func(s *cluster.State) {
			s.Networks = append(s.Networks, cluster.Network{Node: "pve2", Name: cluster.MigrationNetwork, MTUFault: "eno1 has 1500, but vmbr0 above it has 9000"})
		}, []string{"the MTU of pve2 on the network migration is wrong: eno1 has 1500, but vmbr0 above it has 9000"}},
		{"a renamed port has taken the quorum", func(s *cluster.State) {
			s.Quorate = new(false)
			s.Networks = []cluster.Network{{Node: "pve1", Name: "corosync0", Missing: []string{"enp3s0"}, Fault: "enp3s0 does not exist"}}
			s.BadPorts = []cluster.BadPort{{Node: "pve1", Name: "enp3s0", Of: "vmbr0", Missing: true}}
		}, []string{"port enp3s0 of pve1 is in /etc/network/interfaces, but does not exist"}},
		{"the port of the reader has no carrier, and one node is left", func(s *cluster.State) {
			s.Nodes[2].Online = false
			s.Links = []cluster.Link{{Peer: "pve2", Number: "0"}, {Peer: "pve3", Number: "0"}}
			s.Networks = append(s.Networks, cluster.Network{Node: "pve1", Name: "corosync0", Fault: "eno1 has no carrier"})
		}, []string{"corosync link 0 of pve1 is down: on pve1, eno1 has no carrier"}},
		{"the reader reaches no node on a link", func(s *cluster.State) {
			s.Links = []cluster.Link{{Peer: "pve2", Number: "0"}, {Peer: "pve3", Number: "0"}}
		}, []string{"corosync link 0 of pve1 is down"}},
		{"the only other node does not answer, and reports nothing", func(s *cluster.State) {
			cutOff(s)
			setPaths(s, "pve3", true, false)
			s.Nodes[2].Online = false
			s.Networks = s.Networks[:1]
		}, []string{"on the Ceph network, pve1 does not reach pve2", "osd.1 on pve2 is down"}},
		{"two nodes report different MTUs", func(s *cluster.State) {
			s.Networks = s.Networks[:2]
			s.Networks[1].MTU = 1500
		}, []string{
			"the MTUs on the Ceph network differ: pve1 has 9000, but pve2 has 1500",
			"the MTUs on the Ceph network differ: pve2 has 1500, but pve1 has 9000",
		}},
		{"a corosync link names its port", func(s *cluster.State) {
			s.Links = []cluster.Link{{Peer: "pve2", Number: "1"}}
			s.Networks = append(s.Networks, cluster.Network{Node: "pve2", Name: "corosync1", Fault: "eno1 has no carrier"})
		}, []string{"corosync link 1 to pve2 is down: on pve2, eno1 has no carrier"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := networkState()
			tt.change(s)
			var got []string
			for _, p := range Problems(*s) {
				if p.Code != cluster.CephOSDDown && p.Code != cluster.CephMonitorsUnreachable && p.Code != cluster.CorosyncLinkDown && !strings.Contains(string(p.Code), "Network") {
					continue
				}
				if p.IsEffect() {
					got = append(got, "  "+p.Sentence())
				} else {
					got = append(got, p.Sentence())
				}
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestDifferentFaultsOfTwoPeersDoNotBlameTheReader(t *testing.T) {
	s := networkState()
	setPaths(s, "pve2", true, false)
	setPaths(s, "pve3", false, true)
	s.Networks = s.Networks[:1]
	s.Ceph.OSDs[0].Up = false
	if why := whyCutOff(*s, s.Networks[0]); why != "" {
		t.Error(why)
	}
}
