package verdict

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/text/human"
)

// networkOf returns what a node reports about a network.
func networkOf(s cluster.State, node, name string) (cluster.Network, bool) {
	return lookup.First(s.Networks, func(n cluster.Network) bool { return n.Node == node && n.Name == name })
}

// networkProblems returns the problems of Ceph's networks, of their MTUs, and of ports.
func networkProblems(s cluster.State) []cluster.Problem {
	ceph := cephNetworkProblems(s)
	return slices.Concat(ceph, mtuProblems(s, ceph), portProblems(s))
}

// cephNetworkProblems returns the faults that keep Ceph from using its networks. If the public and the cluster network have the same fault,
// only the public one is reported.
func cephNetworkProblems(s cluster.State) (all []cluster.Problem) {
	if len(s.Nodes) < 2 || !s.HasQuorum() {
		return nil
	}
	for _, name := range []string{cluster.CephPublicNetwork, cluster.CephClusterNetwork} {
		for _, p := range problemsOfCephNetwork(s, name) {
			if !slices.ContainsFunc(all, func(known cluster.Problem) bool { return known.Code == p.Code && known.Subject == p.Subject }) {
				p.Severity = cluster.Critical
				p.Network = name
				p.Object = name
				all = append(all, p)
			}
		}
	}
	return all
}

// problemsOfCephNetwork returns one problem if a Ceph network is down on all nodes. Otherwise it returns a problem for each node that is
// cut off, and one for the bad paths between the other nodes.
func problemsOfCephNetwork(s cluster.State, name string) (all []cluster.Problem) {
	var reports, down []cluster.Network
	silent := 0 // nodes that report no network at all
	for _, node := range s.Nodes {
		if !node.Online {
			continue
		}
		if !slices.ContainsFunc(s.Networks, func(n cluster.Network) bool { return n.Node == node.Name }) {
			silent++
		}
		if n, reported := networkOf(s, node.Name, name); reported {
			reports = append(reports, n)
			if n.Fault = whyCutOff(s, n); n.Fault != "" {
				down = append(down, n)
			}
		}
	}

	// The network counts as down everywhere if all nodes that report it are cut off. They must be at least two, and more than the nodes
	// that report nothing.
	isDownEverywhere := len(down) > 1 && len(down) == len(reports) && len(down) > silent
	if isDownEverywhere || isObservedOutage(s, name) {
		return []cluster.Problem{outageProblem(name, down)}
	}

	// An exporter reads only the networks of its own node. Add the other nodes that are cut off.
	for _, d := range s.Observed.DownNetworks {
		isListed := slices.ContainsFunc(down, func(n cluster.Network) bool { return n.Node == d.Node })
		if d.Name == name && !isListed && !s.IsOffline(d.Node) {
			down = append(down, cluster.Network{Node: d.Node, Name: name, Fault: d.Reason})
		}
	}

	for _, n := range down {
		p := cluster.Problem{
			Code:    cluster.CephNetworkDown,
			Subject: n.Node,
			Text:    cluster.CephNetworkName(name) + " of " + n.Node + " is down",
		}
		if n.Fault != "" {
			p.Text += ": " + n.Fault
		}
		if name == cluster.CephPublicNetwork {
			p.Next = "its guests with disks in Ceph hang, and HA does not move them"
			p.OtherAlerts = []cluster.Code{cluster.CephNodeCutOff}
		}
		all = append(all, p)
	}
	return append(all, partialProblems(s, name, reports, down)...)
}

// isObservedOutage reports whether the exporters of all nodes together show that a network is down everywhere.
func isObservedOutage(s cluster.State, network string) bool {
	return slices.ContainsFunc(s.Observed.DownNetworks, func(d cluster.DownNetwork) bool {
		return d.Name == network && d.Everywhere
	})
}

// whyCutOff returns why a node cannot use a Ceph network at all, or "". The reason is a fault of its ports, or that the probes to its peers
// all fail in the same way.
func whyCutOff(s cluster.State, n cluster.Network) string {
	if n.Fault != "" {
		return n.Fault
	}
	if hasOnlySilentPeer(s, n) {
		return ""
	}

	var faults []string
	for _, p := range n.Peers {
		switch {
		case !p.Unreachable && !losesLarge(s, n, p): // one working path shows that the node is not cut off
			return ""
		case !isBadPath(s, n, p): // the fault is at the peer, or does no harm
		case p.Unreachable:
			faults = append(faults, cluster.FaultOfPath)
		default:
			faults = append(faults, cluster.FaultOfMTU)
		}
	}

	if len(slices.Compact(faults)) != 1 { // paths that fail in different ways have no common cause on this node
		return ""
	}
	return faults[0]
}

