package forecast

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
)

// A Loss says whether the cluster continues to work if a node fails now: it keeps quorum, Ceph keeps its data available,
// and the HA guests start on other nodes.
type Loss struct {
	Node     string            // the node that fails; for a larger Failure, all its nodes and OSDs
	Reasons  []cluster.Problem // what would stop working; none if the cluster survives the loss
	Unknown  string            // what could not be read, if that leaves the answer open; otherwise ""
	Guests   []Guest           // the guests that should run on the node
	Accepted []cluster.Problem // problems of guests that may not start, which users have accepted
	// AlsoUnknown takes the place of Unknown if there are Reasons: it says what could not be read, and Unknown is "". It matters if users
	// accept all Reasons, because the answer is then open again.
	AlsoUnknown string

	onlyGuestsUnknown bool // Unknown is only about what guests need
}

// Losses returns the Loss of each online node. It returns nil without quorum, and in a cluster of one node.
func Losses(s cluster.State) (all []Loss) {
	if !s.HasQuorum() || len(s.Nodes) == 1 {
		return nil
	}
	f := newForecaster(s)
	for _, n := range s.Nodes {
		if n.Online {
			all = append(all, f.loss(NodeFailure(s, n.Name)))
		}
	}
	return all
}

// NodeLoss returns what happens if one node fails.
func NodeLoss(s cluster.State, node string) Loss { return Of(s, NodeFailure(s, node)) }

// clusterLoss says what a failure does to quorum, Ceph and the HA manager, and what is unknown.
func clusterLoss(s cluster.State, f Failure, hasHAGuests bool) (reasons []cluster.Problem, unknown string) {
	for _, part := range []struct {
		name  cluster.Part
		known bool
	}{
		{cluster.PartVotes, s.Votes != nil},
		{cluster.PartCeph, s.Ceph != nil},
		{cluster.PartHA, s.HA != nil},
		{cluster.PartNodes, s.Guests != nil},
	} {
		if !part.known && unknown == "" {
			unknown = s.UnreadProblems(part.name)[0].Text
		}
	}

	if s.Votes != nil {
		lost, unsure := QuorumLoss(s, f.Nodes...)
		reasons = lost
		unknown = cmp.Or(unknown, unsure)
	}
	if s.Ceph != nil {
		lost, unsure := CephLoss(s, f)
		reasons = append(reasons, lost...)
		unknown = cmp.Or(unknown, unsure)
	}
	if hasHAGuests {
		lost, unsure := haLoss(s, f)
		reasons = append(reasons, lost...)
		unknown = cmp.Or(unknown, unsure)
	}

	if n, silent := s.SilentNode(); silent && unknown == "" && len(s.HA.Services) > 0 {
		unknown = n.SilenceText()
	}
	return reasons, unknown
}

// haLoss returns a problem if HA is disarmed or is left without a master, so that it would not restart the guests of the failed nodes.
func haLoss(s cluster.State, f Failure) (reasons []cluster.Problem, unknown string) {
	why := s.WhyHAIsInactive()
	if why == "" {
		return masterLoss(s, f)
	}
	return []cluster.Problem{{
		Text:   fmt.Sprintf("%s and would not restart the guests of %s", why, strings.Join(f.Nodes, ", ")),
		Fix:    "`ha-manager status` shows the state, and `ha-manager crm-command arm-ha` arms HA",
		Accept: cluster.AcceptHA,
		Code:   cluster.HAWouldNotRestart,
	}}, ""
}
