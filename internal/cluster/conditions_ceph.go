package cluster

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// PoolPGs counts the placement groups of a Ceph pool by the flags in their states. It is zero if they were not read.
type PoolPGs struct{ Total, Active, Clean, Degraded, Stale, Unknown int }

// PoolCondition returns the state of a pool of Ceph.
func (s State) PoolCondition(pgs PoolPGs) Condition {
	ceph := s.Ceph
	inactive := pgs.Active < pgs.Total || pgs.Stale > 0

	switch {
	case !ceph.Runs() || pgs.Total == 0:
		return Condition{Unknown, "unknown"}
	case ceph.stopsIO(), inactive && ceph.BlockedPGs() > 0:
		return Condition{Critical, "I/O is blocked"}
	case ceph.hasCheck(cephhealth.OSDFull):
		return Condition{Critical, "an OSD in Ceph is full"}
	case pgs.Degraded > 0:
		return Condition{Warning, "too few copies"}
	case pgs.Unknown+pgs.Stale > 0 || s.HasUnreachedOSD():
		return Condition{Unknown, "unknown"}
	case ceph.hasCheck(cephhealth.PoolFull):
		return Condition{Unknown, "may be full"}
	case inactive:
		return Condition{Info, "peering"}
	case pgs.Clean < pgs.Total:
		return Condition{Info, "data moves"}
	case ceph.hasCheck(cephhealth.PoolNearFull, cephhealth.PoolBackfillFull, cephhealth.ObjectUnfound, cephhealth.PGDamaged, cephhealth.SlowOps):
		return Condition{Info, "active"} // not OK: the checks do not name their pool, so it can be this one
	}
	return Condition{OK, "active"}
}

// HasUnreachedOSD reports whether Ceph counts an OSD of an offline node as up, as in the first seconds after the loss. A node that
// is a member of corosync still runs, and so can its OSDs.
func (s State) HasUnreachedOSD() bool {
	isUnreached := func(o pve.OSD) bool { return o.Up && s.isOffline(o.Node) && !s.isOnlyInCorosync(o.Node) }
	return s.Ceph.Runs() && slices.ContainsFunc(s.Ceph.OSDs, isUnreached)
}

// CephNetworkCondition returns the state of a node's connection to a Ceph network, as Reader sees it. own is what Reader reports about that
// network, and problems are those of the Verdict.
func (s State) CephNetworkCondition(own Network, node string, problems []Problem) Condition {
	isDown := func(node string) bool { return isCutOff(problems, node, own.Name) }
	peer, probed := find(own.Peers, func(p NetworkPeer) bool { return p.Node == node })

	switch {
	case isDown(node), node == own.Node && own.Fault != "":
		return Condition{Critical, "down"}
	case node == own.Node:
		return Condition{}
	case !probed && s.Ceph.Runs() && !s.hasCephDaemon(node):
		return Condition{Info, "not probed"}
	case !probed || own.Fault != "" || isDown(own.Node):
		return Condition{Unknown, "unknown"}
	case peer.Unreachable && s.isOffline(node):
		return Condition{Critical, "no answer"}
	case peer.Unreachable:
		return Condition{Warning, "no answer"}
	case s.hasOldAnswer(peer):
		return Condition{Unknown, "unknown"}
	case peer.OnlySmall:
		return Condition{Warning, "loses large packets"}
	}

	// An alert about this network fires, and its fault may affect this node. So the connection is shown as up, but not as OK.
	if _, fires := s.worstAlert(func(a Alert) bool { return a.Network == own.Name && !a.Repaired }); fires {
		return Condition{Info, "up"}
	}
	return Condition{OK, "up"}
}

func (s State) hasCephDaemon(node string) bool {
	return slices.Contains(s.Ceph.MonNodes, node) || slices.ContainsFunc(s.Ceph.OSDs, func(o pve.OSD) bool { return o.Node == node })
}

// isCutOff reports whether a problem says that a network of Ceph is down on a node.
func isCutOff(problems []Problem, node, network string) bool {
	return slices.ContainsFunc(problems, func(p Problem) bool {
		affects := p.Code == CephNetworkOutage || p.Subject == node
		return affects && p.network == network
	})
}

// cutOffCondition returns the state of a running guest whose node is cut off from Ceph's public network. It returns zero if the node is not
// cut off, or if the guest is known to have no disks in Ceph.
func (s State) cutOffCondition(g pve.Guest, problems []Problem) Condition {
	if !isCutOff(problems, g.Node, CephPublicNetwork) {
		return Condition{}
	}
	storages, known := s.disksOn(g)
	if !known {
		return Condition{Unknown, "may hang"}
	}
	if slices.ContainsFunc(storages, func(name string) bool { return s.Failover.Storages[name].InOwnCeph() }) {
		return Condition{Critical, "Ceph network is down"}
	}
	return Condition{}
}
