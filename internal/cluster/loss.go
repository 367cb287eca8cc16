package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A Loss says whether the cluster continues to work if a node fails now: it keeps quorum, Ceph keeps its data available,
// and the HA guests start on other nodes.
type Loss struct {
	Node     string          // the node that fails; for a larger Failure, all its nodes and OSDs
	Reasons  []Problem       // what would stop working; none if the cluster survives the loss
	Unknown  string          // what could not be read, if that leaves the answer open; otherwise ""
	Guests   []GuestForecast // the guests that should run on the node
	Accepted []Problem       // problems of guests that may not start, which users have accepted
	// AlsoUnknown takes the place of Unknown if there are Reasons: it says what could not be read, and Unknown is "". It matters if users
	// accept all Reasons, because the answer is then open again.
	AlsoUnknown string

	onlyGuestsUnknown bool // Unknown is only about what guests need
}

// Losses returns the Loss of each online node. It returns nil without quorum, and in a cluster of one node.
func (s State) Losses() (all []Loss) {
	if !s.HasQuorum() || len(s.Nodes) == 1 {
		return nil
	}
	f := s.newForecaster()
	for _, n := range s.Nodes {
		if n.Online {
			all = append(all, f.loss(s.NodeFailure(n.Name)))
		}
	}
	return all
}

// Loss returns what happens if one node fails.
func (s State) Loss(node string) Loss { return s.Forecast(s.NodeFailure(node)) }

// clusterLoss says what a failure does to quorum, Ceph and the HA manager, and what is unknown.
func (s State) clusterLoss(f Failure, hasHAGuests bool) (reasons []Problem, unknown string) {
	for _, part := range []struct {
		name  Part
		known bool
	}{
		{PartVotes, s.Votes != nil},
		{PartCeph, s.Ceph != nil},
		{PartHA, s.HA != nil},
		{PartNodes, s.Guests != nil},
	} {
		if !part.known && unknown == "" {
			unknown = s.unread(part.name)[0].Text
		}
	}

	if s.Votes != nil {
		lost, unsure := s.QuorumLoss(f.Nodes...)
		reasons = lost
		unknown = cmp.Or(unknown, unsure)
	}
	if s.Ceph != nil {
		lost, unsure := s.CephLoss(f)
		reasons = append(reasons, lost...)
		unknown = cmp.Or(unknown, unsure)
	}
	if hasHAGuests {
		reasons = append(reasons, s.haLoss(f)...)
	}

	if n, silent := s.silentNode(); silent && unknown == "" && len(s.HA.Services) > 0 {
		unknown = n.silence()
	}
	return reasons, unknown
}

// haLoss returns a problem if HA is disarmed or has no master, so that it would not restart the guests of the failed nodes.
func (s State) haLoss(f Failure) []Problem {
	why := s.haInactive()
	if why == "" {
		return nil
	}
	return []Problem{{Text: fmt.Sprintf("%s and would not restart the guests of %s", why, strings.Join(f.Nodes, ", ")),
		Fix: "`ha-manager status` shows the state, and `ha-manager crm-command arm-ha` arms HA", Accept: AcceptHA, Code: HAWouldNotRestart}}
}

// memoryShortage returns a problem if guests do not fit on the nodes that remain after a loss, however HA places them.
func (s State) memoryShortage(guests []pve.Guest, lost []string) []Problem {
	if _, silent := s.silentNode(); silent || len(guests) == 0 { // if pvestatd hangs on a node, its free memory is unknown
		return nil
	}
	s.Nodes = slices.DeleteFunc(slices.Clone(s.Nodes), func(n Node) bool { return slices.Contains(lost, n.Name) })
	return s.Memory(guests, "", "stop a guest, or add memory")
}

// WithMemory lists guests with the memory that they need: vm:100 (mail) with 2.0 GiB.
func WithMemory(guests []pve.Guest) string {
	var all []string
	for _, g := range guests {
		all = append(all, fmt.Sprintf("%s with %s", g, human.Size(g.MemoryNeeded())))
	}
	return strings.Join(all, ", ")
}

