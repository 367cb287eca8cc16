package verdict

import (
	"strings"

	"github.com/quorate/quorate/internal/cluster"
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
		hasDisksOrBackups := c.HasGuestDisks() || strings.Contains(c.Content, "backup")
		isOnRoot := c.Type == "dir" && c.Size > 0 && c.Size == n.RootSize
		if hasDisksOrBackups && c.Type != "lvm" && !isOnRoot && !s.IsOffline(c.Node) {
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

func usageOf(v cluster.Storage) StorageUsage {
	u := StorageUsage{Name: v.Name, Node: v.Node, Known: v.Size > 0, Used: v.UsedFraction(), Severity: cluster.Info, InCeph: v.InCeph()}
	u.IsFull = u.Used > storageFull

	stopsWork := v.HasGuestDisks() || u.IsRoot()
	switch {
	case u.IsFull && stopsWork:
		u.Severity = cluster.Critical
	case u.Used > storageNearFull:
		u.Severity = cluster.Warning
	}
	return u
}
