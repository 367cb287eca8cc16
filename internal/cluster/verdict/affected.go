package verdict

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/human"
)

// affectedGuests lists the guests in a critical state, such as those on a blocked storage. It leaves out a guest that one of the problems
// names. It returns one problem for each state, the one with the most guests first.
func affectedGuests(problems []cluster.Problem, guests []GuestCondition) (all []cluster.Problem) {
	named := GuestsNamedBy(problems)
	byState := map[string][]cluster.Guest{}
	for _, g := range guests {
		if g.Severity == cluster.Critical && !named[g.SID()] {
			byState[g.Text] = append(byState[g.Text], cluster.GuestOf(g.Guest))
		}
	}

	for _, state := range slices.Sorted(maps.Keys(byState)) {
		text := "Affected (" + state + "): " + human.Count(len(byState[state]), "guest")
		all = append(all, cluster.Problem{Severity: cluster.Critical, Text: text, Guests: byState[state]})
	}
	slices.SortStableFunc(all, func(a, b cluster.Problem) int { return len(b.Guests) - len(a.Guests) })
	return all
}

// watchedGuests returns the guests that run on SourceNode. For a remote state with quorum, it returns those of all online nodes.
func watchedGuests(s cluster.State) (all []pve.Guest) {
	if !s.Remote {
		return s.Running(s.SourceNode)
	}

	for _, g := range s.Guests {
		if g.IsOn() && hasCurrentStatus(s, g) {
			all = append(all, g)
		}
	}
	return all
}

// GuestsWithoutStorage returns the watched guests that run and have disks on a storage that does not work. A Ceph storage does not count
// merely because the monitors do not answer, since a running guest needs only the OSDs.
func GuestsWithoutStorage(s cluster.State) (all []pve.Guest) {
	critical := criticalStorages(s)
	networks := cephNetworkProblems(s)
	if s.Ceph != nil && s.Ceph.Silent {
		critical = slices.DeleteFunc(critical, func(c StorageCondition) bool { return c.InCeph() })
	}
	if len(critical) == 0 && len(networks) == 0 {
		return nil
	}

	for _, g := range watchedGuests(s) {
		disks, _ := diskCondition(s, g, critical)
		if disks.Severity == cluster.Critical || cutOffCondition(s, g, networks).Severity == cluster.Critical {
			all = append(all, g)
		}
	}

	// Without pvestatd, a guest can lack a status. It counts if it ran when it last had one.
	hanging := slices.DeleteFunc(critical, func(c StorageCondition) bool { return c.hangsOn == nil })
	for _, g := range s.Guests {
		if g.Activity() != pve.Unreported || !s.Watches(g.Node) {
			continue
		}
		if disks, _ := diskCondition(s, g, hanging); disks.Severity == cluster.Critical {
			all = append(all, g)
		}
	}
	return all
}

// A CephFault is a fault of Ceph that blocks the disks of guests, and has an alert of its own.
type CephFault string

// The faults of Ceph. TooFewOSDs stands for PGsInactive while no manager counts the placement groups.
const (
	PGsInactive CephFault = "pgs_inactive"
	TooFewOSDs  CephFault = "too_few_osds"
	IOPaused    CephFault = "ceph_paused"
	OSDIsFull   CephFault = "osd_full"
	NetworkDown CephFault = "ceph_network"
)

// CephFaultsOf returns the fault of Ceph that explains why each of some GuestsWithoutStorage hangs. It leaves out a guest that has lost
// another storage.
func CephFaultsOf(s cluster.State, guests []pve.Guest) map[pve.GuestID]CephFault {
	if len(guests) == 0 {
		return nil
	}

	blocking := blockingCephFault(s.Ceph)
	networks := cephNetworkProblems(s)
	outsideCeph := slices.DeleteFunc(criticalStorages(s), func(c StorageCondition) bool { return c.InCeph() })

	all := map[pve.GuestID]CephFault{}
	for _, g := range guests {
		switch other, _ := diskCondition(s, g, outsideCeph); {
		case other.Severity == cluster.Critical:
		case blocking != "":
			all[g.ID()] = blocking
		case isCutOff(networks, g.Node, cluster.CephPublicNetwork) && s.Ceph != nil && s.Ceph.Silent:
			all[g.ID()] = NetworkDown
		}
	}
	return all
}

func blockingCephFault(c *cluster.Ceph) CephFault {
	switch {
	case c.BlockedPGs() > 0:
		return PGsInactive
	case hasTooFewOSDs(c):
		return TooFewOSDs
	case c.StopsIO():
		return IOPaused
	case c.HasCheck(cephhealth.OSDFull):
		return OSDIsFull
	}
	return ""
}

