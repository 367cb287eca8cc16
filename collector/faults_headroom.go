package collector

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve/hawatch"
)

// minContainerUse is the share of a limit from which a container has a series. Most containers stay far below it.
const minContainerUse = 0.5

var (
	nodeMemoryUsed = NewGauge("quorate_node_memory_used_ratio",
		"Used share of the node's memory, from 0 to 1, without the cache of ZFS. "+
			"With only a token, a node with ZFS and Proxmox VE 8 has the share of its guests alone.", "node")
	containerMemoryUsed = NewGauge("quorate_container_memory_used_ratio",
		"Used share of the memory of a running container, without its file cache. Absent below 0.5.", "node", "id", "name")
	containerDiskUsed = NewGauge("quorate_container_disk_used_ratio",
		"Used share of the root disk of a running container. Absent below 0.5.", "node", "id", "name")
	containerDiskFull = NewGauge("quorate_container_disk_full_ratio",
		"quorate_container_disk_used_ratio of a container that has almost no space left: above 0.93 on ext4, which reserves 5 %, "+
			"and above 0.98 on ZFS. Else absent.",
		"node", "id", "name")
	cephPoolUsed = NewGauge("quorate_ceph_pool_used_ratio",
		"ceph_pool_percent_used with the name of the pool. Absent for a pool whose storage is in quorate_storage_used_ratio.", "pool")
	guestsNotBackedUp = NewGauge("quorate_guests_not_backed_up",
		"Number of running guests that no enabled backup job saves, without those that the tag no-backup or the alerts file excuses. "+
			"A guest counts if its job is disabled, if it has run for a day, if it has been without a job for a day, or if its last backup has no disk. "+
			"Absent in place of 0 if the status of a guest without a job is unknown.")
	guestNotBackedUp = NewGauge("quorate_guest_not_backed_up_info",
		"1 for each guest that quorate_guests_not_backed_up counts.", "node", "id", "name")
	guestNeedsNoBackup = NewGauge("quorate_guest_backup_excused",
		"1 for a guest that no enabled backup job saves, and that the tag no-backup or the alerts file excuses. Else absent.", "id")
)

// addHeadroom adds the values that the early warnings compare with their thresholds, for the nodes that this exporter watches.
func (m *Metrics) addHeadroom(state cluster.State) {
	for _, n := range state.Nodes {
		if use, known := state.MemoryUse(n); known {
			m.Add(nodeMemoryUsed, use, n.Name)
		}
	}

	for _, use := range state.ContainerUses() {
		g := use.Guest
		if !state.Watches(g.Node) {
			continue
		}
		if use.Memory >= minContainerUse {
			m.Add(containerMemoryUsed, use.Memory, g.Node, g.ID().Label(), g.Name)
		}
		if use.Disk.Used >= minContainerUse {
			m.Add(containerDiskUsed, use.Disk.Used, g.Node, g.ID().Label(), g.Name)
		}
		if use.Disk.IsFull() {
			m.Add(containerDiskFull, use.Disk.Used, g.Node, g.ID().Label(), g.Name)
		}
	}

	for _, pool := range state.PoolsWithoutStorage() {
		m.Add(cephPoolUsed, pool.UsedShare.V, pool.Name)
	}
}

// addGuestsNotBackedUp adds the running guests of the whole cluster that no backup job saves.
func (m *Metrics) addGuestsNotBackedUp(state cluster.State) {
	guests, isComplete := state.UnexcusedGuestsNotBackedUp()
	if isComplete || guests != nil {
		m.Add(guestsNotBackedUp, float64(len(guests)))
	}
	for _, g := range guests {
		m.Add(guestNotBackedUp, 1, g.Node, g.ID().Label(), g.Name)
	}

	for _, g := range state.Guests {
		isExcused := cluster.HasNoBackupTag(g) || state.Excuses(cluster.GuestNotBackedUp, cluster.GuestObject(g))
		if isExcused && state.Headroom.WithoutBackupJob[g.VMID] && state.Watches(g.Node) {
			m.Add(guestNeedsNoBackup, 1, g.ID().Label())
		}
	}
}

// ClusterHeadroom returns the facts of the early warnings that the metrics have.
func (f MetricSet) ClusterHeadroom() cluster.Headroom {
	h := cluster.Headroom{ZFSCache: map[string]int64{}, CertificateEnds: map[string]time.Time{}, CAEndsFirst: map[string]bool{}}
	for s, bytes := range f.Each(zfsCache.Name) {
		h.ZFSCache[s.Label("node")] = int64(bytes)
	}
	for s, end := range f.Each(certificateExpiry.Name) {
		h.CertificateEnds[s.Label("node")] = time.Unix(int64(end), 0)
	}
	for s := range f.Each(trustedCAExpires.Name) {
		h.CAEndsFirst[s.Label("node")] = true
	}

	for s, seconds := range f.Each(haCondition.Name) {
		if seconds >= cluster.DeadAgentLimit.Seconds() && s.Label("condition") == string(hawatch.KindAgent) {
			h.DeadAgents = append(h.DeadAgents, s.Label("node"))
		}
	}
	slices.Sort(h.DeadAgents)
	return h
}
