package verdict

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// maxPastProblems is the number of problems that a LastAnswer keeps.
const maxPastProblems = 8

// LastAnswerOf returns what is worth knowing of a state when no node answers any more.
func LastAnswerOf(s cluster.State) cluster.LastAnswer {
	last := cluster.LastAnswer{At: s.At, QuorumAt: s.QuorumAt, Name: s.Name, Nodes: s.NodeNames()}
	for _, p := range Problems(s) {
		switch {
		case p.Severity == cluster.Unknown:
		case len(last.Problems) == maxPastProblems:
			last.MoreProblems++
		default:
			p.Next = ""
			past := cluster.PastProblem{Code: p.Code, Severity: p.Severity, Sentence: p.Sentence(), IsEffect: p.IsEffect()}
			last.Problems = append(last.Problems, past)
		}
	}
	return last
}

// accessProblems is for a state with an AccessFault. It returns that fault of the exporter, and the error of each URL with its repair.
func accessProblems(s cluster.State) []cluster.Problem {
	fault := cluster.Problem{Code: cluster.ClusterUnreachable, Severity: cluster.Critical, Subject: "exporter"}
	switch s.AccessFault {
	case pve.TokenUnreadable:
		fault.Text = "the exporter cannot read its API token"
	case pve.CertificateUntrusted:
		fault.Text = "the exporter does not trust the certificate of the API"
	default:
		fault.Text = "the API token of the exporter is rejected"
	}
	fault.Next = "no fault of the cluster is reported until that is repaired: run `quorate connect` again, or follow the advice below"

	unread := cluster.Problem{Code: fault.Code, Severity: cluster.Unknown, Subject: fault.Subject, Cause: fault.AsCause()}
	unread.Text = "the state of the cluster: " + s.Unread[cluster.PartQuorum].Error()
	return []cluster.Problem{fault, unread}
}

// unreachableProblems is for a state with a LastAnswer. It returns the problem that no node answers, the guests that ran before, and the
// error.
func unreachableProblems(s cluster.State) []cluster.Problem {
	silence := cluster.Problem{Code: cluster.ClusterUnreachable, Severity: cluster.Critical, Subject: "cluster", Text: "no node answers"}
	effect := silence
	effect.Cause = silence.AsCause()
	all := []cluster.Problem{silence}

	lost := effect
	for _, g := range s.LastSeen {
		if g.Ran {
			lost.Guests = append(lost.Guests, g.Guest())
		}
	}
	if lost.Guests != nil {
		lost.Text = human.Count(len(lost.Guests), "guest") + " that ran before may be off"
		all = append(all, lost)
	}

	effect.Severity = cluster.Unknown
	effect.Text = "the present state: " + s.Unread[cluster.PartQuorum].Error()
	all = append(all, effect)

	if s.Ceph != nil { // librados can answer without the API
		all = append(all, cephProblems(s)...)
	}
	return all
}

// stoppedWithoutQuorumProblems is for a remote exporter without quorum. It returns a problem for each node that answers, and whose guests
// no longer run, as after a reset by its watchdog.
func stoppedWithoutQuorumProblems(s cluster.State) (all []cluster.Problem) {
	if s.Quorate == nil || s.QuorumAt.IsZero() {
		return nil
	}

	guests := map[string][]cluster.Guest{} // by node
	isUnsure := map[string]bool{}
	for _, seen := range s.LastSeen {
		g, _ := s.Guest(seen.VMID)
		switch {
		case s.IsOffline(g.Node): // see unreachedProblems
		case g.IsOff() && (seen.Ran || seen.Stopped.After(s.QuorumAt)):
			guests[g.Node] = append(guests[g.Node], seen.Guest())
		case g.Node != "" && g.Activity() == pve.Unreported && seen.Ran:
			guests[g.Node] = append(guests[g.Node], seen.Guest())
			isUnsure[g.Node] = true
		}
	}

	for _, node := range slices.SortedFunc(maps.Keys(guests), human.CompareNames) {
		p := cluster.Problem{Code: cluster.ClusterQuorumLost, Severity: cluster.Critical, Subject: node, Cause: quorumLost()}
		p.Guests = guests[node]

		state := human.Plural(len(p.Guests), "is off", "are off")
		if isUnsure[node] {
			state = "may be off"
		}
		p.Text = human.Count(len(p.Guests), "guest") + " that ran on " + node + " before the loss of quorum " + state
		all = append(all, p)
	}
	return all
}
