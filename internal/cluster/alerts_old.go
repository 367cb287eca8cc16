package cluster

import (
	"cmp"
	"fmt"
	"slices"
)

// A Sight says from which sources the pager has current data. An alert keeps firing while its data is missing, so without current data it
// can be about a fault that is over.
type Sight struct {
	Answering []string `json:"answering,omitempty"` // nodes whose exporter has answered the last scrape
	Reset     []string `json:"reset,omitempty"`     // the nodes in Answering that have rebooted and have not joined the cluster
	Starting  bool     `json:"starting,omitempty"`  // the pager has started in the last 90 s
	// The Missed fields name the sources that the pager could not read at some time in the last one or two minutes. They look back that far
	// because an alert can keep firing for that long after its data is back.
	MissedNodes  []string `json:"missedNodes,omitempty"`
	MissedCeph   bool     `json:"missedCeph,omitempty"`
	MissedQuorum bool     `json:"missedQuorum,omitempty"` // no node with quorum could be read
}

// misses reports whether the pager has recently failed to read a node. If node is "", it reports whether the pager has failed to read any
// node.
func (v Sight) misses(node string) bool {
	if node == "" {
		return len(v.MissedNodes) > 0
	}
	return slices.Contains(v.MissedNodes, node)
}

// markIfMaybeOver changes the text of an alert's problem if the fault may be over. The problem stays in the list, because the alert still
// fires and can inhibit other alerts.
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
	case a.Code == CephMonitorsUnreachable, a.Code == CephNoActiveMgr, a.Repaired:
		// The two Ceph alerts report that data is missing, so missing data confirms them. An alert is marked as Repaired only from current
		// data.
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
	case "backups":
		// This topic includes storages. Each exporter reports them for all online nodes, so data is missing only for an offline node.
		return s.isOffline(node)
	}
	return false
}

// contradiction returns a sentence such as "pve2 is online" if the state shows that the fault of an alert is over, and "" otherwise. The
// state is trusted over the alert because it is newer.
func (s State) contradiction(a Alert) string {
	if !s.HasQuorum() {
		// If no node has quorum, the pager cannot distinguish a dead node from a dead exporter, so NodeDown can fire for a node that runs.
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
