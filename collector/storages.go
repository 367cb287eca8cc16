package collector

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

var (
	nodeStatusUnknown = NewGauge("quorate_node_status_unknown",
		"1 if the node is online, but its pvestatd has sent nothing for 5 minutes, else 0. Absent without quorum.", "node")
	storageUnavailable = NewGauge("quorate_storage_unavailable",
		"1 if a storage is not available on the node, else 0. Absent without quorum, while pvestatd sends nothing, "+
			"and while a fault of Ceph or of a local pool explains it.", "node", "storage")
)

// addStorageFaults adds what pvestatd does not report, for each node that this exporter watches.
func (m *Metrics) addStorageFaults(state cluster.State) {
	if !state.HasQuorum() || state.Guests == nil {
		return
	}

	isWatched := func(node string) bool { return state.Watches(node) && !state.IsOffline(node) }
	for _, n := range state.Nodes {
		if isWatched(n.Name) {
			m.Add(nodeStatusUnknown, boolean(n.Silent), n.Name)
		}
	}

	lacking := verdict.NodesWithoutStorage(state)
	for _, v := range state.Storages {
		isMissing := slices.Contains(lacking[v.Name], v.Node)
		if isWatched(v.Node) && (isMissing || v.Available) {
			m.Add(storageUnavailable, boolean(isMissing), v.Node, v.Name)
		}
	}
}
