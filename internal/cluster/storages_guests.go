package cluster

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// disksOn returns the storages with disks of a guest, and whether they are known.
func (s State) disksOn(g pve.Guest) (storages []string, known bool) {
	if s.Failover == nil {
		return nil, false
	}
	storages, known = s.Failover.DisksOn[g.ID()]
	return storages, known
}

// guestsWithDisks returns the guests that run on these nodes and have disks on a storage. A guest whose disks are unknown is assumed to use
// each RBD storage, as in the alert GuestStorageLost.
func (s State) guestsWithDisks(v Storage, nodes []string) (all []Guest) {
	if len(nodes) == 0 {
		return nil
	}
	for _, g := range s.Guests {
		if !g.IsOn() || !slices.Contains(nodes, g.Node) {
			continue
		}
		storages, known := s.disksOn(g)
		isAssumed := !known && v.Type == "rbd"
		if slices.Contains(storages, v.Name) || isAssumed {
			all = append(all, guestOf(g))
		}
	}
	return all
}

// isInPool reports whether a storage is known to be in a local pool.
func (s State) isInPool(storage string, p LocalPool) bool {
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
func (s State) brokenPoolOf(v Storage) (LocalPool, bool) {
	return find(s.LocalPools, func(p LocalPool) bool { return p.Node == v.Node && p.isBroken() && s.isInPool(v.Name, p) })
}

// isInFullPool reports whether a storage is in a ZFS pool or thin pool without space.
func (s State) isInFullPool(v Storage) bool {
	return slices.ContainsFunc(s.LocalPools, func(p LocalPool) bool { return p.Node == v.Node && p.NoSpace && s.isInPool(v.Name, p) })
}

// guestsInPool returns the running guests that are known to have disks in a local pool.
func (s State) guestsInPool(p LocalPool) (all []Guest) {
	for _, g := range s.Guests {
		storages, _ := s.disksOn(g)
		if g.Node == p.Node && g.IsOn() && slices.ContainsFunc(storages, func(name string) bool { return s.isInPool(name, p) }) {
			all = append(all, guestOf(g))
		}
	}
	return all
}

// criticalStorages returns the storages that guests cannot use on at least one node. A storage above the limit of StorageFull is
// critical too, but works until its space is used up.
func (s State) criticalStorages() []StorageCondition {
	return slices.DeleteFunc(s.StorageConditions(), func(c StorageCondition) bool {
		stillWorks := c.code == StorageFull && c.hasFreeSpace()
		return c.Severity != Critical || stillWorks
	})
}

// diskCondition returns the state of a running guest whose disks do not work, or may not work. The second result is false for other guests.
// critical is the result of criticalStorages.
func (s State) diskCondition(g pve.Guest, critical []StorageCondition) (Condition, bool) {
	storages, known := s.disksOn(g)
	for _, c := range critical {
		isOnGuestsNode := c.Node == "" || c.Node == g.Node
		affected := slices.Contains(storages, c.Name) && isOnGuestsNode
		if c.code == GuestStorageLost {
			affected = slices.Contains(c.guests, guestOf(g))
		}
		if affected && c.inCeph() && g.Node != s.Reader && s.onlyReaderMayLackCeph() {
			return Condition{Unknown, "unknown"}, true
		}
		if affected {
			return Condition{Critical, "storage " + c.Name + ": " + c.Text}, true
		}
	}

	onBrokenNode := slices.ContainsFunc(s.LocalPools, func(p LocalPool) bool { return p.Node == g.Node && p.isBroken() })
	inCeph := func(name string) bool { return s.Failover.Storages[name].InOwnCeph() }
	mayUseBrokenPool := !known && onBrokenNode
	mayUseFullPool := s.Ceph.hasCheck(cephhealth.PoolFull) && slices.ContainsFunc(storages, inCeph)
	if mayUseBrokenPool || mayUseFullPool {
		return Condition{Unknown, "may hang"}, true
	}
	return Condition{}, false
}

// onlyReaderMayLackCeph reports whether Ceph is silent and Reader is known to be cut off from it. The other nodes may still reach Ceph.
func (s State) onlyReaderMayLackCeph() bool {
	if s.Ceph == nil || !s.Ceph.Silent {
		return false
	}

	isCutOff := func(a Alert) bool { return a.Code == CephNodeCutOff && a.Node == s.Reader }
	hasAlert := s.Pager != nil && slices.ContainsFunc(s.Pager.Alerts, isCutOff)
	return hasAlert || s.networkCauseOn(s.Reader, publicNetworkOnly).Code == CephNetworkDown
}
