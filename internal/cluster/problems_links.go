package cluster

import (
	"fmt"
	"slices"
)

// linkProblems returns the problems of corosync links that are down between Reader and an online node.
func (s State) linkProblems() (all []Problem) {
	for _, l := range s.Links {
		if peer, _ := s.Node(l.Peer); !peer.Online {
			continue
		}
		p := s.linkProblem(l)
		if !slices.ContainsFunc(all, func(known Problem) bool { return known.Text == p.Text }) {
			all = append(all, p)
		}
	}
	return all
}

func (s State) linkProblem(l Link) Problem {
	node := s.brokenEnd(l)
	p := Problem{Code: CorosyncLinkDown, Severity: Warning, Subject: node, object: l.Number}
	p.Text = fmt.Sprintf("corosync link %s to %s is down", l.Number, node)
	if node == s.Reader {
		p.Text = fmt.Sprintf("corosync link %s of %s is down", l.Number, node)
	}
	if fault := s.linkFault(node, l); fault != "" {
		p.Text += ": on " + node + ", " + fault
		if ceph, _ := s.network(node, CephPublicNetwork); ceph.Fault == fault {
			p.Cause = s.networkCauseOn(node, publicNetworkOnly)
		}
	}
	return p
}

// brokenEnd returns the node that is at fault for a link that is down. If one end has no working port for the link, that end is at fault.
// If Reader has several peers and reaches none of them on this link, Reader is at fault. In all other cases the peer is.
func (s State) brokenEnd(l Link) string {
	switch {
	case s.linkFault(l.Peer, l) != "":
		return l.Peer
	case s.linkFault(s.Reader, l) != "":
		return s.Reader
	}

	unreached := 0
	for _, n := range s.Nodes {
		if !n.Online || n.Name == s.Reader || s.linkFault(n.Name, l) != "" {
			continue
		}
		if !slices.Contains(s.Links, Link{Peer: n.Name, Number: l.Number}) {
			return l.Peer
		}
		unreached++
	}

	if unreached > 1 {
		return s.Reader
	}
	return l.Peer
}

// linkFault returns why a node has no working port for a link, or "".
func (s State) linkFault(node string, l Link) string {
	n, _ := s.network(node, CorosyncNetwork+l.Number)
	return n.Fault
}
