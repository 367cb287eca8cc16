package collector

import (
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A target label "node" would fill in an empty label of that name, so the label is storage_node.
var storageUsed = NewGauge("quorate_storage_used_ratio",
	"Used share of a storage, from 0 to 1. The root file system of a node is the storage /, and stands for the directories on it. "+
		"Label holds is guests for / and if the storage can have their disks, else backups. Label storage_node is empty for "+
		"a shared storage. Absent on an offline node, for other content, and for thick LVM, whose disks have all their space.", "storage", "storage_node", "holds")

func (m *Metrics) addStorageUse(f MetricSet) {
	type place struct{ storage, node, holds string }
	used := map[place]float64{}
	for node, share := range f.By(metricname.RootUsedRatio, "node") { // it needs no API, which can fail on a full disk
		used[place{cluster.RootStorage, node, "guests"}] = share
	}

	roots := f.roots()
	for node, root := range roots {
		p := place{cluster.RootStorage, node, "guests"}
		used[p] = max(used[p], root.UsedFraction())
	}

	// For some minutes, Proxmox VE keeps the values of the storages of an offline node, but not the size of its root file system.
	// A directory on it would then appear as a storage of its own.
	online := f.withIDPrefix(metricname.PVEUp, "node/")
	for _, v := range f.storages() {
		if up, isListed := online["node/"+v.Node]; isListed && up == 0 {
			continue
		}
		if !v.CanFillUp() || v.Size <= 0 || v.IsOnRoot(roots[v.Node].Size) {
			continue
		}

		p := place{storage: v.Name, holds: "backups"}
		if !v.Shared {
			p.node = v.Node
		}
		if v.HasGuestDisks() {
			p.holds = "guests"
		}
		used[p] = max(used[p], v.UsedFraction())
	}

	for p, share := range used {
		m.Add(storageUsed, share, p.storage, p.node, p.holds)
	}
}

// roots returns the root file systems whose usage Proxmox VE reports, by node.
func (f MetricSet) roots() map[string]cluster.Storage {
	size := f.withIDPrefix(metricname.PVEDiskSizeBytes, "node/")
	used := f.withIDPrefix(metricname.PVEDiskUsageBytes, "node/")
	all := map[string]cluster.Storage{}
	for id := range size {
		if root := (cluster.Storage{}).WithUsage(lookUp(size, id), lookUp(used, id)); root.Size > 0 {
			all[strings.TrimPrefix(id, "node/")] = root
		}
	}
	return all
}
