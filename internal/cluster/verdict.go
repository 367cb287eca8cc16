package cluster

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/manual"
)

// A Verdict is what is wrong with a cluster.
type Verdict struct {
	// Problems are the things that are broken now, or unknown. The worst are first, and each cause is followed by its effects.
	Problems []Problem
	// Risks are the things that break at the next failure. A risk is listed in Problems instead if it is the effect of a problem, or if it
	// has an alert. Alerts about a forecast or about a past event stay in Risks.
	Risks []Problem
}

// Healthy reports whether nothing is broken, and all that is needed to say so was read.
func (v Verdict) Healthy() bool { return len(v.Problems) == 0 }

// Problems returns the problems of the Verdict.
func (s State) Problems() []Problem { return s.Verdict().Problems }

// Verdict judges the state, and adds the alerts of the pager.
func (s State) Verdict() Verdict {
	s = s.withLostGuests()
	v := Verdict{Problems: s.ownProblems()}

	losses := s.Losses()
	for _, p := range s.lossRisks(losses) {
		if p.Code == FailoverUnknown { // unknown needs of guests do not make the cluster unhealthy
			v.Risks = append(v.Risks, p)
			continue
		}

		// If a problem has used up the redundancy, the risk is an effect of that problem, and is listed among the problems.
		causes := s.lossCauses(v.Problems)
		if p.Severity != Unknown {
			p.Cause = soleCause(causes)
		}
		if p.Severity == Unknown || len(causes) > 0 {
			v.Problems = append(v.Problems, p)
		} else {
			v.Risks = append(v.Risks, p)
		}
	}

	risks := slices.Concat(s.endRisks(), s.failoverRisks(losses), s.risks(), s.rebuildRisks(), s.sharedHostRisks())
	s.markAccepted(risks)
	v.Risks = append(v.Risks, risks...)

	v = s.withAlerts(v)
	s.addGuestReasons(v.Problems)

	v.Problems = orderByCause(v.Problems)
	slices.SortStableFunc(v.Risks, func(a, b Problem) int { return cmp.Compare(rank(a), rank(b)) })
	addRunbooks(v.Problems)
	addRunbooks(v.Risks)
	return v
}

// ownProblems returns the problems that the state shows, before the alerts of the pager are merged in.
func (s State) ownProblems() []Problem {
	all := slices.Concat(s.serviceProblems(), s.quorumProblems(), s.shutdownProblems(), s.haltProblems(), s.hardwareProblems(), s.networkProblems())
	if !s.HasQuorum() {
		return slices.Concat(all, s.resetProblems(), s.unreachedProblems(), s.answerProblems(), s.cephProblems())
	}
	return slices.Concat(all, s.nodeProblems(), s.answerProblems(), s.haProblems(), s.guestProblems(), s.statusProblems(),
		s.cephProblems(), s.storageProblems(), s.linkProblems())
}

// lossCauses returns the problems that reduce the redundancy of the cluster, and so can be why it does not survive the loss of a node.
func (s State) lossCauses(all []Problem) (causes []Cause) {
	reducing := []Code{
		NodeDown, NodeAway, CorosyncQdeviceLost, HADisarmed, HAManagerDead, HANoMaster,
		CephMonitorsUnreachable, CephMonDown, CephOSDDown, CephNetworkDown, CephNetworkOutage,
	}
	for _, p := range all {
		// An OSD on a lost disk counts as a root cause although it is an effect, because it is the OSD and not the disk that reduces the
		// redundancy.
		isRootCause := !p.IsEffect() || p.Cause.Code == DiskLost
		if isRootCause && slices.Contains(reducing, p.Code) {
			causes = append(causes, p.asCause())
		}
	}

	// A node in maintenance mode still votes and serves data, so it is the cause only if there is no other.
	others := slices.DeleteFunc(slices.Clone(causes), func(c Cause) bool { return c.Code == NodeAway })
	if len(others) > 0 {
		return others
	}
	return causes
}

// soleCause returns the cause if all elements are the same, and zero otherwise. A problem with several causes is listed on its own, because
// no single one explains it.
func soleCause(causes []Cause) Cause {
	if len(causes) == 0 {
		return Cause{}
	}
	for _, c := range causes {
		if c != causes[0] {
			return Cause{}
		}
	}
	return causes[0]
}

// rank returns the sort key of a problem; the lowest is listed first. The order is: what stops guests and does not end by itself, other
// critical problems, warnings, unknown values and information, accepted risks.
func rank(p Problem) int {
	switch {
	case p.Accepted:
		return 4
	case p.Severity == Critical && slices.Contains([]Code{ClusterQuorumLost, CephPGsInactive, HAServiceError, HAFailoverFailed}, p.Code):
		return 0
	case p.Severity == Critical:
		return 1
	case p.Severity == Unknown || p.Severity == Info:
		return 3
	}
	return 2
}

// orderByCause sorts the problems without a cause by their rank, and puts the effects of each behind it. The effect of an effect is listed
// under the root cause.
func orderByCause(all []Problem) []Problem {
	var causes, effects []Problem
	for _, p := range all {
		p.Cause = firstCause(all, p.Cause)
		if p.IsEffect() {
			effects = append(effects, p)
		} else {
			causes = append(causes, p)
		}
	}
	slices.SortStableFunc(causes, func(a, b Problem) int { return cmp.Compare(rank(a), rank(b)) })

	var out []Problem
	listed := map[Cause]bool{}
	for _, cause := range causes {
		out = append(out, cause)
		for _, p := range effects {
			if p.Cause == cause.asCause() && !listed[p.Cause] {
				out = append(out, p)
			}
		}
		listed[cause.asCause()] = true
	}
	return out
}

// firstCause follows a chain of causes to its root: the problem that has no cause. It returns zero if the list lacks that problem. The
// effect then has no cause and is listed on its own, instead of being dropped.
func firstCause(all []Problem, c Cause) Cause {
	for range all { // a chain without a cycle has at most this many steps
		if slices.ContainsFunc(all, func(p Problem) bool { return p.asCause() == c && !p.IsEffect() }) {
			return c
		}
		p, ok := find(all, func(p Problem) bool { return p.asCause() == c })
		if !ok {
			break
		}
		c = p.Cause
	}
	return Cause{}
}

func addRunbooks(all []Problem) {
	for i, p := range all {
		all[i].Runbook = cmp.Or(p.Runbook, p.Code.Runbook())
	}
}

// Runbook returns the URL path at which an exporter serves the runbook of the code, or "" if the code has none.
func (c Code) Runbook() string {
	if !manual.HasRunbook(string(c)) {
		return ""
	}
	return manual.Link("", string(c))
}