// GuestsThatMayUseFullPool returns the watched guests that run with disks in Ceph while a pool is full. It returns none during another
// fault that blocks Ceph: a full OSD also makes the pools full.
func GuestsThatMayUseFullPool(s cluster.State) (all []pve.Guest) {
	if !s.Ceph.HasCheck(cephhealth.PoolFull) || blockingCephFault(s.Ceph) != "" {
		return nil
	}

	for _, g := range watchedGuests(s) {
		if storages, _ := disksOn(s, g); mayUseFullPool(s, storages) {
			all = append(all, g)
		}
	}
	return all
}

// LacksCeph reports whether SourceNode has no access to Ceph: its exporter reaches no monitor, and either Proxmox VE has lost a storage of
// RBD there too, or the network is down. The exporter alone may only lack its key.
func LacksCeph(s cluster.State) bool {
	if s.Remote || s.Ceph == nil || !s.Ceph.Silent {
		return false
	}

	isLost := func(v cluster.Storage) bool { return v.Node == s.SourceNode && v.Type == "rbd" && !v.Available }
	return slices.ContainsFunc(s.Storages, isLost) || isCutOff(cephNetworkProblems(s), s.SourceNode, cluster.CephPublicNetwork)
}

// GuestsOnSilentCeph returns the watched guests that run with disks in Ceph while the monitors do not answer. It is unknown whether these
// guests work: they hang if an OSD is down too, and only the monitors report the state of the OSDs.
func GuestsOnSilentCeph(s cluster.State) (all []pve.Guest) {
	if s.Ceph == nil || !s.Ceph.Silent {
		return nil
	}

	inCeph := slices.DeleteFunc(criticalStorages(s), func(c StorageCondition) bool { return !c.InCeph() })
	for _, g := range watchedGuests(s) {
		if disks, _ := diskCondition(s, g, inCeph); disks.Severity == cluster.Critical {
			all = append(all, g)
		}
	}
	return all
}

// watchdogResetDelay is the time from the last status of an HA agent until the watchdog has reset its node: the timeout of 60 s, plus one
// round of the agent.
const watchdogResetDelay = 70 * time.Second

// GuestsBeforeReset returns the guests that run on a node whose watchdog is about to reset it, because it has no quorum.
func GuestsBeforeReset(s cluster.State, node string) []pve.Guest {
	agent, _ := lookup.First(s.Agents, func(l pve.HALRM) bool { return l.Node == node })
	// An agent in maintenance mode closes its watchdog when its last HA guest has left, but keeps the state "maintenance". So that state
	// does not show whether the watchdog is armed.
	isCertain := agent.State != "" && agent.State != pve.LRMInMaintenance
	isArmed := isCertain && agent.State.MayHaveWatchdog() && s.At.Sub(agent.Updated) < watchdogResetDelay
	if !isArmed || !isKnownWithoutQuorum(s, node) {
		return nil
	}
	return s.Running(node)
}

// isKnownWithoutQuorum reports whether a node is known to run without quorum. A node that SourceNode does not reach could also be off, or have
// quorum with other nodes. So for such a node, the pager must report both that its exporter answers and that the cluster has lost quorum.
func isKnownWithoutQuorum(s cluster.State, node string) bool {
	if s.Quorate == nil || *s.Quorate {
		return false
	}
	if n, _ := s.Node(node); n.Online || node == s.SourceNode {
		return true
	}
	return slices.Contains(s.Observed.WithoutQuorum, node)
}

// resetProblems returns a problem for each node that is about to reset itself while it runs guests.
func resetProblems(s cluster.State) (all []cluster.Problem) {
	group := &cluster.NodeGroup{Nodes: "nodes reset themselves unless quorum returns", Guests: func(n int) string {
		return "their reset stops " + human.Count(n, "guest")
	}}
	for _, n := range s.Nodes {
		p := cluster.Problem{
			Code:     cluster.ClusterQuorumLost,
			Severity: cluster.Critical,
			Subject:  n.Name,
			Cause:    quorumLost(),
			Group:    group,
		}
		for _, g := range GuestsBeforeReset(s, n.Name) {
			p.Guests = append(p.Guests, cluster.GuestOf(g))
		}
		if p.Guests != nil {
			p.Text = n.Name + " resets itself unless quorum returns, which stops " + human.Count(len(p.Guests), "guest")
			all = append(all, p)
		}
	}
	return all
}