// hasOnlySilentPeer reports whether a node has exactly one bad path, and the peer on that path reports nothing about the network. The fault
// can then be at either end.
func hasOnlySilentPeer(s cluster.State, n cluster.Network) bool {
	var bad []string
	for _, p := range n.Peers {
		if isBadPath(s, n, p) {
			bad = append(bad, p.Node)
		}
	}
	if len(bad) != 1 {
		return false
	}
	_, reported := networkOf(s, bad[0], n.Name)
	return !reported
}

// losesLarge reports whether full-size packets to a peer are lost. A peer with a smaller MTU does not count, because TCP adapts to it.
func losesLarge(s cluster.State, n cluster.Network, p cluster.NetworkPeer) bool {
	peer, _ := networkOf(s, p.Node, n.Name)
	hasSmallerMTU := peer.MTU != 0 && peer.MTU < n.MTU
	return p.OnlySmall && !hasSmallerMTU
}

// isBadPath reports whether Ceph cannot use the path from a node to a peer, and no known fault of the peer explains that. A peer that has
// just died can still be shown as online. It is recognized by its corosync links, which are all down, and its path does not count as bad.
func isBadPath(s cluster.State, n cluster.Network, p cluster.NetworkPeer) bool {
	node, _ := s.Node(p.Node)
	peer, _ := networkOf(s, p.Node, n.Name)
	if !node.Online || peer.Fault != "" || hasNoLinkTo(s, p.Node) {
		return false
	}
	isOnlyPeerCutOff := hasCutOffAlert(s, p.Node, n.Name) && !hasCutOffAlert(s, n.Node, n.Name)
	if isOnlyPeerCutOff {
		return false
	}

	if p.Unreachable {
		return true
	}
	// The peer answers small packets. Lost full-size packets make the path bad only if Ceph really fails on this node.
	return losesLarge(s, n, p) && cephFailsOn(s, n.Node)
}

// hasCutOffAlert reports whether the pager says that a network of a node is down.
func hasCutOffAlert(s cluster.State, node, network string) bool {
	return slices.ContainsFunc(s.Observed.DownNetworks, func(d cluster.DownNetwork) bool {
		return d.Name == network && d.Node == node && d.HasLasted && !d.Everywhere
	})
}

