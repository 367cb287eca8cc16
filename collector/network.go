package collector

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/linkprobe"
	"github.com/quorate/quorate/internal/source/netports"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	networkRead = NewGauge("quorate_network_read",
		"1 if the exporter knows all networks that the node uses, 0 if it could not read a part of their configuration.", "node")
	networkInfo = NewGauge("quorate_network_info",
		"1 for each network that the node uses: corosync0 to corosync7, ceph-public, ceph-cluster, migration. Label device is the interface "+
			"with the address. Label unknown says why its ports are not known: openvswitch, routed, virtual or unreadable. "+
			"It is lacp if no port gets an LACP answer, because only some switches forward packets then.",
		"node", "network", "device", "unknown")
	networkUp = NewGauge("quorate_network_up",
		"1 if the node has its address in the network, and a port below it works, else 0. Absent if that is not known.", "node", "network")
	networkFault = NewGauge(metricname.NetworkFaultInfo,
		"1 if the network is down on the node. Label text says why, such as \"eno2 has no carrier\".", "node", "network", "text")
	networkMTU = NewGauge("quorate_network_mtu_bytes",
		"MTU of the interface with the address. Absent if the network is routed.", "node", "network")
	networkMTUFault = NewGauge("quorate_network_mtu_fault",
		"1 if a port, bond or VLAN has a lower MTU than the interface with the address above it, else 0. "+
			"Absent if the ports are not known.", "node", "network")
	networkMTUFaultInfo = NewGauge("quorate_network_mtu_fault_info",
		"1 if there is such a lower MTU. Label text names both interfaces and their MTUs.", "node", "network", "text")
	portInfo = NewGauge("quorate_network_port_info",
		"1 for each physical port below the address of a network.", "node", "network", "device")
	portUp = NewGauge(metricname.NetworkPortUp,
		"1 if the port has a carrier and works in its bond, else 0. Label bond is empty if it is in none.", "node", "device", "bond")
	portLACPUp = NewGauge(metricname.NetworkPortLACPUp,
		"1 if the port gets LACP answers, else 0. Absent without a carrier, and outside of an LACP bond.",
		"node", "device", "bond")
	portDirect = NewGauge("quorate_network_port_direct",
		"1 for each port of a mesh: it is in a bond with the mode broadcast, or shares its address with another port.", "node", "device")
	portMissing = NewGauge("quorate_network_port_missing",
		"1 for each port that /etc/network/interfaces names, and that does not exist. Label of is the bridge, bond or VLAN that names it.",
		"node", "device", "of")
	missingPortInfo = NewGauge("quorate_network_missing_port_info",
		"1 for each port that is configured below the address of a network, and that does not exist.", "node", "network", "device")
	cephPeer = NewGauge("quorate_ceph_network_peer_state",
		"Which packets the peer answers on a network of Ceph. 0: none. 1: also those of the size of the MTU. 2: only TCP, because a firewall "+
			"blocks ICMP. 3: only small ones. Absent if that is not known.", "node", "network", "peer")
	cephPeerAnswered = NewGauge("quorate_ceph_network_peer_answer_timestamp_seconds",
		"Time at which the peer last answered a probe. Its state changes only after several lost probes.", "node", "network", "peer")
	cephProbesSent = newCounter("quorate_ceph_network_probes_sent_total",
		"Full-size probes to all peers that usually answer them.", "node", "network")
	cephProbesLost = newCounter("quorate_ceph_network_probes_lost_total",
		"Those of these probes that were not answered within a second. The failure of a peer is not counted.", "node", "network")

	portCarrier        = NewGauge("node_network_carrier", "1 if the port has a carrier, else 0. Absent if it is switched off.", "device")
	portCarrierChanges = newCounter("node_network_carrier_changes_total", "How often the port has lost or got its carrier.", "device")
	portSpeed          = NewGauge("node_network_speed_bytes", "Speed of the port in bytes per second. Absent without a carrier.", "device")
	portMTU            = NewGauge("node_network_mtu_bytes", "MTU of the port.", "device")
	portReceiveErrors  = newCounter("node_network_receive_errs_total", "Packets that the port has received with any error.", "device")
	portTransmitErrors = newCounter("node_network_transmit_errs_total", "Packets that the port could not send.", "device")
	portCRCErrors      = newCounter("node_network_receive_crc_errors_total", "Packets that the port has received with a wrong checksum.", "device")
	bondPorts          = NewGauge("node_bonding_slaves", "Ports of the bond.", "master")
	bondActive         = NewGauge("node_bonding_active", "Ports of the bond that work.", "master")
)

