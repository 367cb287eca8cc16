package collector

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// addLastBackups adds the last backups of the guests, whichever node has made them. resources must be sorted by ID.
func (m *Metrics) addLastBackups(v watch.ClusterView, resources []*pve.Resource) {
	for _, r := range resources {
		var last time.Time
		for storage, at := range v.LastBackups(r.ID, r.Node) {
			if at.After(last) {
				last = at
			}
			if storage != "" {
				m.Add(guestBackupStorage, float64(at.Unix()), r.ID, storage)
			}
		}

		if !last.IsZero() {
			m.Add(guestBackup, float64(last.Unix()), r.ID)
		}
	}
}

// addSlowFacts adds "Start at boot", the replication jobs and the subscription of each online node. resources must be sorted by ID.
func (m *Metrics) addSlowFacts(v watch.ClusterView, members pve.Members, resources []*pve.Resource) {
	kinds := map[string]map[int64]string{} // of the guests of each online node, by VMID
	for _, n := range members.Nodes {
		if n.Online.V {
			kinds[n.Name] = map[int64]string{}
		}
	}

	for _, r := range resources {
		if !isGuest(r) || kinds[r.Node] == nil {
			continue
		}
		if v.Nodes[r.Node].Replication != nil {
			kinds[r.Node][r.VMID.V] = r.Type
		}

		id := pve.GuestID{Kind: r.Type, VMID: int(r.VMID.V)}
		if use, isRead := v.Guests[id]; isRead && !v.Outdated[id] {
			m.Add(pveOnBoot, boolean(use.OnBoot), r.ID, r.Node, r.Type)
		}
	}

	for name, own := range kinds {
		d := pveData{subscription: v.Nodes[name].Subscription, zone: v.Nodes[name].Zone}
		for _, j := range v.Nodes[name].Replication {
			if own[j.Guest.V] != "" { // the job of a guest that has left since the read is that of its new node
				d.replication = append(d.replication, j)
			}
		}

		m.addPVENode(name, d, own)
		m.addReplicationDue(d.replication)
	}
}
