package cluster

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// affectedGuests lists the guests in a critical state, such as those on a blocked storage. It leaves out a guest that one of the problems
// names. It returns one problem for each state, the one with the most guests first.
func affectedGuests(problems []Problem, guests []GuestCondition) (all []Problem) {
	named := GuestsNamedBy(problems)
	byState := map[string][]Guest{}
	for _, g := range guests {
		if g.Severity == Critical && !named[g.SID()] {
			byState[g.Text] = append(byState[g.Text], guestOf(g.Guest))
		}
	}

	for _, state := range slices.Sorted(maps.Keys(byState)) {
		text := "Affected (" + state + "): " + human.Count(len(byState[state]), "guest")
		all = append(all, Problem{Severity: Critical, Text: text, Guests: byState[state]})
	}
	slices.SortStableFunc(all, func(a, b Problem) int { return len(b.Guests) - len(a.Guests) })
	return all
}

// GuestsWithoutStorage returns the guests that run on Reader and have disks on a storage that does not work. A Ceph storage does not count
// merely because the monitors do not answer, since a running guest needs only the OSDs.
func (s State) GuestsWithoutStorage() (all []pve.Guest) {
	critical := s.criticalStorages()
	networks := s.cephNetworkProblems()
	if s.Ceph != nil && s.Ceph.Silent {
		critical = slices.DeleteFunc(critical, func(c StorageCondition) bool { return c.inCeph() })
	}
	if len(critical) == 0 && len(networks) == 0 {
		return nil
	}

	for _, g := range s.Running(s.Reader) {
		disks, _ := s.diskCondition(g, critical)
		if disks.Severity == Critical || s.cutOffCondition(g, networks).Severity == Critical {
			all = append(all, g)
		}
	}
	return all
}

// GuestsOnSilentCeph returns the guests that run on Reader with disks in Ceph while the monitors do not answer. It is unknown whether these
// guests work: they hang if an OSD is down too, and only the monitors report the state of the OSDs.
func (s State) GuestsOnSilentCeph() (all []pve.Guest) {
	if s.Ceph == nil || !s.Ceph.Silent {
		return nil
	}

	inCeph := slices.DeleteFunc(s.criticalStorages(), func(c StorageCondition) bool { return !c.inCeph() })
	for _, g := range s.Running(s.Reader) {
		if disks, _ := s.diskCondition(g, inCeph); disks.Severity == Critical {
			all = append(all, g)
		}
	}
	return all
}

// watchdogResetDelay is the time from the last status of an HA agent until the watchdog has reset its node: the timeout of 60 s, plus one
// round of the agent.
const watchdogResetDelay = 70 * time.Second

// GuestsBeforeReset returns the guests that run on a node whose watchdog is about to reset it, because it has no quorum.
func (s State) GuestsBeforeReset(node string) []pve.Guest {
	agent, _ := find(s.Agents, func(l pve.HALRM) bool { return l.Node == node })
	// An agent in maintenance mode closes its watchdog when its last HA guest has left, but keeps the state "maintenance". So that state
	// does not show whether the watchdog is armed.
	isCertain := agent.State != "" && agent.State != pve.LRMInMaintenance
	isArmed := isCertain && agent.State.MayHaveWatchdog() && s.At.Sub(agent.Updated) < watchdogResetDelay
	if !isArmed || !s.isKnownWithoutQuorum(node) {
		return nil
	}
	return s.Running(node)
}

// isKnownWithoutQuorum reports whether a node is known to run without quorum. A node that Reader does not reach could also be off, or have
// quorum with other nodes. So for such a node, the pager must report both that its exporter answers and that the cluster has lost quorum.
func (s State) isKnownWithoutQuorum(node string) bool {
	if s.Quorate == nil || *s.Quorate {
		return false
	}
	if n, _ := s.Node(node); n.Online || node == s.Reader {
		return true
	}

	isOutage := func(a Alert) bool { return a.Code == ClusterQuorumLost && a.Firing }
	return s.Pager != nil && slices.Contains(s.Pager.Sight.Answering, node) && slices.ContainsFunc(s.Pager.Alerts, isOutage)
}

// resetProblems returns a problem for each node that is about to reset itself while it runs guests.
func (s State) resetProblems() (all []Problem) {
	group := &nodeGroup{"nodes reset themselves unless quorum returns", func(n int) string { return "their reset stops " + human.Count(n, "guest") }}
	for _, n := range s.Nodes {
		p := Problem{Code: ClusterQuorumLost, Severity: Critical, Subject: n.Name, Cause: quorumLost(), group: group}
		for _, g := range s.GuestsBeforeReset(n.Name) {
			p.Guests = append(p.Guests, guestOf(g))
		}
		if p.Guests != nil {
			p.Text = n.Name + " resets itself unless quorum returns, which stops " + human.Count(len(p.Guests), "guest")
			all = append(all, p)
		}
	}
	return all
}
