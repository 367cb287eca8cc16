package statuspage

import (
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/pve"
)

// newForecast returns the answers for the values of nodestatus.LoseParameter.
func newForecast(s cluster.State, lose []string) *nodestatus.Forecast {
	f := &nodestatus.Forecast{HasQuorum: s.HasQuorum(), Nodes: s.Nodes, HasNoCeph: s.Ceph != nil && s.Ceph.Absent}
	if s.Failover != nil {
		f.GuestsReadAt = s.Failover.GuestsReadAt
	}
	if s.Ceph.Runs() {
		f.OSDsUp = map[int]bool{}
		for _, o := range s.Ceph.OSDs {
			f.OSDsUp[o.ID] = o.Up
		}
	}

	switch {
	case !s.HasQuorum():
	case slices.Equal(lose, []string{""}):
		for _, l := range forecast.Losses(s) {
			f.Answers = append(f.Answers, portable(forecast.AnswerOf(s, forecast.NodeFailure(s, l.Node), l)))
		}
	default:
		failure := failureOf(s, lose)
		f.Answers = []forecast.Answer{portable(forecast.AnswerOf(s, failure, forecast.Of(s, failure)))}
	}
	return f
}

// portable removes the reasons that Answer.ResultOf would hide by a field that JSON does not have.
func portable(a forecast.Answer) forecast.Answer {
	isOfCluster := func(r forecast.Issue) bool { return r.Code == cluster.NotRead && !r.IsOwn() }
	for i, g := range a.Guests {
		if g.Outcome == forecast.StaysOff {
			a.Guests[i].Reasons = slices.DeleteFunc(slices.Clone(g.Reasons), isOfCluster)
		}
	}
	return a
}

// failureOf returns the failure of the named nodes and OSDs.
func failureOf(s cluster.State, names []string) (f forecast.Failure) {
	for _, name := range names {
		if _, isNode := s.Node(name); isNode {
			f.Nodes = append(f.Nodes, name)
		} else if id, err := pve.ParseOSDID(name); err == nil {
			f.OSDs = append(f.OSDs, int(id))
		}
	}
	f.OSDs = slices.Compact(slices.Sorted(slices.Values(f.OSDs)))

	// The exporter has only judged the loss of each single node. If the data survives that, it survives the loss of some of its OSDs.
	// If it does not, it survives no larger failure.
	f.Unsure = "the exporter judges only the OSDs of one node; --host NODE asks Ceph over SSH"
	lost := forecast.LostOSDs(s.Ceph, f)
	for _, n := range s.Nodes {
		whole := forecast.NodeFailure(s, n.Name)
		own := forecast.LostOSDs(s.Ceph, whole)
		isNeeded := whole.Needed.Known && whole.Needed.V
		isLarger := isNeeded && containsAll(lost, own)
		isSmaller := !isNeeded && containsAll(own, lost)
		if isLarger || isSmaller {
			f.Needed = whole.Needed
			f.Unsure = whole.Unsure
			break
		}
	}
	return f
}

func containsAll(all, some []int) bool {
	return !slices.ContainsFunc(some, func(id int) bool { return !slices.Contains(all, id) })
}
