package cluster

import (
	"github.com/quorate/quorate/internal/pve"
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

// IsOnlyInCorosync returns Node.OnlyInCorosync of the node with a name.
func (s State) IsOnlyInCorosync(node string) bool {
	n, _ := s.Node(node)
	return n.OnlyInCorosync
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
