package verdict

import (
	"slices"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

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
			all = append(all, usageOf(s, c.Storage))
		}
	}

	for _, n := range s.Nodes {
		if n.Online {
			all = append(all, usageOf(s, s.RootOf(n)))
		}
	}
	return all
}

// PoolUsage rates the used share of a Ceph pool as the core does. It leaves the warning for a pool with a storage to that storage.
func PoolUsage(s cluster.State, name string, used float64) StorageUsage {
	u := StorageUsage{Name: name, Known: true, Used: used, InCeph: true, Severity: cluster.Info}
	hasNoStorage := slices.ContainsFunc(s.PoolsWithoutStorage(), func(p pve.Pool) bool { return p.Name == name })
	u.IsFull = s.IsAboveLimit(cluster.StorageFull, normal.Object{}, used)

	switch {
	case u.IsFull:
		u.Severity = cluster.Critical
	case hasNoStorage && s.IsAboveLimit(cluster.CephPoolNearFull, normal.Object{Pool: name}, used):
		u.Severity = cluster.Warning
	}
	return u
}

func usageOf(s cluster.State, v cluster.Storage) StorageUsage {
	u := StorageUsage{Name: v.Name, Node: v.Node, Known: v.Size > 0, Used: v.UsedFraction(), InCeph: v.InCeph()}
	stopsWork := v.HasGuestDisks() || u.IsRoot()
	object := normal.Object{Storage: u.Name, Node: u.Node}
	u.IsFull = s.IsAboveLimit(cluster.StorageFull, object, u.Used)
	u.Severity = cluster.Info

	switch {
	case u.IsFull && stopsWork:
		u.Severity = cluster.Critical
	case s.IsAboveLimit(cluster.StorageNearFull, object, u.Used):
		u.Severity = cluster.Warning
	}
	return u
}
