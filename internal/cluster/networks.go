package cluster

import "time"

// The names of the networks. The name of a corosync network is CorosyncNetwork followed by the link number, such as corosync0.
const (
	CorosyncNetwork    = "corosync"
	CephPublicNetwork  = "ceph-public"
	CephClusterNetwork = "ceph-cluster"
	MigrationNetwork   = "migration"
)

// A Network is what a node reports about its connection to one network. The exporter's state has only the networks of its own node.
type Network struct {
	Node, Name string
	Ports      []string
	Missing    []string // ports that are configured for it, and do not exist
	Unknown    string   // why the ports are not known, as in the metric quorate_network_info
	Fault      string   // why no port works: "eno2 has no carrier"
	MTU        int      // 0 if it is unknown
	MTUFault   string   // which MTU on the node is too low: "bond0 has 1500, but vmbr0 above it has 9000"
	Peers      []NetworkPeer
}

// A NetworkPeer is the result of the probes to another node.
type NetworkPeer struct {
	Node        string
	Unreachable bool
	OnlySmall   bool      // full-size packets are lost
	Answered    time.Time // when it last answered; zero if that is not reported
}

// A BadPort is a physical port that does not work, or that is configured and does not exist.
type BadPort struct {
	Node, Name string
	Of         string // the bond that it belongs to; for a missing port, this can also be a bridge or VLAN
	Missing    bool
	Direct     bool // its cable goes directly to another node, as in a full mesh

	NoLACPAnswer bool // it has a carrier, but the other end does not answer LACP
}

// The reasons why a node is cut off from a network although its ports work.
const (
	FaultOfPath = "no other node answers"
	FaultOfMTU  = "it loses full-size packets, so an MTU is wrong"
)

// CephNetworkName returns the words for a network of Ceph in a sentence.
func CephNetworkName(network string) string {
	if network == CephClusterNetwork {
		return "the Ceph cluster network"
	}
	return "the Ceph network"
}

// A Link is a corosync link from SourceNode to the node Peer. Number is its link number in corosync.conf.
type Link struct{ Peer, Number string }

// LinkProbes summarizes the probes that the exporter has sent over a Link in the last minute.
type LinkProbes struct {
	Sent, Lost int
	RTT        time.Duration // median of the answered probes
}
