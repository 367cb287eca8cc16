package collector

// A target label "node" would fill in an empty label of that name, so the label is storage_node.
var storageUsed = NewGauge("quorate_storage_used_ratio",
	"Used share of a storage, from 0 to 1. Label holds is guests if it can have their disks, else backups. Label storage_node is empty for "+
		"a shared storage. Absent for other content, and for thick LVM, whose disks have all their space.", "storage", "storage_node", "holds")

func (m *Metrics) addStorageUse(f Facts) {
	type place struct{ storage, node, holds string }
	used := map[place]float64{}
	for _, v := range f.storages() {
		if !v.CanFillUp() || v.Size <= 0 {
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
