package cluster

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// ClusterService is the systemd unit of pmxcfs, the cluster file system.
const ClusterService = "pve-cluster"

// A Continuity says what happened to a node since it was last online. For a node that is only in corosync, it shows whether the guests
// can still run: they survive the end of pve-cluster, but none starts without it. The zero value means unknown.
type Continuity string

// The values of Continuity.
const (
	StayedInRing Continuity = "stayed"
	LeftRing     Continuity = "left" // it has probably booted
	WasOff       Continuity = "off"
)

// SetVotes adds the votes, and marks the offline nodes that are members of corosync.
func (s *State) SetVotes(v *pve.Votes) {
	s.Votes = v
	for i, n := range s.Nodes {
		_, isMember := v.Members[n.Name]
		s.Nodes[i].OnlyInCorosync = isMember && !n.Online
	}
}

func (s State) isOnlyInCorosync(node string) bool {
	n, _ := s.Node(node)
	return n.OnlyInCorosync
}

// continuityOf prefers the report of the node's own exporter, which the pager has, to what Reader has seen.
func (s State) continuityOf(node string) Continuity {
	if s.Pager != nil && slices.Contains(s.Pager.Sight.Reset, node) {
		return WasOff
	}
	return s.Continuity[node]
}

// life returns the Life of a node that is only in corosync. Such a node always answers, so an answer says nothing about its guests.
func (c Continuity) life() Life {
	switch c {
	case StayedInRing:
		return Alive
	case WasOff:
		return Reset
	}
	return ""
}

// lacksClusterService reports whether pve-cluster is known not to work on a node that runs. If it hangs, the node stays online, and
// other nodes have only the alert.
func (s State) lacksClusterService(n Node) bool {
	isAboutNode := func(a Alert) bool { return a.Code == NodeClusterServiceDown && a.Node == n.Name && a.Firing }
	switch {
	case n.Name == s.Reader && slices.Contains(s.Down, ClusterService):
		return true
	case n.Online && s.Pager != nil:
		return slices.ContainsFunc(s.Pager.Alerts, isAboutNode)
	}
	return n.OnlyInCorosync
}

// onlyInCorosyncProblem returns the problem of a node that is only in corosync. It has the code NodeDown, because its effects on HA and
// on the guests are those of any offline node.
func onlyInCorosyncProblem(n Node) Problem {
	return Problem{
		Code:        NodeDown,
		Severity:    Critical,
		Subject:     n.Name,
		Text:        n.Problem().Text,
		Next:        "no guest can start there; check `systemctl status pve-cluster` there",
		Runbook:     NodeClusterServiceDown.Runbook(),
		otherAlerts: []Code{NodeClusterServiceDown, NodeCorosyncDown, NodeNotBack},
	}
}

// unstartedGuestProblems returns one problem for the stopped guests without HA on a node that may have booted without pve-cluster. Its
// shutdown can have stopped them, and other nodes do not read which of them start at boot.
func (s State) unstartedGuestProblems(n Node) []Problem {
	if !n.OnlyInCorosync || s.continuityOf(n.Name) == StayedInRing {
		return nil
	}

	p := Problem{Code: NodeDown, Severity: Warning, Subject: n.Name, Cause: nodeDown(n.Name)}
	for _, g := range s.Guests {
		if g.Node == n.Name && g.IsOff() && !g.Template && !s.UnderHA(g) {
			p.Guests = append(p.Guests, guestOf(g))
		}
	}
	if p.Guests == nil {
		return nil
	}

	p.Text = human.Count(len(p.Guests), "stopped guest") + " without HA cannot start"
	return []Problem{p}
}
