package cluster

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// An exporter sees paths and USB devices only on its own node. So it says whether a guest starts there, and which issues depend on
// the same answer of other exporters. The alert rules join the two.

// NeededNodes says when an issue does not apply: if the guest can start on at least Needed of the Nodes. An issue without Nodes
// always applies.
type NeededNodes struct {
	Nodes  []string
	Needed int
}

// Unless returns the condition of all issues with a code.
func (g GuestForecast) Unless(code Code) (c NeededNodes) {
	for _, i := range g.Reasons {
		if i.Code != code || i.Accepted {
			continue
		}
		if i.Unless.Nodes == nil {
			return NeededNodes{}
		}
		c = i.Unless
	}
	return c
}

// unseenIssue says why it is unknown whether a node meets a need.
func (r *failover) unseenIssue(node string, n pve.Need) FailoverIssue {
	issue := unknownIssue(fmt.Sprintf("it is not known whether %s has %s", node, n.Name))
	switch self := r.Failover.Self; {
	case self == "": // a command
	case pve.SandboxHides(r.Failover.HostPath(node, n)):
		issue.Text = fmt.Sprintf("the sandbox of the exporter hides whether %s has %s", node, n.Name)
		issue.hidden = true
	case self != node:
		issue.Text = fmt.Sprintf("only the exporter of %s checks whether that node has %s", node, n.Name)
		issue.remote = true
	}
	return issue
}

// MayNeedLocalRead is false if no forecast has a GuestForecast.Here. The other exporters then have the same forecast.
func (s State) MayNeedLocalRead() bool {
	if s.Failover == nil {
		return false
	}
	for _, needs := range s.Failover.Guests {
		if mayNeedLocalRead(s.Failover, needs) {
			return true
		}
	}
	return false
}

func mayNeedLocalRead(f *pve.Failover, needs pve.GuestNeeds) bool {
	return slices.ContainsFunc(needs.Needs, func(n pve.Need) bool {
		switch n.Kind {
		case pve.NeedVolume, pve.NeedStorage, pve.NeedBridge, pve.NeedPCI, pve.NeedUSB:
			return false
		case pve.NeedFile:
			return f.HostPath(f.Self, n) != ""
		}
		return true
	})
}

// outcomeHere returns GuestForecast.Here.
func (r *failover) outcomeHere(v *service, needs pve.GuestNeeds) Outcome {
	self, isLeft := find(r.survivors, func(t *target) bool { return t.Name == r.Failover.Self })
	if !isLeft || !mayNeedLocalRead(r.Failover, needs) {
		return ""
	}
	if a := r.try(v, needs, self); a.needsLocalRead {
		return a.outcome()
	}
	return ""
}

func (r *failover) noteRemote(a attempt) {
	hasRemoteIssue := slices.ContainsFunc(a.issues, func(i FailoverIssue) bool { return i.remote })
	if hasRemoteIssue {
		hasOtherIssue := slices.ContainsFunc(a.issues, func(i FailoverIssue) bool { return !i.remote })
		r.remote[a.on.Name] = !hasOtherIssue
	}
}

// simulateWithNeededNodes plays the start, and adds NeededNodes to each issue that other exporters can disprove.
func (r *failover) simulateWithNeededNodes(v *service, needs pve.GuestNeeds, first *target) attempt {
	clear(r.remote)
	start := r.simulateStart(v, needs, first)
	if len(r.remote) == 0 {
		return start
	}

	asked := slices.Sorted(maps.Keys(r.remote))
	var possible []string // the asked nodes on which nothing else prevents the start
	for _, node := range asked {
		if r.remote[node] {
			possible = append(possible, node)
		}
	}

	// disproves reports whether all issues with the code disappear if these nodes have what only their exporters can see.
	disproves := func(nodes []string, code Code) bool {
		replay := *r
		replay.assumed = nodes
		return !slices.ContainsFunc(replay.simulateStart(v, needs, first).issues, func(i FailoverIssue) bool { return i.Code == code })
	}

	for i, issue := range start.issues {
		switch {
		case !disproves(asked, issue.Code): // the issue applies whatever the other exporters see
		case issue.Code == FailoverUnknown: // the outcome is known when all of them have answered
			start.issues[i].Unless = NeededNodes{Nodes: asked, Needed: len(asked)}
		case len(possible) > 0:
			needed := len(possible) // fewer are enough if HA relocates the guest several times
			for needed > 1 && disproves(possible[:needed-1], issue.Code) {
				needed--
			}
			start.issues[i].Unless = NeededNodes{Nodes: possible, Needed: needed}
		}
	}
	return start
}
