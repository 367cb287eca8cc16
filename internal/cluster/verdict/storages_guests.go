package verdict

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// disksOn returns the storages with disks of a guest, and whether they are known.
func disksOn(s cluster.State, g pve.Guest) (storages []string, known bool) {
	disks := s.DisksOn
	if s.Failover != nil && !s.Remote {
		disks = s.Failover.DisksOn
	}
	storages, known = disks[g.ID()]
	return storages, known
}

// guestsWithDisks returns the guests that run on these nodes and have disks on a storage. A guest whose disks are unknown is assumed to use
// each RBD storage, as in the alert GuestStorageLost. A remote exporter reads them within a short time, and assumes nothing.
func guestsWithDisks(s cluster.State, v cluster.Storage, nodes []string) (all []cluster.Guest) {
	if len(nodes) == 0 {
		return nil
	}
	for _, g := range s.Guests {
		if !g.IsOn() || !slices.Contains(nodes, g.Node) {
			continue
		}
		storages, known := disksOn(s, g)
		isAssumed := !known && v.Type == "rbd" && !s.Remote
		if slices.Contains(storages, v.Name) || isAssumed {
			all = append(all, cluster.GuestOf(g))
		}
	}
	return all
}

// OnlyOnMissingStorage returns the running guests that have all their disks on one storage, which their node reports as not available.
// The values are indexes of s.Storages.
func OnlyOnMissingStorage(s cluster.State) map[pve.GuestID]int {
	all := map[pve.GuestID]int{}
	for i, v := range s.Storages {
		if n, _ := s.Node(v.Node); v.Available || !n.Online || n.Silent {
			continue
		}
		for _, g := range s.Running(v.Node) {
			storages, _ := disksOn(s, g)
			if len(storages) > 0 && !slices.ContainsFunc(storages, func(name string) bool { return name != v.Name }) {
				all[g.ID()] = i
			}
		}
	}
	return all
}

// isInPool reports whether a storage is known to be in a local pool.
func isInPool(s cluster.State, storage string, p cluster.LocalPool) bool {
	if s.Failover == nil {
		return false
	}
	switch config := s.Failover.Storages[storage]; config.Type {
	case "zfspool":
		pool, _, _ := strings.Cut(config.Pool, "/")
		return p.ZFSState != "" && pool == p.Name
	case "lvmthin":
		return config.Rest["vgname"]+"/"+config.Rest["thinpool"] == p.Name
	}
	return false
}

// brokenPoolOf returns the ZFS pool or thin pool that holds a storage, if that pool is broken.
func brokenPoolOf(s cluster.State, v cluster.Storage) (cluster.LocalPool, bool) {
	return lookup.First(s.LocalPools, func(p cluster.LocalPool) bool {
		return p.Node == v.Node && isPoolBroken(p) && isInPool(s, v.Name, p)
	})
}

// isInFullPool reports whether a storage is in a ZFS pool or thin pool without space.
func isInFullPool(s cluster.State, v cluster.Storage) bool {
	return slices.ContainsFunc(s.LocalPools, func(p cluster.LocalPool) bool {
		return p.Node == v.Node && p.NoSpace && isInPool(s, v.Name, p)
	})
}

// guestsInPool returns the running guests that are known to have disks in a local pool.
func guestsInPool(s cluster.State, p cluster.LocalPool) (all []cluster.Guest) {
	for _, g := range s.Guests {
		storages, _ := disksOn(s, g)
		if g.Node == p.Node && g.IsOn() && slices.ContainsFunc(storages, func(name string) bool { return isInPool(s, name, p) }) {
			all = append(all, cluster.GuestOf(g))
		}
	}
	return all
}

// criticalStorages returns the storages that guests cannot use on at least one node. A storage above the limit of StorageFull is
// critical too, but works until its space is used up.
func criticalStorages(s cluster.State) []StorageCondition {
	s.Normal = normal.Settings{} // no excuse of a storage covers the guests that hang on it
	return slices.DeleteFunc(StorageConditions(s), func(c StorageCondition) bool {
		stillWorks := c.code == cluster.StorageFull && c.HasFreeSpace()
		return c.Severity != cluster.Critical || stillWorks
	})
}

// diskCondition returns the state of a running guest whose disks do not work, or may not work. The second result is false for other guests.
// critical is the result of criticalStorages.
func diskCondition(s cluster.State, g pve.Guest, critical []StorageCondition) (Condition, bool) {
	storages, known := disksOn(s, g)
	for _, c := range critical {
		isOnGuestsNode := c.Node == "" || c.Node == g.Node
		affected := slices.Contains(storages, c.Name) && isOnGuestsNode
		if c.code == cluster.GuestStorageLost {
			affected = slices.Contains(c.guests, cluster.GuestOf(g))
		}
		if affected && c.InCeph() && g.Node != s.SourceNode && onlySourceNodeMayLackCeph(s) {
			return Condition{cluster.Unknown, "unknown"}, true
		}
		if affected {
			return Condition{cluster.Critical, "storage " + c.Name + ": " + c.Text}, true
		}
	}

	onBrokenNode := slices.ContainsFunc(s.LocalPools, func(p cluster.LocalPool) bool { return p.Node == g.Node && isPoolBroken(p) })
	mayUseBrokenPool := !known && onBrokenNode
	if mayUseBrokenPool || mayUseFullPool(s, storages) {
		return Condition{cluster.Unknown, "may hang"}, true
	}
	return Condition{}, false
}

// mayUseFullPool reports whether a pool is full, and one of the storages is in Ceph. The health check does not name the pool.
func mayUseFullPool(s cluster.State, storages []string) bool {
	inCeph := func(name string) bool {
		if s.Failover == nil {
			return slices.ContainsFunc(s.Storages, func(v cluster.Storage) bool { return v.Name == name && v.InCeph() })
		}
		return s.Failover.Storages[name].InOwnCeph()
	}
	return s.Ceph.HasCheck(cephhealth.PoolFull) && slices.ContainsFunc(storages, inCeph)
}

// onlySourceNodeMayLackCeph reports whether Ceph is silent and SourceNode is known to be cut off from it. The other nodes may still reach Ceph.
func onlySourceNodeMayLackCeph(s cluster.State) bool {
	if s.Ceph == nil || !s.Ceph.Silent {
		return false
	}

	isCutOff := slices.Contains(s.Observed.WithoutCeph, s.SourceNode)
	return isCutOff || networkCauseOn(s, s.SourceNode, publicNetworkOnly).Code == cluster.CephNetworkDown
}

// NodesWithoutStorage returns, by the name of a storage, the online nodes on which it is not available. It leaves out a storage whose loss
// a fault of Ceph or of a local pool explains.
func NodesWithoutStorage(s cluster.State) map[string][]string {
	s.Normal = normal.Settings{} // the fact is also true of a storage that may sleep
	all := map[string][]string{}
	for _, c := range StorageConditions(s) {
		if c.code != "" {
			all[c.Name] = append(all[c.Name], c.missing...)
		}
	}
	return all
}
