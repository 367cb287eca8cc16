package verdict

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// PoolPGs counts the placement groups of a Ceph pool by the flags in their states. It is zero if they were not read.
type PoolPGs struct {
	Total, Active, Clean, Degraded, Stale, Unknown int

	OfAllPools bool // the numbers are those of all pools together, as in the API of Proxmox VE
}

// PoolCondition returns the state of a pool of Ceph.
func PoolCondition(s cluster.State, pgs PoolPGs) Condition {
	ceph := s.Ceph
	inactive := pgs.Active < pgs.Total || pgs.Stale > 0
	hasFault := inactive || pgs.Clean < pgs.Total
	hasInactivePG := inactive && (!pgs.OfAllPools || pgs.Active == 0)
	isOfUnknownPool := hasFault && pgs.OfAllPools && pgs.Degraded < pgs.Total

	switch {
	case !ceph.Runs() || pgs.Total == 0:
		return Condition{cluster.Unknown, "unknown"}
	case ceph.StopsIO(), hasInactivePG && ceph.BlockedPGs() > 0:
		return Condition{cluster.Critical, "I/O is blocked"}
	case ceph.HasCheck(cephhealth.OSDFull):
		return Condition{cluster.Critical, "an OSD in Ceph is full"}
	case isOfUnknownPool:
		return Condition{cluster.Info, "may be affected"}
	case pgs.Degraded > 0:
		return Condition{cluster.Warning, "too few copies"}
	case pgs.Unknown+pgs.Stale > 0 || s.HasUnreachedOSD():
		return Condition{cluster.Unknown, "unknown"}
	case ceph.HasCheck(cephhealth.PoolFull):
		return Condition{cluster.Unknown, "may be full"}
	case inactive:
		return Condition{cluster.Info, "peering"}
	case pgs.Clean < pgs.Total:
		return Condition{cluster.Info, "data moves"}
	case ceph.HasCheck(cephhealth.PoolNearFull, cephhealth.PoolBackfillFull, cephhealth.ObjectUnfound, cephhealth.PGDamaged, cephhealth.SlowOps):
		return Condition{cluster.Info, "active"} // not OK: the checks do not name their pool, so it can be this one
	}
	return Condition{cluster.OK, "active"}
}

// CephNetworkCondition returns the state of a node's connection to a Ceph network, as SourceNode sees it. own is what SourceNode reports about that
// network, and problems are those of the Health.
func CephNetworkCondition(s cluster.State, own cluster.Network, node string, problems []cluster.Problem) Condition {
	isDown := func(node string) bool { return isCutOff(problems, node, own.Name) }
	peer, probed := lookup.First(own.Peers, func(p cluster.NetworkPeer) bool { return p.Node == node })

	switch {
	case isDown(node), node == own.Node && own.Fault != "":
		return Condition{cluster.Critical, "down"}
	case node == own.Node:
		return Condition{}
	case !probed && s.Ceph.Runs() && !hasCephDaemon(s, node):
		return Condition{cluster.Info, "not probed"}
	case !probed || own.Fault != "" || isDown(own.Node):
		return Condition{cluster.Unknown, "unknown"}
	case peer.Unreachable && s.IsOffline(node):
		return Condition{cluster.Critical, "no answer"}
	case peer.Unreachable:
		return Condition{cluster.Warning, "no answer"}
	case s.HasOldAnswer(peer):
		return Condition{cluster.Unknown, "unknown"}
	case peer.OnlySmall:
		return Condition{cluster.Warning, "loses large packets"}
	}

	// An alert about this network fires, and its fault may affect this node. So the connection is shown as up, but not as OK.
	if _, fires := worstAlert(s, func(a cluster.Alert) bool { return a.Network == own.Name && !a.Repaired }); fires {
		return Condition{cluster.Info, "up"}
	}
	return Condition{cluster.OK, "up"}
}

func hasCephDaemon(s cluster.State, node string) bool {
	return slices.Contains(s.Ceph.MonNodes, node) || slices.ContainsFunc(s.Ceph.OSDs, func(o pve.OSD) bool { return o.Node == node })
}

// isCutOff reports whether a problem says that a network of Ceph is down on a node.
func isCutOff(problems []cluster.Problem, node, network string) bool {
	return slices.ContainsFunc(problems, func(p cluster.Problem) bool {
		affects := p.Code == cluster.CephNetworkOutage || p.Subject == node
		return affects && p.Network == network
	})
}

// cutOffCondition returns the state of a running guest whose node is cut off from Ceph's public network. It returns zero if the node is not
// cut off, or if the guest is known to have no disks in Ceph.
func cutOffCondition(s cluster.State, g pve.Guest, problems []cluster.Problem) Condition {
	if !isCutOff(problems, g.Node, cluster.CephPublicNetwork) {
		return Condition{}
	}
	storages, known := disksOn(s, g)
	if !known {
		return Condition{cluster.Unknown, "may hang"}
	}
	if slices.ContainsFunc(storages, func(name string) bool { return s.Failover.Storages[name].InOwnCeph() }) {
		return Condition{cluster.Critical, "Ceph network is down"}
	}
	return Condition{}
}
