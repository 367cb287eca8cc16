package verdict

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A storage that hangs has no status: pvestatd waits for it, and then reports nothing at all. A request for its status would hang too, and
// block one of the three API workers of the node. So the only evidence is a silent node whose pvestatd still runs, or that
// several nodes have gone silent together.

// A HangingStorage is a storage for which a silent node probably waits, and on which running guests of that node have disks.
type HangingStorage struct{ Name, Node string }

// HangingStorages returns the storages that probably hang on the nodes that the reader watches.
func HangingStorages(s cluster.State) (all []HangingStorage) {
	for _, v := range s.Storages {
		if s.Watches(v.Node) && guestsOnHangingStorage(s, v) != nil {
			all = append(all, HangingStorage{Name: v.Name, Node: v.Node})
		}
	}
	return all
}

// guestsOnHangingStorage returns the running guests of the node of a storage that have disks there, if that storage probably hangs.
func guestsOnHangingStorage(s cluster.State, v cluster.Storage) []pve.Guest {
	guests := guestsOfWaitingNode(s, v)
	if guests == nil || len(otherCausesOfSilence(s, v)) > 0 {
		return nil
	}
	return guests
}

// guestsOfWaitingNode returns the running guests of the node of a storage that have disks there, if that node may wait for the storage.
func guestsOfWaitingNode(s cluster.State, v cluster.Storage) (all []pve.Guest) {
	n, _ := s.Node(v.Node)
	if !n.WaitsForStorage || !v.CanBlockPvestatd() || waitsForCephFS(s) {
		return nil
	}

	ran := map[int]bool{}
	for _, seen := range s.LastSeen {
		ran[seen.VMID] = seen.Ran
	}

	for _, g := range s.Guests {
		storages, _ := disksOn(s, g)
		runs := g.IsOn() || g.Activity() == pve.Unreported && ran[g.VMID]
		if g.Node == v.Node && runs && slices.Contains(storages, v.Name) {
			all = append(all, g)
		}
	}
	return all
}

// waitsForCephFS reports whether a known fault of Ceph explains that nodes are silent: it makes each mount of CephFS hang.
func waitsForCephFS(s cluster.State) bool {
	isBroken := s.Ceph != nil && (s.Ceph.Silent || isIOBlocked(s.Ceph))
	return isBroken && slices.ContainsFunc(s.Storages, func(v cluster.Storage) bool { return v.Type == "cephfs" })
}

// addHang adds the nodes on which a storage probably hangs to its condition, with their guests.
func (c *StorageCondition) addHang(s cluster.State, reports []cluster.Storage) {
	for _, v := range reports {
		guests := guestsOnHangingStorage(s, v)
		if guests != nil {
			c.hangsOn = append(c.hangsOn, v.Node)
		}
		for _, g := range guests {
			c.guests = append(c.guests, cluster.GuestOf(g))
		}
	}
}

// hangText returns the text of the problem of a storage that probably hangs.
func (c StorageCondition) hangText() string {
	nodes := human.ShortList(c.hangsOn)
	return fmt.Sprintf("%s probably hangs on %s: pvestatd has stopped reporting, and %s disks there", c.title(), nodes, runningGuestsHave(len(c.guests)))
}
