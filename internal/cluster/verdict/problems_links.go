package verdict

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
)

// linkProblems returns the problems of corosync links that are down between SourceNode and an online node.
func linkProblems(s cluster.State) (all []cluster.Problem) {
	for _, l := range s.Links {
		if peer, _ := s.Node(l.Peer); !peer.Online {
			continue
		}
		p := linkProblem(s, l)
		if !slices.ContainsFunc(all, func(known cluster.Problem) bool { return known.Text == p.Text }) {
			all = append(all, p)
		}
	}
	return all
}

func linkProblem(s cluster.State, l cluster.Link) cluster.Problem {
	node := brokenEnd(s, l)
	p := cluster.Problem{Code: cluster.CorosyncLinkDown, Severity: cluster.Warning, Subject: node, Object: l.Number}
	p.Text = fmt.Sprintf("corosync link %s to %s is down", l.Number, node)
	if node == s.SourceNode {
		p.Text = fmt.Sprintf("corosync link %s of %s is down", l.Number, node)
	}
	if fault := linkFault(s, node, l); fault != "" {
		p.Text += ": on " + node + ", " + fault
		if ceph, _ := networkOf(s, node, cluster.CephPublicNetwork); ceph.Fault == fault {
			p.Cause = networkCauseOn(s, node, publicNetworkOnly)
		}
	}
	return p
}

// brokenEnd returns the node that is at fault for a link that is down. If one end has no working port for the link, that end is at fault.
// If SourceNode has several peers and reaches none of them on this link, SourceNode is at fault. In all other cases the peer is.
func brokenEnd(s cluster.State, l cluster.Link) string {
	switch {
	case linkFault(s, l.Peer, l) != "":
		return l.Peer
	case linkFault(s, s.SourceNode, l) != "":
		return s.SourceNode
	}

	unreached := 0
	for _, n := range s.Nodes {
		if !n.Online || n.Name == s.SourceNode || linkFault(s, n.Name, l) != "" {
			continue
		}
		if !slices.Contains(s.Links, cluster.Link{Peer: n.Name, Number: l.Number}) {
			return l.Peer
		}
		unreached++
	}

	if unreached > 1 {
		return s.SourceNode
	}
	return l.Peer
}

// linkFault returns why a node has no working port for a link, or "".
func linkFault(s cluster.State, node string, l cluster.Link) string {
	n, _ := networkOf(s, node, cluster.CorosyncNetwork+l.Number)
	return n.Fault
}
