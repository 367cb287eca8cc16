package forecast

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// An exporter can read paths and USB devices only on its own node, so no exporter has the whole forecast for a guest that needs them. Each
// publishes two things: whether the guest can start on its own node (Guest.Here), and which issues depend on that answer from other
// nodes (NeededNodes). The alert rules combine the two.

// NeededNodes says when an issue does not apply. The exporter of each of the Nodes reports whether the guest can start on its node. If at
// least Needed of them report that it can, the issue does not apply. An issue without Nodes always applies.
type NeededNodes struct {
	Nodes  []string
	Needed int
}

// Unless returns the condition under which the guest's issues with a code do not apply. It ignores accepted issues. The result is zero if
// one of the issues always applies.
func (g Guest) Unless(code cluster.Code) (c NeededNodes) {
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

// unseenIssue returns the issue for a need that was not read on a node. It records whether the exporter of that node can read it.
func (r *failover) unseenIssue(node string, n pve.Need) Issue {
	issue := unknownIssue(fmt.Sprintf("it is not known whether %s has %s", node, n.Name))
	switch self := r.Failover.Self; {
	case self == "": // a command makes the forecast, not an exporter
	case pve.SandboxHides(r.Failover.HostPath(node, n)):
		issue.Text = fmt.Sprintf("the sandbox of the exporter hides whether %s has %s", node, n.Name)
		issue.hidden = true
	case self != node:
		issue.Text = fmt.Sprintf("only the exporter of %s checks whether that node has %s", node, n.Name)
		issue.remote = true
	}
	return issue
}

// OtherExportersCheck reports whether the outcome of some losses is unknown, and only because of paths or devices that the exporters of
// other nodes check.
func OtherExportersCheck(losses []Loss) bool {
	isUnchecked := func(i Issue) bool { return i.Code == cluster.FailoverUnknown && !i.Accepted && !i.remote }
	hasUnchecked := func(g Guest) bool { return g.HA && slices.ContainsFunc(g.Reasons, isUnchecked) }

	hasUnknown := false
	for _, l := range losses {
		if l.Unknown == "" {
			continue
		}
		if !l.onlyGuestsUnknown || slices.ContainsFunc(l.Guests, hasUnchecked) {
			return false
		}
		hasUnknown = true
	}
	return hasUnknown
}

// MayNeedLocalRead reports whether a guest may need something that only the exporter of each node can read, such as a path. If not, no
// forecast has a Guest.Here, and all exporters have the same forecast.
func MayNeedLocalRead(s cluster.State) bool {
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

// outcomeHere returns the outcome of a start on the node of this exporter. It returns "" if the guest needs nothing local there, because
// every exporter can then compute that outcome. It also returns "" if this node is not among the survivors.
func (r *failover) outcomeHere(v *service, needs pve.GuestNeeds) Outcome {
	self, isLeft := lookup.First(r.survivors, func(t *target) bool { return t.Name == r.Failover.Self })
	if !isLeft || !mayNeedLocalRead(r.Failover, needs) {
		return ""
	}
	if a := r.try(v, needs, self); a.needsLocalRead {
		return a.outcome()
	}
	return ""
}

// noteRemote adds the target of an attempt to r.remote if the start depends on the exporter of that target. That is so if the guest needs a
// path or device that this exporter cannot read there.
func (r *failover) noteRemote(a attempt) {
	hasRemoteIssue := slices.ContainsFunc(a.issues, func(i Issue) bool { return i.remote })
	if hasRemoteIssue {
		hasOtherIssue := slices.ContainsFunc(a.issues, func(i Issue) bool { return !i.remote })
		r.remote[a.on.Name] = !hasOtherIssue
	}
}

// simulateWithNeededNodes simulates the start, and sets Unless on each issue that the exporters of other nodes can disprove. It finds these
// issues by simulating the start again, with the assumption that those nodes have what the guest needs.
func (r *failover) simulateWithNeededNodes(v *service, needs pve.GuestNeeds, first *target) attempt {
	clear(r.remote)
	start := r.simulateStart(v, needs, first)
	if len(r.remote) == 0 {
		return start
	}

	asked := slices.SortedFunc(maps.Keys(r.remote), human.CompareNames)
	var possible []string // the asked nodes on which nothing else prevents the start
	for _, node := range asked {
		if r.remote[node] {
			possible = append(possible, node)
		}
	}

	// disproves reports whether all issues with the code disappear if these nodes have what only their exporters can see.
	disproves := func(nodes []string, code cluster.Code) bool {
		replay := *r
		replay.assumed = nodes
		return !slices.ContainsFunc(replay.simulateStart(v, needs, first).issues, func(i Issue) bool { return i.Code == code })
	}

	for i, issue := range start.issues {
		switch {
		case !disproves(asked, issue.Code): // the issue applies whatever the other exporters see
		case issue.Code == cluster.FailoverUnknown: // the outcome is known once the exporters of all asked nodes have answered
			start.issues[i].Unless = NeededNodes{Nodes: asked, Needed: len(asked)}
		case len(possible) > 0:
			// Find how many of the possible nodes must have what the guest needs. That can be fewer than all, because HA relocates a guest
			// after a failed start.
			needed := len(possible)
			for needed > 1 && disproves(possible[:needed-1], issue.Code) {
				needed--
			}
			start.issues[i].Unless = NeededNodes{Nodes: possible, Needed: needed}
		}
	}
	return start
}
