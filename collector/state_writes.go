package collector

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

// addWorkingStorages marks a storage without a status as available on a node, if a guest there writes to it.
func (s *Scrape) addWorkingStorages(state *cluster.State) {
	if s.metrics.resources == nil {
		return
	}

	storageOf := verdict.OnlyOnMissingStorage(*state)
	written := map[pve.GuestID]int64{}
	for i := range s.metrics.resources {
		r := &s.metrics.resources[i]
		id := pve.GuestID{Kind: r.Type, VMID: int(r.VMID.V)}
		if _, isInDoubt := storageOf[id]; isInDoubt && r.DiskWrite.Known {
			written[id] = r.DiskWrite.V
		}
	}

	for _, id := range s.exporter.writes.Observe(state.At, written) {
		storage := &state.Storages[storageOf[id]]
		storage.Available = true
		storage.UsageUnknown = true
	}
}