// NetworkState is what a node knows about its networks.
type NetworkState struct {
	Node     string
	Complete bool // all networks that the node uses are known
	Ports    netports.Snapshot
	Peers    []linkprobe.Reached
	Losses   map[string]linkprobe.Losses // by network
}

// NetworkSpec returns the collector of the node's ports and of Ceph's networks.
func NetworkSpec() Spec {
	return Spec{
		Name: "network", Scope: Node,
		Help: "The physical ports below the addresses of corosync, Ceph and migrations, and probes on the networks of Ceph, see " +
			"[Ports and the networks of Ceph](network.md). The metrics `node_*` have the names of node_exporter.",
		Families: []*Family{
			networkRead, networkInfo, networkUp, networkFault, networkMTU, networkMTUFault, networkMTUFaultInfo,
			portInfo, portUp, portLACPUp, portDirect, portMissing,
			missingPortInfo, cephPeer, cephPeerAnswered, cephProbesSent, cephProbesLost,
			portCarrier, portCarrierChanges, portSpeed, portMTU, portReceiveErrors, portTransmitErrors, portCRCErrors, bondPorts, bondActive,
		},
		Has:   func(s Sources) bool { return s.Network != nil },
		Lacks: "this machine is not a node of a cluster, or has no /sys/class/net: run the exporter on a node",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			state, err := s.Network(ctx)
			m.Add(networkRead, boolean(err == nil && state.Complete), state.Node)
			m.addNetworks(state.Node, state.Ports.Networks)
			m.addPorts(state.Node, state.Ports)

			for _, p := range state.Peers {
				m.Add(cephPeer, float64(p.Reach), state.Node, p.Network, p.Peer)
				m.addKnownTime(cephPeerAnswered, p.Answered, state.Node, p.Network, p.Peer)
			}
			for network, l := range state.Losses {
				m.Add(cephProbesSent, float64(l.Sent), state.Node, network)
				m.Add(cephProbesLost, float64(l.Lost), state.Node, network)
			}
			return err
		},
	}
}

func (m *Metrics) addNetworks(node string, all []netports.Network) {
	for _, n := range all {
		m.Add(networkInfo, 1, node, n.Name, n.Device, string(n.Unknown))
		if n.Unknown == "" {
			m.Add(networkUp, boolean(n.Fault == ""), node, n.Name)
		}
		if n.Fault != "" {
			m.Add(networkFault, 1, node, n.Name, n.Fault)
		}
		if n.MTU > 0 {
			m.Add(networkMTU, float64(n.MTU), node, n.Name)
		}
		if n.MTUCompared {
			m.Add(networkMTUFault, boolean(n.MTUFault != ""), node, n.Name)
		}
		if n.MTUFault != "" {
			m.Add(networkMTUFaultInfo, 1, node, n.Name, n.MTUFault)
		}

		for _, port := range n.Ports {
			m.Add(portInfo, 1, node, n.Name, port)
		}
		for _, port := range n.Missing {
			m.Add(missingPortInfo, 1, node, n.Name, port)
		}
	}
}

