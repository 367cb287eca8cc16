package cluster

import (
	"cmp"
	"slices"
)

// A Sight says what a pager can read. An alert goes on while its data is missing, so it can be about a fault that is over.
type Sight struct {
	Answering []string `json:"answering,omitempty"` // nodes whose exporter has answered the last scrape
	// The pager could not read these at some time in the last minute. The rules need that long to end an alert.
	MissedNodes  []string `json:"missedNodes,omitempty"`
	MissedCeph   bool     `json:"missedCeph,omitempty"`
	MissedQuorum bool     `json:"missedQuorum,omitempty"` // any node with quorum
}

// misses reports whether a node was missed. "" stands for any node.
func (v Sight) misses(node string) bool {
	if node == "" {
		return len(v.MissedNodes) > 0
	}
	return slices.Contains(v.MissedNodes, node)
}

// isUnconfirmed reports whether the pager has no current data for an alert.
func (s State) isUnconfirmed(a Alert) bool {
	sight := s.Pager.Sight
	g, _ := s.guestByID(a.Guest.ID)
	node := cmp.Or(a.Node, g.Node)
	switch {
	case a.Stale:
		return true
	case a.Code == CephMonitorsUnreachable, a.Code == CephNoActiveMgr, a.Repaired: // the first two report the missing data
		return false
	case a.Code == HAFailoverImpossible:
		return sight.MissedQuorum || s.isOffline(node)
	}
	switch a.Topic {
	case "ceph":
		return sight.MissedCeph
	case "ha", "guests", "links":
		return sight.MissedQuorum
	case "hardware", "migration", "network":
		return sight.misses(node)
	}
	return false
}

// contradiction returns the fact of the state that contradicts an alert, or "". The state is newer than the alert.
func (s State) contradiction(a Alert) string {
	if !s.HasQuorum() {
		return ""
	}
	switch a.Code {
	case ClusterQuorumLost:
		return s.reader() + " has quorum"
	case NodeDown, NodeNotBack, NodeCorosyncDown:
		if n, _ := s.Node(a.Node); n.Online {
			return n.Name + " is online"
		}
	}
	return ""
}
