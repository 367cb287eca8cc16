package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// The names of the networks. The name of a corosync network is CorosyncNetwork followed by the link number, such as corosync0.
const (
	CorosyncNetwork    = "corosync"
	CephPublicNetwork  = "ceph-public"
	CephClusterNetwork = "ceph-cluster"
	MigrationNetwork   = "migration"
)

// Codes of the problems of ports and networks. Each is the name of an alert and of its runbook.
const (
	CephNetworkDown     Code = "CephNetworkDown"
	CephNetworkMTUWrong Code = "CephNetworkMTUWrong"
	CephNetworkOutage   Code = "CephNetworkOutage"
	CephNetworkPartial  Code = "CephNetworkPartial"
	NetworkPortDown     Code = "NetworkPortDown"
	NetworkPortMissing  Code = "NetworkPortMissing"
	NetworkPortMTUWrong Code = "NetworkPortMTUWrong"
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

func cephNetworkName(network string) string {
	if network == CephClusterNetwork {
		return "the Ceph cluster network"
	}
	return "the Ceph network"
}

// network returns what a node reports about a network.
func (s State) network(node, name string) (Network, bool) {
	return find(s.Networks, func(n Network) bool { return n.Node == node && n.Name == name })
}

// networkProblems returns the problems of Ceph's networks, of their MTUs, and of ports.
func (s State) networkProblems() []Problem {
	ceph := s.cephNetworkProblems()
	return slices.Concat(ceph, s.mtuProblems(ceph), s.portProblems())
}

// cephNetworkProblems returns the faults that keep Ceph from using its networks. If the public and the cluster network have the same fault,
// only the public one is reported.
func (s State) cephNetworkProblems() (all []Problem) {
	if len(s.Nodes) < 2 || !s.HasQuorum() {
		return nil
	}
	for _, name := range []string{CephPublicNetwork, CephClusterNetwork} {
		for _, p := range s.problemsOfCephNetwork(name) {
			if !slices.ContainsFunc(all, func(known Problem) bool { return known.Code == p.Code && known.Subject == p.Subject }) {
				p.Severity = Critical
				p.network = name
				p.object = name
				all = append(all, p)
			}
		}
	}
	return all
}

// problemsOfCephNetwork returns one problem if a Ceph network is down on all nodes. Otherwise it returns a problem for each node that is
// cut off, and one for the bad paths between the other nodes.
func (s State) problemsOfCephNetwork(name string) (all []Problem) {
	var reports, down []Network
	silent := 0 // nodes that report no network at all
	for _, node := range s.Nodes {
		if !node.Online {
			continue
		}
		if !slices.ContainsFunc(s.Networks, func(n Network) bool { return n.Node == node.Name }) {
			silent++
		}
		if n, reported := s.network(node.Name, name); reported {
			reports = append(reports, n)
			if n.Fault = s.whyCutOff(n); n.Fault != "" {
				down = append(down, n)
			}
		}
	}

	// The network counts as down everywhere if all nodes that report it are cut off. They must be at least two, and more than the nodes
	// that report nothing.
	isDownEverywhere := len(down) > 1 && len(down) == len(reports) && len(down) > silent
	if isDownEverywhere || s.networkAlerts(CephNetworkOutage, name) != nil {
		return []Problem{outageProblem(name, down)}
	}

	// The pager's alerts can name further nodes that are cut off. Add those too.
	for _, a := range s.networkAlerts(CephNetworkDown, name) {
		if !slices.ContainsFunc(down, func(n Network) bool { return n.Node == a.Node }) && !s.isOffline(a.Node) {
			down = append(down, Network{Node: a.Node, Name: name, Fault: a.Reason})
		}
	}

	for _, n := range down {
		p := Problem{Code: CephNetworkDown, Subject: n.Node, Text: cephNetworkName(name) + " of " + n.Node + " is down"}
		if n.Fault != "" {
			p.Text += ": " + n.Fault
		}
		if name == CephPublicNetwork {
			p.Next = "its guests with disks in Ceph hang, and HA does not move them"
			p.otherAlerts = []Code{CephNodeCutOff}
		}
		all = append(all, p)
	}
	return append(all, s.partialProblems(name, reports, down)...)
}

// The reasons why a node is cut off from a network although its ports work.
const (
	FaultOfPath = "no other node answers"
	FaultOfMTU  = "it loses full-size packets, so an MTU is wrong"
)

// networkAlerts returns the pager's alerts that have this code and are about this network. It leaves out those marked as Repaired. The
// alerts can show more than s.Networks, because the pager sees all nodes and an exporter only its own.
func (s State) networkAlerts(code Code, network string) (all []Alert) {
	if s.Pager == nil {
		return nil
	}
	for _, a := range s.Pager.Alerts {
		if a.Code == code && a.Network == network && !a.Repaired {
			all = append(all, a)
		}
	}
	return all
}

// SetRepaired marks an alert whose network works again. The alert keeps firing for 2 minutes, to inhibit the alerts of its effects.
func (a *Alert) SetRepaired() {
	a.Repaired = true
	a.Severity = Warning
	a.Summary = cephNetworkName(a.Network)
	if a.Node != "" {
		a.Summary += " of " + a.Node
	}
	a.Summary += " works again, and its alert ends within 2 minutes"
}

// whyCutOff returns why a node cannot use a Ceph network at all, or "". The reason is a fault of its ports, or that the probes to its peers
// all fail in the same way.
func (s State) whyCutOff(n Network) string {
	if n.Fault != "" {
		return n.Fault
	}
	if s.hasOnlySilentPeer(n) {
		return ""
	}

	var faults []string
	for _, p := range n.Peers {
		switch {
		case !p.Unreachable && !s.losesLarge(n, p): // one working path shows that the node is not cut off
			return ""
		case !s.isBadPath(n, p): // the fault is at the peer, or does no harm
		case p.Unreachable:
			faults = append(faults, FaultOfPath)
		default:
			faults = append(faults, FaultOfMTU)
		}
	}

	if len(slices.Compact(faults)) != 1 { // paths that fail in different ways have no common cause on this node
		return ""
	}
	return faults[0]
}

// hasOnlySilentPeer reports whether a node has exactly one bad path, and the peer on that path reports nothing about the network. The fault
// can then be at either end.
func (s State) hasOnlySilentPeer(n Network) bool {
	var bad []string
	for _, p := range n.Peers {
		if s.isBadPath(n, p) {
			bad = append(bad, p.Node)
		}
	}
	if len(bad) != 1 {
		return false
	}
	_, reported := s.network(bad[0], n.Name)
	return !reported
}

// losesLarge reports whether full-size packets to a peer are lost. A peer with a smaller MTU does not count, because TCP adapts to it.
func (s State) losesLarge(n Network, p NetworkPeer) bool {
	peer, _ := s.network(p.Node, n.Name)
	hasSmallerMTU := peer.MTU != 0 && peer.MTU < n.MTU
	return p.OnlySmall && !hasSmallerMTU
}

// isBadPath reports whether Ceph cannot use the path from a node to a peer, and no known fault of the peer explains that. A peer that has
// just died can still be shown as online. It is recognized by its corosync links, which are all down, and its path does not count as bad.
func (s State) isBadPath(n Network, p NetworkPeer) bool {
	node, _ := s.Node(p.Node)
	peer, _ := s.network(p.Node, n.Name)
	if !node.Online || peer.Fault != "" || s.hasNoLinkTo(p.Node) {
		return false
	}
	isOnlyPeerCutOff := s.hasCutOffAlert(p.Node, n.Name) && !s.hasCutOffAlert(n.Node, n.Name)
	if isOnlyPeerCutOff {
		return false
	}

	if p.Unreachable {
		return true
	}
	// The peer answers small packets. Lost full-size packets make the path bad only if Ceph really fails on this node.
	return s.losesLarge(n, p) && s.cephFailsOn(n.Node)
}

// hasCutOffAlert reports whether the pager says that a network of a node is down.
func (s State) hasCutOffAlert(node, network string) bool {
	return slices.ContainsFunc(s.networkAlerts(CephNetworkDown, network), func(a Alert) bool { return a.Node == node && a.Firing })
}

// hasNoLinkTo reports whether all corosync links from Reader to a node are down.
func (s State) hasNoLinkTo(node string) bool {
	links := 0
	for _, n := range s.Networks {
		if n.Node == s.Reader && strings.HasPrefix(n.Name, CorosyncNetwork) {
			links++
		}
	}
	down := 0
	for _, l := range s.Links {
		if l.Peer == node {
			down++
		}
	}
	return down > 0 && down >= links
}

// cephFailsOn reports whether Ceph does not answer, or all OSDs of a node are down.
func (s State) cephFailsOn(node string) bool {
	if !s.Ceph.Runs() {
		return s.Ceph != nil && s.Ceph.Silent
	}
	for _, o := range s.Ceph.OSDs {
		if o.Node == node {
			return s.Ceph.UpOSDs(node) == nil
		}
	}
	return false
}

// outageProblem returns the problem of a Ceph network that is down on all nodes, with its most likely cause.
func outageProblem(name string, down []Network) Problem {
	p := Problem{Code: CephNetworkOutage, Subject: "Ceph", Next: "guests with disks in Ceph hang until it is back"}
	why := "probably its switch has failed"
	hasSpecificFault := slices.ContainsFunc(down, func(n Network) bool { return n.Fault != FaultOfPath })
	if !hasSpecificFault {
		why += ", or a firewall blocks it"
	}

	var faults []string
	for _, n := range down {
		faults = append(faults, n.Node+": "+n.Fault)
		switch {
		case slices.ContainsFunc(n.Peers, func(p NetworkPeer) bool { return p.OnlySmall }):
			why = "it loses full-size packets"
		case n.Unknown == "routed":
			why = "probably its routing has failed"
		}
	}

	p.Text = cephNetworkName(name) + " is down on all nodes: " + why
	if faults != nil {
		p.Text += " (" + strings.Join(faults, "; ") + ")"
	}
	return p
}

// partialProblems returns one problem for all bad paths between nodes that are not cut off. If the peer of a path reports nothing, the path
// counts only if the peer is unreachable and Ceph fails there too.
func (s State) partialProblems(name string, reports, down []Network) []Problem {
	isDown := func(node string) bool {
		return slices.ContainsFunc(down, func(n Network) bool { return n.Node == node })
	}
	var paths []string
	for _, n := range reports {
		for _, p := range n.Peers {
			_, peerReports := s.network(p.Node, name)
			// If the peer reports nothing, its MTU is unknown and can be smaller. Lost full-size packets then prove no fault, so only an
			// unreachable peer counts.
			cephMissesPeer := p.Unreachable && s.cephFailsOn(p.Node)
			hasEvidence := peerReports || cephMissesPeer
			if s.isBadPath(n, p) && !isDown(n.Node) && !isDown(p.Node) && hasEvidence {
				paths = append(paths, n.Node+" does not reach "+p.Node)
			}
		}
	}
	if paths == nil {
		return nil
	}
	return []Problem{{Code: CephNetworkPartial, Subject: "Ceph", Text: "on " + cephNetworkName(name) + ", " + strings.Join(paths, ", ")}}
}

// The values of needsOnlyPublic in networkCauseOn.
const (
	publicNetworkOnly = true  // for monitors and clients
	bothCephNetworks  = false // for OSDs
)

// networkCauseOn returns the failure of a Ceph network that explains why a daemon or client on a node does not work, or zero. With
// needsOnlyPublic, it ignores the cluster network, which only OSDs use.
func (s State) networkCauseOn(node string, needsOnlyPublic bool) Cause {
	for _, p := range s.cephNetworkProblems() {
		isDownOnNode := p.Code == CephNetworkDown && p.Subject == node
		affectsNode := p.Code == CephNetworkOutage || isDownOnNode
		isNeeded := p.network == CephPublicNetwork || !needsOnlyPublic
		if affectsNode && isNeeded {
			return p.asCause()
		}
	}
	return Cause{}
}

// mtuProblems returns a problem for each node whose MTU on a Ceph network differs from that of most nodes, or that loses full-size packets
// to all peers. The argument worse has the problems of Ceph's networks. If there are any, lost packets get no problem of their own.
// A port with a lower MTU than its network is a problem on the other networks too.
func (s State) mtuProblems(worse []Problem) (all []Problem) {
	for _, n := range s.Networks {
		isOfCeph := n.Name == CephPublicNetwork || n.Name == CephClusterNetwork
		if !isOfCeph && n.MTUFault != "" {
			text := fmt.Sprintf("the MTU of %s on the network %s is wrong: %s", n.Node, n.Name, n.MTUFault)
			all = append(all, Problem{Code: NetworkPortMTUWrong, Severity: Warning, Subject: n.Node, Text: text, object: n.Name})
		}
		if !isOfCeph || s.isOffline(n.Node) {
			continue
		}

		p := Problem{Code: CephNetworkMTUWrong, Severity: Warning, Subject: n.Node, object: n.Name}
		p.Text = fmt.Sprintf("the MTU of %s on %s is wrong: ", n.Node, cephNetworkName(n.Name))
		switch others, isTie := s.otherMTUs(n); {
		case n.MTUFault != "":
			p.Text += n.MTUFault
		case isTie:
			p.Text = fmt.Sprintf("the MTUs on %s differ: %s has %d, but %s", cephNetworkName(n.Name), n.Node, n.MTU, others)
		case others != "":
			p.Text += fmt.Sprintf("it has %d, but %s", n.MTU, others)
		case worse == nil && s.losesLargeToAll(n):
			p.Text += "full-size packets are lost"
		default:
			continue
		}
		all = append(all, p)
	}
	return all
}

// otherMTUs lists the nodes whose MTU differs from that of n. It returns "" if most nodes have the MTU of n. isTie is true if as many nodes
// agree with n as differ from it, so that it is unknown which MTU is wrong.
func (s State) otherMTUs(n Network) (text string, isTie bool) {
	var others []string
	same := 0
	for _, o := range s.Networks {
		switch {
		case o.Name != n.Name || o.MTU == 0 || n.MTU == 0:
		case o.MTU == n.MTU:
			same++
		default:
			others = append(others, fmt.Sprintf("%s has %d", o.Node, o.MTU))
		}
	}
	if others == nil || same > len(others) {
		return "", false
	}
	return strings.Join(others, ", "), same == len(others)
}

// losesLargeToAll reports whether a node loses full-size packets to all peers that it reaches. It needs at least two such peers: with one,
// the fault can be at either end.
func (s State) losesLargeToAll(n Network) bool {
	losing := 0
	for _, p := range n.Peers {
		if s.losesLarge(n, p) {
			losing++
		} else if !p.Unreachable {
			return false
		}
	}
	return losing > 1
}

// portProblems returns the problems of ports that are down or missing. It omits a port that the problem of a corosync link or of a Ceph
// network names already.
func (s State) portProblems() (all []Problem) {
	for _, port := range s.BadPorts {
		var down []string    // the networks of this port that have no working port left
		withoutLACP := false // in one of its networks, no port gets an LACP answer
		for _, n := range s.Networks {
			hasPort := slices.Contains(n.Ports, port.Name) || slices.Contains(n.Missing, port.Name)
			if n.Node == port.Node && n.Fault != "" && hasPort {
				down = append(down, n.Name)
			}
			if n.Node == port.Node && n.Unknown == "lacp" && hasPort {
				withoutLACP = true
			}
		}

		takesDownCorosyncOrCeph := slices.ContainsFunc(down, func(name string) bool { return name != MigrationNetwork })
		isNamed := s.HasQuorum() && len(s.Nodes) > 1 && takesDownCorosyncOrCeph
		p := Problem{Code: NetworkPortDown, Severity: Warning, Subject: port.Node, object: port.Name}
		p.Text = "port " + port.Name + " of " + port.Node
		switch {
		case isNamed:
			continue
		case port.Direct && slices.ContainsFunc(s.Nodes, func(n Node) bool { return !n.Online }):
			// The other end of a direct cable may be the offline node. That would explain why the port is down.
			continue
		case port.Missing:
			p.Code = NetworkPortMissing
			p.Text += " is in /etc/network/interfaces, but does not exist"
		case down != nil:
			p.Text += " is down, and with it " + human.Plural(len(down), "the network ", "the networks ") + strings.Join(down, ", ")
		case port.NoLACPAnswer:
			p.Text += " gets no LACP answer from the switch"
			if withoutLACP {
				p.Text += ", and " + port.Of + " has no working port, so it may carry no traffic"
			}
		case port.Of != "":
			p.Text = port.Of + " of " + port.Node + " has lost its port " + port.Name
		case port.Direct:
			p.Text += " is down"
		default: // a bridge can have a port without a cable on purpose
			continue
		}
		all = append(all, p)
	}
	return all
}