// hasNoLinkTo reports whether all corosync links from SourceNode to a node are down.
func hasNoLinkTo(s cluster.State, node string) bool {
	links := 0
	for _, n := range s.Networks {
		if n.Node == s.SourceNode && strings.HasPrefix(n.Name, cluster.CorosyncNetwork) {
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
func cephFailsOn(s cluster.State, node string) bool {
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
func outageProblem(name string, down []cluster.Network) cluster.Problem {
	p := cluster.Problem{Code: cluster.CephNetworkOutage, Subject: "Ceph", Next: "guests with disks in Ceph hang until it is back"}
	why := "probably its switch has failed"
	hasSpecificFault := slices.ContainsFunc(down, func(n cluster.Network) bool { return n.Fault != cluster.FaultOfPath })
	if !hasSpecificFault {
		why += ", or a firewall blocks it"
	}

	var faults []string
	for _, n := range down {
		faults = append(faults, n.Node+": "+n.Fault)
		switch {
		case slices.ContainsFunc(n.Peers, func(p cluster.NetworkPeer) bool { return p.OnlySmall }):
			why = "it loses full-size packets"
		case n.Unknown == "routed":
			why = "probably its routing has failed"
		}
	}

	p.Text = cluster.CephNetworkName(name) + " is down on all nodes: " + why
	if faults != nil {
		p.Text += " (" + strings.Join(faults, "; ") + ")"
	}
	return p
}

// partialProblems returns one problem for all bad paths between nodes that are not cut off. If the peer of a path reports nothing, the path
// counts only if the peer is unreachable and Ceph fails there too.
func partialProblems(s cluster.State, name string, reports, down []cluster.Network) []cluster.Problem {
	isDown := func(node string) bool {
		return slices.ContainsFunc(down, func(n cluster.Network) bool { return n.Node == node })
	}
	var paths []string
	for _, n := range reports {
		for _, p := range n.Peers {
			_, peerReports := networkOf(s, p.Node, name)
			// If the peer reports nothing, its MTU is unknown and can be smaller. Lost full-size packets then prove no fault, so only an
			// unreachable peer counts.
			cephMissesPeer := p.Unreachable && cephFailsOn(s, p.Node)
			hasEvidence := peerReports || cephMissesPeer
			if isBadPath(s, n, p) && !isDown(n.Node) && !isDown(p.Node) && hasEvidence {
				paths = append(paths, n.Node+" does not reach "+p.Node)
			}
		}
	}
	if paths == nil {
		return nil
	}
	return []cluster.Problem{{
		Code:    cluster.CephNetworkPartial,
		Subject: "Ceph",
		Text:    "on " + cluster.CephNetworkName(name) + ", " + strings.Join(paths, ", "),
	}}
}

// The values of needsOnlyPublic in networkCauseOn.
const (
	publicNetworkOnly = true  // for monitors and clients
	bothCephNetworks  = false // for OSDs
)

// networkCauseOn returns the failure of a Ceph network that explains why a daemon or client on a node does not work, or zero. With
// needsOnlyPublic, it ignores the cluster network, which only OSDs use.
func networkCauseOn(s cluster.State, node string, needsOnlyPublic bool) cluster.Cause {
	for _, p := range cephNetworkProblems(s) {
		isDownOnNode := p.Code == cluster.CephNetworkDown && p.Subject == node
		affectsNode := p.Code == cluster.CephNetworkOutage || isDownOnNode
		isNeeded := p.Network == cluster.CephPublicNetwork || !needsOnlyPublic
		if affectsNode && isNeeded {
			return p.AsCause()
		}
	}
	return cluster.Cause{}
}

// mtuProblems returns a problem for each node whose MTU on a Ceph network differs from that of most nodes, or that loses full-size packets
// to all peers. The argument worse has the problems of Ceph's networks. If there are any, lost packets get no problem of their own.
// A port with a lower MTU than its network is a problem on the other networks too.
func mtuProblems(s cluster.State, worse []cluster.Problem) (all []cluster.Problem) {
	for _, n := range s.Networks {
		isOfCeph := n.Name == cluster.CephPublicNetwork || n.Name == cluster.CephClusterNetwork
		if !isOfCeph && n.MTUFault != "" {
			text := fmt.Sprintf("the MTU of %s on the network %s is wrong: %s", n.Node, n.Name, n.MTUFault)
			all = append(all, cluster.Problem{
				Code:     cluster.NetworkPortMTUWrong,
				Severity: cluster.Warning,
				Subject:  n.Node,
				Text:     text,
				Object:   n.Name,
			})
		}
		if !isOfCeph || s.IsOffline(n.Node) {
			continue
		}

		p := cluster.Problem{Code: cluster.CephNetworkMTUWrong, Severity: cluster.Warning, Subject: n.Node, Object: n.Name}
		p.Text = fmt.Sprintf("the MTU of %s on %s is wrong: ", n.Node, cluster.CephNetworkName(n.Name))
		switch others, isTie := otherMTUs(s, n); {
		case n.MTUFault != "":
			p.Text += n.MTUFault
		case isTie:
			p.Text = fmt.Sprintf("the MTUs on %s differ: %s has %d, but %s", cluster.CephNetworkName(n.Name), n.Node, n.MTU, others)
		case others != "":
			p.Text += fmt.Sprintf("it has %d, but %s", n.MTU, others)
		case worse == nil && losesLargeToAll(s, n):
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
func otherMTUs(s cluster.State, n cluster.Network) (text string, isTie bool) {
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
func losesLargeToAll(s cluster.State, n cluster.Network) bool {
	losing := 0
	for _, p := range n.Peers {
		if losesLarge(s, n, p) {
			losing++
		} else if !p.Unreachable {
			return false
		}
	}
	return losing > 1
}

// portProblems returns the problems of ports that are down or missing. It omits a port that the problem of a corosync link or of a Ceph
// network names already.
func portProblems(s cluster.State) (all []cluster.Problem) {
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

		takesDownCorosyncOrCeph := slices.ContainsFunc(down, func(name string) bool { return name != cluster.MigrationNetwork })
		isNamed := s.HasQuorum() && len(s.Nodes) > 1 && takesDownCorosyncOrCeph
		p := cluster.Problem{Code: cluster.NetworkPortDown, Severity: cluster.Warning, Subject: port.Node, Object: port.Name}
		p.Text = "port " + port.Name + " of " + port.Node
		switch {
		case isNamed:
			continue
		case port.Direct && slices.ContainsFunc(s.Nodes, func(n cluster.Node) bool { return !n.Online }):
			// The other end of a direct cable may be the offline node. That would explain why the port is down.
			continue
		case port.Missing:
			p.Code = cluster.NetworkPortMissing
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