func (m *Metrics) addPorts(node string, s netports.Snapshot) {
	const bytesPerMbit = 1e6 / 8
	for _, p := range s.Ports {
		add := func(f *Family, v *int64, unit float64) {
			if v != nil {
				m.Add(f, float64(*v)*unit, p.Name)
			}
		}
		if p.Fault != "" || p.Carrier != nil { // with neither, the state of the port is unknown
			m.Add(portUp, boolean(p.Fault == ""), node, p.Name, p.Bond)
		}
		if p.LACPPartner != nil {
			m.Add(portLACPUp, boolean(*p.LACPPartner), node, p.Name, p.Bond)
		}
		if p.Direct {
			m.Add(portDirect, 1, node, p.Name)
		}

		add(portCarrier, p.Carrier, 1)
		add(portCarrierChanges, p.CarrierChanges, 1)
		add(portSpeed, p.Speed, bytesPerMbit)
		add(portMTU, p.MTU, 1)
		add(portReceiveErrors, p.ReceiveErrors, 1)
		add(portTransmitErrors, p.TransmitErrors, 1)
		add(portCRCErrors, p.CRCErrors, 1)
	}

	for _, b := range s.Bonds {
		m.Add(bondPorts, float64(b.Ports), b.Name)
		m.Add(bondActive, float64(b.Active), b.Name)
	}
	for _, p := range s.Missing {
		m.Add(portMissing, 1, node, p.Name, p.Of)
	}
}

// ClusterNetworks returns the networks of the exporter's node.
func (f MetricSet) ClusterNetworks() (all []cluster.Network) {
	mtu := f.By(networkMTU.Name, "network")
	for info := range f.Each(networkInfo.Name) {
		n := cluster.Network{Node: info.Label("node"), Name: info.Label("network"), Unknown: info.Label("unknown")}
		n.MTU = int(mtu[n.Name])
		for s := range f.Each(networkFault.Name) {
			if s.Label("network") == n.Name {
				n.Fault = s.Label("text")
			}
		}
		for s := range f.Each(networkMTUFaultInfo.Name) {
			if s.Label("network") == n.Name {
				n.MTUFault = s.Label("text")
			}
		}

		for s := range f.Each(portInfo.Name) {
			if s.Label("network") == n.Name {
				n.Ports = append(n.Ports, s.Label("device"))
			}
		}
		for s := range f.Each(missingPortInfo.Name) {
			if s.Label("network") == n.Name {
				n.Missing = append(n.Missing, s.Label("device"))
			}
		}

		answered := map[string]time.Time{}
		for s, at := range f.Each(cephPeerAnswered.Name) {
			if s.Label("network") == n.Name {
				answered[s.Label("peer")] = time.Unix(int64(at), 0)
			}
		}
		for s, reach := range f.Each(cephPeer.Name) {
			if s.Label("network") == n.Name {
				n.Peers = append(n.Peers, cluster.NetworkPeer{
					Node:        s.Label("peer"),
					Unreachable: linkprobe.Reach(reach) == linkprobe.Unreachable,
					OnlySmall:   linkprobe.Reach(reach) == linkprobe.OnlySmall,
					Answered:    answered[s.Label("peer")],
				})
			}
		}

		slices.Sort(n.Ports)
		all = append(all, n)
	}
	return all
}

// ClusterBadPorts returns the ports of the exporter's node that do not work or do not exist.
func (f MetricSet) ClusterBadPorts() (all []cluster.BadPort) {
	direct := f.By(portDirect.Name, "device")
	lacp := f.By(portLACPUp.Name, "device")
	for s, up := range f.Each(portUp.Name) {
		if name := s.Label("device"); up == 0 {
			answered, usesLACP := lacp[name]
			all = append(all, cluster.BadPort{
				Node:         s.Label("node"),
				Name:         name,
				Of:           s.Label("bond"),
				Direct:       direct[name] == 1,
				NoLACPAnswer: usesLACP && answered == 0,
			})
		}
	}
	for s := range f.Each(portMissing.Name) {
		all = append(all, cluster.BadPort{Node: s.Label("node"), Name: s.Label("device"), Of: s.Label("of"), Missing: true})
	}
	return all
}
