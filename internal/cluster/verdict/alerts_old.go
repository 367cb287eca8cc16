package verdict

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
)

// missesNode reports whether the pager has recently failed to read a node. If node is "", it reports whether the pager has failed to read any
// node.
func missesNode(v cluster.Sight, node string) bool {
	if node == "" {
		return len(v.MissedNodes) > 0
	}
	return slices.Contains(v.MissedNodes, node)
}

// markIfMaybeOver changes the text of an alert's problem if the fault may be over. The problem stays in the list, because the alert still
// fires and can inhibit other alerts.
func markIfMaybeOver(s cluster.State, p cluster.Problem, a cluster.Alert) cluster.Problem {
	switch fact := contradiction(s, a); {
	case fact != "":
		p.Severity = cluster.Warning
		p.Text = fmt.Sprintf("%s, but the alert %s has not ended yet", fact, a.Code)
	case a.Stale:
		p.Text = fmt.Sprintf("Prometheus has not confirmed the alert %s for more than a minute", a.Code)
		if subject := cmp.Or(a.Guest.String(), a.Subject()); subject != "" {
			p.Text = subject + ": " + p.Text
		}
	case isUnconfirmed(s, a):
		p.Text = "last known state: " + p.Text
	default:
		return p
	}
	p.IsPast = true
	return p
}

// isUnconfirmed reports whether the pager has no current data for an alert.
func isUnconfirmed(s cluster.State, a cluster.Alert) bool {
	sight := s.AlertState.Sight
	g, _ := s.GuestByID(a.Guest.ID)
	node := cmp.Or(a.Node, g.Node)
	switch {
	case a.Code == cluster.CephMonitorsUnreachable, a.Code == cluster.CephNoActiveMgr, a.Repaired:
		// The two Ceph alerts report that data is missing, so missing data confirms them. An alert is marked as Repaired only from current
		// data.
		return false
	case a.Code == cluster.HAFailoverImpossible:
		return sight.MissedQuorum || s.IsOffline(node)
	}

	switch a.Topic {
	case "ceph":
		return sight.MissedCeph
	case "ha", "guests", "links":
		return sight.MissedQuorum
	case "hardware", "migration", "network":
		return missesNode(sight, node)
	case "backups":
		// This topic includes storages. Each exporter reports them for all online nodes, so data is missing only for an offline node.
		return s.IsOffline(node)
	}
	return false
}

// contradiction returns a sentence such as "pve2 is online" if the state shows that the fault of an alert is over, and "" otherwise. The
// state is trusted over the alert because it is newer.
func contradiction(s cluster.State, a cluster.Alert) string {
	if !s.HasQuorum() {
		// If no node has quorum, the pager cannot distinguish a dead node from a dead exporter, so NodeDown can fire for a node that runs.
		runs := a.Node == s.SourceNode || s.LifeOf(a.Node) == cluster.Alive || s.LifeOf(a.Node) == cluster.Reset
		if a.Code == cluster.NodeDown && s.AlertState.Sight.MissedQuorum && runs {
			return a.Node + " runs"
		}
		return ""
	}

	switch a.Code {
	case cluster.ClusterQuorumLost:
		return readerName(s) + " has quorum"
	case cluster.NodeDown, cluster.NodeNotBack, cluster.NodeCorosyncDown:
		if n, _ := s.Node(a.Node); n.Online {
			return n.Name + " is online"
		}
	}
	return ""
}
