package verdict

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
)

// Health is what is wrong with a cluster.
type Health struct {
	// Problems are the things that are broken now, or unknown. The worst are first, and each cause is followed by its effects.
	Problems []cluster.Problem
	// Risks are the things that break at the next failure. A risk is listed in Problems instead if it is the effect of a problem, or if it
	// has an alert. Alerts about a forecast or about a past event stay in Risks.
	Risks []cluster.Problem
}

// Healthy reports whether nothing is broken, and all that is needed to say so was read.
func (v Health) Healthy() bool { return len(v.Problems) == 0 }

// Problems judges a state as Of does, and returns only the problems.
func Problems(s cluster.State) []cluster.Problem { return Of(s).Problems }

// Of judges a state, and adds the alerts of the pager.
func Of(s cluster.State) Health {
	s = s.WithLostGuests()
	v := Health{Problems: withoutExcused(s, ownProblems(s))}
	v.Problems = append(v.Problems, mistakeProblems(s)...)

	losses := forecast.Losses(s)
	for _, p := range forecast.LossRisks(s, losses) {
		if p.Code == cluster.FailoverUnknown { // unknown needs of guests do not make the cluster unhealthy
			v.Risks = append(v.Risks, p)
			continue
		}

		// If a problem has used up the redundancy, the risk is an effect of that problem, and is listed among the problems.
		causes := lossCauses(s, v.Problems)
		if p.Severity != cluster.Unknown {
			p.Cause = soleCause(causes)
		}
		if p.Severity == cluster.Unknown || len(causes) > 0 {
			v.Problems = append(v.Problems, p)
		} else {
			v.Risks = append(v.Risks, p)
		}
	}

	risks := slices.Concat(endRisks(s), forecast.FailoverRisks(s, losses), ownRisks(s), forecast.RebuildRisks(s), forecast.SharedHostRisks(s),
		remoteRisks(s), replicationRisks(s), overdueBackupRisks(s), storedBackupRisks(s), headroomRisks(s))
	markAccepted(s, risks)
	v.Risks = append(v.Risks, withoutExcused(s, risks)...)

	v = withAlerts(s, v)
	addGuestReasons(s, v.Problems)

	v.Problems = orderByCause(v.Problems)
	slices.SortStableFunc(v.Risks, func(a, b cluster.Problem) int { return cmp.Compare(rank(a), rank(b)) })
	addRunbooks(v.Problems)
	addRunbooks(v.Risks)
	return v
}

// ownProblems returns the problems that the state shows, before the alerts of the pager are merged in.
func ownProblems(s cluster.State) []cluster.Problem {
	if s.AccessFault != "" {
		return append(accessProblems(s), hardwareProblems(s)...)
	}
	if s.LastAnswer != nil {
		return append(unreachableProblems(s), hardwareProblems(s)...)
	}

	all := slices.Concat(serviceProblems(s), quorumProblems(s), shutdownProblems(s), haltProblems(s), hardwareProblems(s), networkProblems(s),
		urlProblems(s))
	if !s.HasQuorum() {
		return slices.Concat(all, notJoinedProblems(s), resetProblems(s), stoppedWithoutQuorumProblems(s), unreachedProblems(s),
			answerProblems(s), cephProblems(s))
	}
	return slices.Concat(all, nodeProblems(s), answerProblems(s), haProblems(s), guestProblems(s), statusProblems(s),
		cephProblems(s), storageProblems(s), containerProblems(s), fileSystemFindings(s, cluster.Critical), stuckProblems(s), linkProblems(s))
}

// lossCauses returns the problems that reduce the redundancy of the cluster, and so can be why it does not survive the loss of a node.
func lossCauses(s cluster.State, all []cluster.Problem) (causes []cluster.Cause) {
	reducing := []cluster.Code{
		cluster.NodeDown, cluster.NodeAway, cluster.CorosyncQdeviceLost, cluster.HADisarmed, cluster.HAManagerDead, cluster.HANoMaster,
		cluster.CephMonitorsUnreachable, cluster.CephMonDown, cluster.CephOSDDown, cluster.CephNetworkDown, cluster.CephNetworkOutage,
	}
	for _, p := range all {
		// An OSD on a lost disk counts as a root cause although it is an effect, because it is the OSD and not the disk that reduces the
		// redundancy.
		isRootCause := !p.IsEffect() || p.Cause.Code == cluster.DiskLost
		if isRootCause && slices.Contains(reducing, p.Code) {
			causes = append(causes, p.AsCause())
		}
	}

	// A node in maintenance mode still votes and serves data, so it is the cause only if there is no other.
	others := slices.DeleteFunc(slices.Clone(causes), func(c cluster.Cause) bool { return c.Code == cluster.NodeAway })
	if len(others) > 0 {
		return others
	}
	return causes
}

// soleCause returns the cause if all elements are the same, and zero otherwise. A problem with several causes is listed on its own, because
// no single one explains it.
func soleCause(causes []cluster.Cause) cluster.Cause {
	if len(causes) == 0 {
		return cluster.Cause{}
	}
	for _, c := range causes {
		if c != causes[0] {
			return cluster.Cause{}
		}
	}
	return causes[0]
}

// rank returns the sort key of a problem; the lowest is listed first. The order is: what stops guests and does not end by itself, other
// critical problems, warnings, unknown values and information, accepted risks.
func rank(p cluster.Problem) int {
	neverEndsAlone := []cluster.Code{
		cluster.ClusterQuorumLost, cluster.CephPGsInactive, cluster.HAServiceError, cluster.HAFailoverFailed,
	}

	switch {
	case p.Accepted:
		return 4
	case p.Severity == cluster.Critical && slices.Contains(neverEndsAlone, p.Code):
		return 0
	case p.Severity == cluster.Critical:
		return 1
	case p.Severity == cluster.Unknown || p.Severity == cluster.Info:
		return 3
	}
	return 2
}

// orderByCause sorts the problems without a cause by their rank, and puts the effects of each behind it. The effect of an effect is listed
// under the root cause.
func orderByCause(all []cluster.Problem) []cluster.Problem {
	var causes, effects []cluster.Problem
	for _, p := range all {
		p.Cause = firstCause(all, p.Cause)
		if p.IsEffect() {
			effects = append(effects, p)
		} else {
			causes = append(causes, p)
		}
	}
	slices.SortStableFunc(causes, func(a, b cluster.Problem) int { return cmp.Compare(rank(a), rank(b)) })

	var out []cluster.Problem
	listed := map[cluster.Cause]bool{}
	for _, cause := range causes {
		out = append(out, cause)
		for _, p := range effects {
			if p.Cause == cause.AsCause() && !listed[p.Cause] {
				out = append(out, p)
			}
		}
		listed[cause.AsCause()] = true
	}
	return out
}

// firstCause follows a chain of causes to its root: the problem that has no cause. It returns zero if the list lacks that problem. The
// effect then has no cause and is listed on its own, instead of being dropped.
func firstCause(all []cluster.Problem, c cluster.Cause) cluster.Cause {
	for range all { // a chain without a cycle has at most this many steps
		if slices.ContainsFunc(all, func(p cluster.Problem) bool { return p.AsCause() == c && !p.IsEffect() }) {
			return c
		}
		p, ok := lookup.First(all, func(p cluster.Problem) bool { return p.AsCause() == c })
		if !ok {
			break
		}
		c = p.Cause
	}
	return cluster.Cause{}
}

func addRunbooks(all []cluster.Problem) {
	for i, p := range all {
		all[i].Runbook = cmp.Or(p.Runbook, p.Code.Runbook())
	}
}
