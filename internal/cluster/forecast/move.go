package forecast

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A Start says whether a guest can start on a node after it has moved there with its local disks.
type Start struct {
	// Obstacles are the reasons why the guest does not start; memory is not checked. If it is unknown whether the node supports the
	// architecture of the guest, that is an obstacle too.
	Obstacles []Issue
	// Unknown is true if the answer depends on something that was not read.
	Unknown bool
	// Unread says what was not read about the needs of the guest.
	Unread []string
	// LosesCPUFeatures is for a VM with the CPU type host or max. It names the features of the current CPU that the target lacks. Proxmox
	// VE migrates such a VM anyway, and its programs can then crash.
	LosesCPUFeatures string
	// UnknownCPU is true if the VM has the CPU type host or max, and the CPU of one of the two nodes was not read. Unknown is then true
	// too.
	UnknownCPU bool
}

// StartOn returns whether a guest can start on another node. s.Failover must contain the needs of the guest.
func StartOn(s cluster.State, g pve.Guest, node string) Start {
	return newForecaster(s).startOn(g, node)
}

// Starter returns StartOn for a state, for callers that ask about many guests.
func Starter(s cluster.State) func(g pve.Guest, node string) Start { return newForecaster(s).startOn }

func (f *forecaster) startOn(g pve.Guest, node string) Start {
	s := f.State
	r := &failover{forecaster: f, remote: map[string]bool{}, copiesDisks: true}
	n, _ := s.Node(node)
	t, isUsable := lookup.First(r.targets, func(t target) bool { return t.Name == node })
	if !isUsable { // a guest without HA can move to a node in maintenance mode
		t = target{Node: n, offer: s.Failover.Nodes[node]}
	}
	if f.services[g.SID()] == nil {
		t.agent = nil
		t.offer.NoWatchdog = false
	}

	var forecast Start
	needs := s.Failover.Guests[g.VMID]
	if g.MovesLive() {
		needs.Needs = slices.DeleteFunc(slices.Clone(needs.Needs), pve.Need.IsCloudInitSnippet)
		if needs.RunningMachine != "" && t.offer.Machine != nil {
			needs.Machine = needs.RunningMachine
		}
	}
	a := r.try(&service{HAService: pve.HAService{SID: g.SID(), Node: g.Node}, guest: g}, needs, &t)
	for _, i := range a.issues {
		if i.outcome == OutcomeUnknown {
			forecast.Unknown = true
			forecast.Unread = append(forecast.Unread, i.Text)
		}
		if i.outcome == StaysOff || i.IsOfArchitecture() {
			i.Accepted = s.IsAccepted(i.Code, g.SID())
			forecast.Obstacles = append(forecast.Obstacles, i)
		}
	}

	if needs.HostCPU == "" {
		return forecast
	}

	own := s.Failover.Nodes[g.Node].CPU
	forecast.UnknownCPU = own.Model == "" || t.offer.CPU.Model == ""
	forecast.Unknown = forecast.Unknown || forecast.UnknownCPU
	if !slices.ContainsFunc(a.issues, Issue.IsOfArchitecture) {
		forecast.LosesCPUFeatures = lostFeatures(own, t.offer.CPU)
	}
	return forecast
}

// IsOfArchitecture reports whether the issue is that the node has, or may have, another CPU architecture than the guest.
func (i Issue) IsOfArchitecture() bool {
	return i.Code == cluster.OtherArchitecture || i.unseenArchitecture
}

// failedMoves returns the reasons why an HA guest cannot migrate to the node that the HA manager chooses. The HA manager tries another node
// after a failed start, but after a failed migration it chooses the same node again and again. If it can choose among several nodes and the
// guest may start on one of them, the only reason that is reported is a different architecture.
func (f *forecaster) failedMoves(g Guest) (all []Issue) {
	for _, node := range g.choices {
		for _, i := range f.startOn(f.services[g.ID].guest, node).Obstacles {
			nodeLacksSomething := slices.Contains([]cluster.Code{
				cluster.BridgeMissing, cluster.CPUMissing, cluster.QEMUTooOld, cluster.StorageMissing, cluster.HAAgentDown,
			}, i.Code)
			isSure := len(g.choices) == 1 || g.Outcome == StaysOff
			isNew := !slices.ContainsFunc(all, func(have Issue) bool { return have.Code == i.Code })
			surelyLacks := nodeLacksSomething && isSure
			failsMove := i.Code == cluster.OtherArchitecture || surelyLacks
			if isNew && !i.Accepted && failsMove {
				all = append(all, i)
			}
		}
	}
	return all
}

// RuleAgainst says why the HA rules do not allow a guest on a node, or returns "" if they do. The HA manager would ignore a request to move
// the guest there, or move it back. Rules that the HA manager drops because they conflict are ignored.
func RuleAgainst(s cluster.State, configured []pve.HARule, sid, node string) string {
	rules := compileRules(configured, s.NodeNames())
	// The resources that are kept together with the guest move with it, so their rules count too.
	for _, moved := range slices.Concat([]string{sid}, rules.together[sid]) {
		if why := nodeRuleAgainst(s, rules, moved, node); why != "" {
			return why
		}
		if why := negativeRuleAgainst(s, rules, moved, node); why != "" {
			return why
		}
	}
	return ""
}

// nodeRuleAgainst says why a node affinity rule that names a resource does not allow it on a node, or returns "".
func nodeRuleAgainst(s cluster.State, rules haRules, sid, node string) string {
	r := rules.nodes[sid]
	if r == nil || !slices.Contains(r.Resources, sid) {
		return ""
	}

	switch _, allowed := r.Nodes[node]; {
	case allowed:
	case r.Avoids():
		return fmt.Sprintf("the HA rule %s keeps %s away from %s", r.Name, s.NamedGuest(sid), node)
	case r.Strict.V:
		allowedNodes := slices.SortedFunc(maps.Keys(r.Nodes), human.CompareNames)
		return fmt.Sprintf("the HA rule %s allows %s only on %s", r.Name, s.NamedGuest(sid), strings.Join(allowedNodes, ", "))
	}
	return ""
}

// negativeRuleAgainst names the negative affinity rule that keeps a resource apart from another one on a node, or returns "".
func negativeRuleAgainst(s cluster.State, rules haRules, sid, node string) string {
	for _, r := range indexRules(rules.negative)[sid] {
		for _, other := range r.Resources {
			if v, _ := s.HA.Service(other); other != sid && v.Node == node && v.State != pve.HAServiceStopped {
				return fmt.Sprintf("the HA rule %s keeps %s apart from %s, which is on %s", r.Name, s.NamedGuest(sid), s.NamedGuest(other), node)
			}
		}
	}
	return ""
}