// Memory returns a problem if guests do not fit into the free memory of the nodes other than except, or if that is unknown. fix is the
// advice to the user.
func (s State) Memory(guests []pve.Guest, except, fix string) []Problem {
	left := s.Homeless(guests, except)
	// A node whose memory is unknown matters only if the guests do not fit into the memory that is known.
	var targets []Node
	for _, n := range s.Nodes {
		if len(left) > 0 && n.Name != except && n.Usable() {
			targets = append(targets, n)
		}
	}
	if unknown := UnknownMemory(guests, targets...); unknown != "" {
		return []Problem{{Text: unknown, Fix: "try again in a minute", Accept: AcceptMemory, Code: NotEnoughMemory}}
	}

	if len(left) == 0 {
		return nil
	}
	var free []string
	rooms := s.freeMemoryByNode()
	for _, n := range s.Nodes {
		if n.Name != except && n.Usable() {
			free = append(free, fmt.Sprintf("%s on %s", human.Size(rooms[n.Name]), n.Name))
		}
	}
	if free == nil {
		free = []string{"none"}
	}
	return []Problem{{Text: "no other node has enough memory for " + WithMemory(left),
		Fix: "free: " + strings.Join(free, ", ") + "; " + fix, Accept: AcceptMemory, Code: NotEnoughMemory}}
}

// classifyLosses returns the nodes whose loss the cluster does not survive, and those for which that is unknown. why says what could not be
// read for the first node in unknown.
func classifyLosses(losses []Loss) (notTolerated, unknown []string, why string) {
	for _, l := range losses {
		if len(l.Reasons) > 0 {
			notTolerated = append(notTolerated, l.Node)
		} else if l.Unknown != "" {
			unknown = append(unknown, l.Node)
			why = cmp.Or(why, l.Unknown)
		}
	}
	return notTolerated, unknown, why
}

// lossRisks returns at most one problem: that the cluster does not survive the loss of some nodes, or that this is unknown.
func (s State) lossRisks(losses []Loss) []Problem {
	notTolerated, unknown, why := classifyLosses(losses)
	p := Problem{Code: NodeLossNotTolerated, Subject: "node loss"}

	switch {
	case notTolerated != nil:
		p.Severity = Warning
		p.Text = "the cluster does not survive the loss of " + human.Either(notTolerated)
		p.otherAlerts = []Code{ClusterQuorumAtRisk, CephMonQuorumAtRisk, CephNextHostLossInactive}
		p.Accepted = !slices.ContainsFunc(losses, Loss.hasOpenRisk)
	case unknown != nil && !s.isReportedElsewhere(why):
		p.Code = NotRead
		p.Severity = Unknown
		p.Text = fmt.Sprintf("whether the cluster survives the loss of %s: %s", human.Either(unknown), why)
		isClusterUnknown := func(l Loss) bool { return l.Unknown != "" && !l.onlyGuestsUnknown }
		if !slices.ContainsFunc(losses, isClusterUnknown) {
			p.Code = FailoverUnknown
			p.Text = "it is unknown " + p.Text
		}
	default:
		return nil
	}
	return []Problem{p}
}

// isReportedElsewhere reports whether the reason why a loss is unknown has its own problem: a part of the state that was not read, or
// a health check of Ceph.
func (s State) isReportedElsewhere(why string) bool {
	if s.HA == nil || s.Ceph == nil || s.Guests == nil {
		return true
	}
	return why == s.Ceph.checkUnknown()
}

// hasOpenRisk reports whether something about the loss is unknown, or the loss has a reason that users have not accepted.
func (l Loss) hasOpenRisk() bool {
	return l.Unknown != "" || l.AlsoUnknown != "" || slices.ContainsFunc(l.Reasons, func(p Problem) bool { return !p.Accepted })
}
