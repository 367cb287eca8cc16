package cluster

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// A Storage is a storage as one node reports it.
type Storage struct {
	Name      string
	Node      string
	Type      string // dir, lvmthin, rbd, …
	Content   string // images, rootdir, backup, …, separated by commas
	Shared    bool
	Available bool
	Size      int64 // Size and Used are in bytes
	Used      int64

	UsageUnknown bool

	// Config is set by a remote exporter while a node is silent, because its State has no Failover without HA guests.
	Config *pve.Storage `json:"-"`
}

// InCeph reports whether the storage is RBD or CephFS.
func (v Storage) InCeph() bool { return v.Type == "rbd" || v.Type == "cephfs" }

// CanBlockPvestatd reports whether the storage is shared, and pvestatd can wait for it without a time limit. It does so for each mounted
// file system, in the rescan of an iSCSI session, and before Proxmox VE 9.3 in vgs for LVM. Types of other vendors count too, because
// their limits are unknown.
func (v Storage) CanBlockPvestatd() bool {
	switch v.Type {
	case "rbd", "zfs", "pbs": // the request times out, and the storage is then not available
		return false
	case "iscsidirect": // pve-storage reports it as active without a request
		return false
	}
	return v.Shared
}

// IsHiddenBySAN reports whether a local storage of LVM has no status only because a shared one may hang. Proxmox VE 9.3 reads all volume
// groups of a node with one command, gives up after 15 s, and then reports each of them as inactive.
func (s State) IsHiddenBySAN(v Storage) bool {
	if v.Available || v.Shared || !pve.IsLVM(v.Type) {
		return false
	}

	isLVMOfNode := func(other Storage) bool { return other.Node == v.Node && pve.IsLVM(other.Type) }
	hasSAN := slices.ContainsFunc(s.Storages, func(other Storage) bool { return isLVMOfNode(other) && other.Shared })
	return hasSAN && !slices.ContainsFunc(s.Storages, func(other Storage) bool { return isLVMOfNode(other) && other.Available })
}

// IsOnRoot reports whether the storage is a directory on the root file system of its node, which has the size rootSize.
func (v Storage) IsOnRoot(rootSize int64) bool {
	return v.Type == "dir" && !v.Shared && v.Size > 0 && v.Size == rootSize
}

// HasGuestDisks reports whether the storage is configured for the volumes of VMs or containers, or for content that is unknown.
func (v Storage) HasGuestDisks() bool { return pve.ParseContent(v.Content).MayHoldGuests() }

// CanFillUp reports whether the used space of the storage is watched: it is for disks of guests or for backups, and is not thick LVM.
func (v Storage) CanFillUp() bool {
	return (v.HasGuestDisks() || pve.ParseContent(v.Content).Allows(pve.Backups)) && v.Type != "lvm"
}

// UsedFraction returns the used fraction, from 0 to 1. It returns 0 for thick LVM: each disk has all its space from the start there, so a full
// storage stops no guest.
func (v Storage) UsedFraction() float64 {
	if v.Size <= 0 || v.Type == "lvm" {
		return 0
	}
	return float64(v.Used) / float64(v.Size)
}

// unusableSpace is the free space, in bytes, that a storage can still report when writes fail. For example, ext4 keeps 16 MiB for itself.
const unusableSpace = 32 << 20

// HasFreeSpace reports whether guests can still write new data.
func (v Storage) HasFreeSpace() bool { return v.Size-v.Used > unusableSpace }

// Usage returns a size and its used bytes. If either is unknown, it returns 0 for both, because a size of 0 is neither shown nor judged.
func Usage(size, used pve.Int) (sizeBytes, usedBytes int64) {
	if !size.Known || !used.Known {
		return 0, 0
	}
	return size.V, used.V
}

// WithUsage returns a copy of the storage with its size and used bytes set.
func (v Storage) WithUsage(size, used pve.Int) Storage {
	v.Size, v.Used = Usage(size, used)
	v.UsageUnknown = !size.Known || !used.Known
	return v
}

// A Growth is the used space of a storage on Ceph over time.
type Growth struct {
	Storage string
	Times   []float64 // Unix times
	Used    []float64 // bytes at these times
	Sizes   []float64 // the used bytes plus the free ones, which other pools can take too
}

// RootStorage is the name of a root file system in alerts.
const RootStorage = "/"

// RootOf returns the root file system of a node. Proxmox VE counts the blocks that ext4 reserves for root as free, so the share
// from the node's exporter counts if it is higher.
func (s State) RootOf(n Node) Storage {
	measured := int64(s.RootUse[n.Name] * float64(n.RootSize))
	return Storage{Name: RootStorage, Node: n.Name, Size: n.RootSize, Used: max(n.RootUsed, measured)}
}
