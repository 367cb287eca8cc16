package cluster

import (
	"cmp"
	"fmt"
	"slices"
)

// A Sight says what a pager can read. An alert goes on while its data is missing, so it can be about a fault that is over.
type Sight struct {
	Answering []string `json:"answering,omitempty"` // nodes whose exporter has answered the last scrape
	Reset     []string `json:"reset,omitempty"`     // those of them that have booted, and have not joined
	Starting  bool     `json:"starting,omitempty"`  // it did not run 90 s ago
	// The pager could not read these at some time in the last minute or two. The rules need that long to end an alert.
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

// markIfMaybeOver changes the problem of an alert if its fault may be over. It stays a problem, because the alert can suppress others.
func (s State) markIfMaybeOver(p Problem, a Alert) Problem {
	switch fact := s.contradiction(a); {
	case fact != "":
		p.Severity = Warning
		p.Text = fmt.Sprintf("%s, but the alert %s has not ended yet", fact, a.Code)
	case a.Stale:
		p.Text = fmt.Sprintf("Prometheus has not confirmed the alert %s for more than a minute", a.Code)
		if subject := cmp.Or(a.Guest.String(), a.subject()); subject != "" {
			p.Text = subject + ": " + p.Text
		}
	case s.isUnconfirmed(a):
		p.Text = "last known state: " + p.Text
	default:
		return p
	}
	p.isPast = true
	return p
}

// isUnconfirmed reports whether the pager has no current data for an alert.
func (s State) isUnconfirmed(a Alert) bool {
	sight := s.Pager.Sight
	g, _ := s.guestByID(a.Guest.ID)
	node := cmp.Or(a.Node, g.Node)
	switch {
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
	case "backups": // also storages; each node reports those of all that are online
		return s.isOffline(node)
	}
	return false
}

// contradiction returns the fact of the state that contradicts an alert, or "". The state is newer than the alert.
func (s State) contradiction(a Alert) string {
	if !s.HasQuorum() {
		// Without any quorum, the pager cannot tell a dead node from a dead exporter.
		runs := a.Node == s.Reader || s.lifeOf(a.Node) == Alive || s.lifeOf(a.Node) == Reset
		if a.Code == NodeDown && s.Pager.Sight.MissedQuorum && runs {
			return a.Node + " runs"
		}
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
