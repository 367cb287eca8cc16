package verdict

import "github.com/quorate/quorate/internal/cluster"

// A StorageUsage is how full a storage or a root file system is.
type StorageUsage struct {
	Name     string // the name that the alerts use; "/" for a root file system
	Node     string // "" for a shared storage
	Known    bool
	Used     float64          // from 0 to 1
	Severity cluster.Severity // Info unless it is full or nearly full
	IsFull   bool
	InCeph   bool
}

// IsRoot reports whether this is the root file system of a node.
func (u StorageUsage) IsRoot() bool { return u.Name == cluster.RootStorage }

// StorageUsages returns the usage of the root file systems, and of the storages for disks of guests or for backups. Like the alert
// StorageNearFull, it leaves out thick LVM, and directories on a root file system. It also leaves out what is on an offline node, and
// returns nothing without quorum, because the values are outdated then.
func StorageUsages(s cluster.State) (all []StorageUsage) {
	if !s.HasQuorum() {
		return nil
	}

	for _, c := range StorageConditions(s) {
		n, _ := s.Node(c.Node)
		if c.CanFillUp() && !c.IsOnRoot(n.RootSize) && !s.IsOffline(c.Node) {
			all = append(all, usageOf(c.Storage))
		}
	}

	for _, n := range s.Nodes {
		if n.Online {
			all = append(all, usageOf(s.RootOf(n)))
		}
	}
	return all
}

// PoolUsage rates the used share of a Ceph pool like that of a storage with disks of guests.
func PoolUsage(name string, used float64) StorageUsage {
	return StorageUsage{Name: name, Known: true, Used: used, InCeph: true}.rated(true)
}

// IsNearlyFull reports whether a used share, from 0 to 1, is above the default limit of the alert StorageNearFull.
func IsNearlyFull(used float64) bool { return used > storageNearFull }

func usageOf(v cluster.Storage) StorageUsage {
	u := StorageUsage{Name: v.Name, Node: v.Node, Known: v.Size > 0, Used: v.UsedFraction(), InCeph: v.InCeph()}
	return u.rated(v.HasGuestDisks() || u.IsRoot())
}

// rated returns u with IsFull and Severity. stopsWork says whether guests or services stop if the storage is full.
func (u StorageUsage) rated(stopsWork bool) StorageUsage {
	u.IsFull = u.Used > storageFull
	u.Severity = cluster.Info

	switch {
	case u.IsFull && stopsWork:
		u.Severity = cluster.Critical
	case IsNearlyFull(u.Used):
		u.Severity = cluster.Warning
	}
	return u
}
