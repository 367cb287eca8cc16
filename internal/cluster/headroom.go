package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Headroom has the facts that only the early warnings need. An object whose value is unknown has no entry.
type Headroom struct {
	ZFSCache       map[string]int64      // bytes in the cache of ZFS (ARC), by node; 0 for a node without ZFS
	ContainerDisks map[int]ContainerDisk // by VMID

	// Only an exporter fills the next fields.
	WithoutBackupJob map[int]bool         // the guests that no enabled job saves and that are not new, by VMID; nil if the jobs were not read
	DeadAgents       []string             // the online nodes whose HA agent has not reported for DeadAgentLimit
	CertificateEnds  map[string]time.Time // the first end of a certificate that the web interface needs, by node
	CAEndsFirst      map[string]bool      // the nodes for which that is the CA of --pve.ca-file
}

// DeadAgentLimit is the silence after which an HA agent counts as dead, as in the alert HALRMDead.
const DeadAgentLimit = 2 * time.Minute

// SetContainerDisk notes the size and the used bytes of a container's root disk, unless one of them is unknown.
func (h *Headroom) SetContainerDisk(vmid int, size, used pve.Int) {
	sizeBytes, usedBytes := Usage(size, used)
	if sizeBytes <= 0 {
		return
	}

	if h.ContainerDisks == nil {
		h.ContainerDisks = map[int]ContainerDisk{}
	}
	h.ContainerDisks[vmid] = ContainerDisk{Size: sizeBytes, Used: float64(usedBytes) / float64(sizeBytes)}
}

// A ContainerDisk is the file system of a container's root disk. Proxmox VE has no values for other mount points.
type ContainerDisk struct {
	Size int64   // in bytes
	Used float64 // from 0 to 1
}

// IsFull reports whether the programs of the container have almost no space left.
func (d ContainerDisk) IsFull() bool { return d.Used > d.FullAbove() }

// FullAbove returns the used share above which the disk is full.
//
// Proxmox VE counts the blocks that ext4 reserves for the node's root as free, so the writes of a container fail at 93.1 % of 1 GiB, and
// at 94.9 % of 100 GiB. ZFS has no such reserve. Only its file systems have the round size of their disk: ext4 subtracts its metadata.
func (d ContainerDisk) FullAbove() float64 {
	const roundSize = 64 << 20
	if d.Size%roundSize == 0 {
		return 0.98
	}
	return 0.93
}

// hasCurrentValues reports whether the usage of a node and its guests is current. Proxmox VE repeats old values for five minutes.
func (s State) hasCurrentValues(node string) bool {
	n, _ := s.Node(node)
	return s.HasQuorum() && n.Online && !n.Silent
}

// MemoryUse returns the used share of a node's memory, without the cache of ZFS. Proxmox VE counts that cache as used, although ZFS
// gives it back on demand. So the share is unknown if the size of the cache is.
func (s State) MemoryUse(n Node) (share float64, known bool) {
	cache, isRead := s.Headroom.ZFSCache[n.Name]
	if !isRead || n.Memory <= 0 || n.MemoryUsed <= 0 || !s.hasCurrentValues(n.Name) {
		return 0, false
	}
	return float64(max(n.MemoryUsed-cache, 0)) / float64(n.Memory), true
}

// A ContainerUse has the shares of its limits that a running container uses. A share is 0 if it is unknown.
type ContainerUse struct {
	Guest  pve.Guest
	Memory float64 // Proxmox VE leaves out the file cache
	Disk   ContainerDisk
}

// ContainerUses returns the use of each running container whose values are current.
func (s State) ContainerUses() (all []ContainerUse) {
	for _, g := range s.Guests {
		if g.Kind != pve.KindContainer || !g.IsOn() || !s.hasCurrentValues(g.Node) {
			continue
		}

		use := ContainerUse{Guest: g, Disk: s.Headroom.ContainerDisks[g.VMID]}
		if g.Memory > 0 {
			use.Memory = float64(g.MemoryUsed) / float64(g.Memory)
		}
		all = append(all, use)
	}
	return all
}

// HasNoBackupTag reports whether the user has tagged a guest as one that needs no backup.
func HasNoBackupTag(g pve.Guest) bool {
	return slices.Contains(strings.Split(g.Tags, ";"), "no-backup")
}

// GuestsNotBackedUp returns the running guests that no enabled backup job saves, and that lack the tag no-backup. isComplete is false if
// there may be more: the jobs were not read, or the status of a guest without a job is unknown.
func (s State) GuestsNotBackedUp() (guests []pve.Guest, isComplete bool) {
	if s.Headroom.WithoutBackupJob == nil || s.Guests == nil || !s.HasQuorum() {
		return nil, false
	}

	isComplete = true
	for _, g := range s.Guests {
		switch {
		case !s.Headroom.WithoutBackupJob[g.VMID], g.Template, HasNoBackupTag(g):
		case g.Status == pve.StatusUnknown, !s.hasCurrentValues(g.Node):
			isComplete = false
		case g.IsOn():
			guests = append(guests, g)
		}
	}
	return guests, isComplete
}

// PoolsWithoutStorage returns the Ceph pools whose used share is known, and is not watched as that of a storage.
func (s State) PoolsWithoutStorage() (all []pve.Pool) {
	if !s.Ceph.Runs() || s.Storages == nil {
		return nil
	}

	watched := map[string]bool{}
	for _, v := range s.Storages {
		if v.InCeph() && v.CanFillUp() {
			watched[s.dataPoolOf(v)] = true
		}
	}

	for _, pool := range s.Ceph.Pools {
		if pool.UsedShare.Known && !watched[pool.Name] {
			all = append(all, pool)
		}
	}
	return all
}

// dataPoolOf returns the pool with the data of an RBD or CephFS storage, or "" if that is in another Ceph cluster. If the configuration of
// the storage was not read, it assumes the name that Proxmox VE gives a pool when it creates both.
func (s State) dataPoolOf(v Storage) string {
	config := pve.Storage{Type: v.Type, Pool: v.Name, Filesystem: v.Name}
	if s.Failover != nil && s.Failover.Storages[v.Name].Type == v.Type {
		config = s.Failover.Storages[v.Name]
	}

	switch {
	case !config.InOwnCeph():
		return ""
	case config.Type == "cephfs":
		return cmp.Or(config.Filesystem, "cephfs") + "_data"
	}
	return cmp.Or(config.DataPool, config.Pool, "rbd")
}
