package verdict

import (
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
)

const (
	// maxGuestsInOffer is the number of guests that an offer names. For more, a tag is better.
	maxGuestsInOffer = 30
	// rebootLimit is the wait of NodeNotBack. Before that, a node that was shut down may only reboot.
	rebootLimit = 15 * time.Minute
)

// NormalOffer returns the change of the alerts file that makes a warning normal. It is zero if that would be no good advice.
func NormalOffer(s cluster.State, p cluster.Problem) normal.Offer {
	if p.Code == cluster.NodeDown {
		return spareOffer(s, p)
	}
	if p.Severity != cluster.Warning || p.Code == cluster.NodeNotBack || mayPass(s, p) {
		return normal.Offer{}
	}

	w := normal.Warning{Alert: string(p.Code), Objects: offeredObjects(s, p), Used: p.Used}
	if w.Objects != nil {
		w.Full = fullAbove(s, p.Code, w.Objects[0])
	}
	return s.Normal.Offer(w)
}

// spareOffer is for a node that stays off after its shutdown, if spareNodes would end its problem.
func spareOffer(s cluster.State, p cluster.Problem) normal.Offer {
	node := p.Subject
	mayReboot := s.At.Sub(s.AbsenceOf(node).Since) < rebootLimit
	if !p.IsOfflineNode || p.IsEffect() || !s.WasShutDown(node) || mayReboot || !s.IsOffOnPurpose(node) || s.Normal.IsSpare(node) {
		return normal.Offer{}
	}
	return s.Normal.Offer(normal.Warning{Alert: string(cluster.NodeNotBack), Objects: []normal.Object{{Node: node}}})
}

// mayPass reports whether a warning is over, or can be the effect of another fault.
func mayPass(s cluster.State, p cluster.Problem) bool {
	if p.IsPast || p.IsEffect() || !s.HasQuorum() {
		return true
	}

	lacksNode := slices.ContainsFunc(s.Nodes, func(n cluster.Node) bool { return !n.Online && !s.IsOffAsUsual(n.Name) })
	isCephReduced := s.Ceph != nil && (s.Ceph.Silent || s.Ceph.Up < s.Ceph.In || s.Ceph.Degraded > 0)
	switch p.Code {
	case cluster.NodeMemoryLow: // the other nodes run the guests of one that is off or in maintenance
		return lacksNode || slices.ContainsFunc(s.Nodes, func(n cluster.Node) bool { return n.HA == pve.HANodeMaintenance })
	case cluster.CephPoolNearFull, cluster.CephHealthWarning:
		return lacksNode || isCephReduced
	case cluster.StorageNearFull, cluster.StorageUnavailable:
		isInCeph := func(v cluster.Storage) bool { return v.Name == p.Object && v.InCeph() }
		return slices.ContainsFunc(s.Storages, isInCeph) && (lacksNode || isCephReduced)
	}
	return false
}

// offeredObjects returns each object of a warning, or nil if the state does not identify them.
func offeredObjects(s cluster.State, p cluster.Problem) (all []normal.Object) {
	o := objectOf(s, p)
	switch {
	case p.Code == cluster.GuestNotBackedUp:
		for _, named := range p.Guests[:min(len(p.Guests), maxGuestsInOffer)] {
			id, _ := pve.ParseGuestID(named.ID) // the verdict has made it
			all = append(all, normal.Object{VMID: id.VMID})
		}
		return all
	case o.Storage != "" && o.Storage != cluster.RootStorage:
		return storageObjects(s, p)
	case o.Storage != "" && o.Node == "":
		return nil
	case o.Serial != "" && p.OnlyAlert: // it can be the name of a device
		return nil
	}
	return []normal.Object{o}
}

// storageObjects returns the storage of a warning with its node. A shared storage has no node, unless only some nodes have lost it.
func storageObjects(s cluster.State, p cluster.Problem) (all []normal.Object) {
	c, found := lookup.First(StorageConditions(s), func(c StorageCondition) bool { return c.title() == p.Subject })
	if !found {
		return nil
	}
	if p.Code != cluster.StorageUnavailable || !c.Available {
		return []normal.Object{{Storage: c.Name, Node: c.Node}}
	}

	for _, node := range c.missing {
		all = append(all, normal.Object{Storage: c.Name, Node: node})
	}
	return all
}

// fullAbove returns the used share above which the object of a warning has a critical alert, or 0.
func fullAbove(s cluster.State, code cluster.Code, o normal.Object) float64 {
	var limit float64
	switch code {
	case cluster.ContainerDiskNearFull:
		if !s.Excuses(cluster.ContainerDiskFull, o) {
			limit = s.Headroom.ContainerDisks[o.VMID].FullAbove()
		}
	case cluster.VMDiskNearFull:
		limit = s.Normal.Limit(string(cluster.VMDiskFull), o)
	case cluster.ThinPoolMetadataNearFull: // also if that alert is off, because no threshold can be higher
		full, _ := normal.LimitOf(string(cluster.ThinPoolMetadataFull))
		limit = full.Base()
	case cluster.CephPoolNearFull:
		const highestThreshold = 0.99
		limit = min(s.Normal.Limit(string(cluster.StorageFull), normal.Object{}), highestThreshold)
	case cluster.StorageNearFull:
		holdsGuests := func(v cluster.Storage) bool { return v.Name == o.Storage && v.HasGuestDisks() }
		if o.Storage == cluster.RootStorage || slices.ContainsFunc(s.Storages, holdsGuests) {
			limit = s.Normal.Limit(string(cluster.StorageFull), o)
		}
	}

	if math.IsInf(limit, 1) {
		return 0
	}
	return limit
}

// MuteCommand returns the command that makes a general warning of Ceph normal, or "" for another problem. The alerts file could only
// switch off all these warnings.
func MuteCommand(s cluster.State, p cluster.Problem) string {
	if p.Code != cluster.CephHealthWarning || p.Check == "" || mayPass(s, p) {
		return ""
	}
	return "ceph health mute " + p.Check
}
