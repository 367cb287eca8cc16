package collector

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

var (
	nodeStatusUnknown = NewGauge("quorate_node_status_unknown",
		"1 if the node is online, but its pvestatd has sent nothing for 5 minutes, else 0. It is 0 for a node that shuts down. "+
			"An exporter on a node has another node only while that is silent, and the value is 0. Absent without quorum.", "node")
	storageHangs = NewGauge("quorate_storage_probably_hangs",
		"1 for a shared storage if running guests of the node have disks there, and pvestatd has stopped reporting on this node: "+
			"although it runs, or together with that of other nodes. Else absent, also if a file server without running guests can be the cause.", "node", "storage")
	storageUnavailable = NewGauge("quorate_storage_unavailable",
		"1 if a storage is not available on the node, else 0. Absent without quorum, while pvestatd sends nothing, "+
			"and while a fault of Ceph or of a local pool explains it.", "node", "storage")
)

// addStorageFaults adds what pvestatd does not report, for each node that this exporter watches.
func (m *Metrics) addStorageFaults(state cluster.State, silent faults.SilentNodes) {
	if !state.HasQuorum() || state.Guests == nil {
		return
	}

	isWatched := func(node string) bool { return state.Watches(node) && !state.IsOffline(node) }
	for _, n := range state.Nodes {
		isRecent := silent[n.Name] // Proxmox VE drops the values of a node after 5 minutes
		isExcused := n.ShutsDown || isRecent
		if isWatched(n.Name) || n.Silent && isExcused { // a node that shuts down has no exporter of its own
			m.Add(nodeStatusUnknown, boolean(n.Silent && !isExcused), n.Name)
		}
	}
	for _, v := range verdict.HangingStorages(state) {
		m.Add(storageHangs, 1, v.Node, v.Name)
	}

	lacking := verdict.NodesWithoutStorage(state)
	for _, v := range state.Storages {
		isMissing := slices.Contains(lacking[v.Name], v.Node)
		if isWatched(v.Node) && (isMissing || v.Available) {
			m.Add(storageUnavailable, boolean(isMissing), v.Node, v.Name)
		}
	}
}
