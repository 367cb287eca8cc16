package verdict

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// minLastingTime is the age from which a problem is more than a moment of a restart, a boot or an election.
const minLastingTime = 30 * time.Second

// onlyLasting returns the problems that have lasted, with their effects and the states of the guests. The message about an end lists only
// these, because it is often sent while daemons and guests start, and no later message corrects it. Without the pager, the age of most
// problems is unknown, so all are returned.
func onlyLasting(s cluster.State, all []cluster.Problem, guests []GuestCondition) ([]cluster.Problem, []GuestCondition) {
	if !s.HasAlertState() {
		return all, guests
	}

	var lasting, passing []cluster.Problem
	causes := map[cluster.Cause]bool{}
	for _, p := range all { // each cause is before its effects
		if causes[p.Cause] || hasLasted(p, s.At) || isLastingCephOutage(s, p) {
			lasting = append(lasting, p)
			causes[p.AsCause()] = true
		} else {
			passing = append(passing, p)
		}
	}

	// The guests of an omitted problem are omitted with it.
	if slices.ContainsFunc(passing, blocksDisks) && !slices.ContainsFunc(lasting, blocksDisks) {
		return lasting, nil
	}
	named := GuestsNamedBy(passing)
	return lasting, slices.DeleteFunc(slices.Clone(guests), func(g GuestCondition) bool { return named[g.SID()] })
}

// hasLasted reports whether a problem is more than a passing state. Those that also occur in a restart need evidence of their age.
// A guest that does not run needs none: after a boot, its problem is new, although it has been off since the fault began.
func hasLasted(p cluster.Problem, now time.Time) bool {
	passing := []cluster.Code{
		cluster.CephHealthWarning, cluster.CephMonDown, cluster.CephMonitorsUnreachable, cluster.CephNoActiveMgr,
		cluster.CephOSDDown, cluster.CephPGsDegraded, cluster.CephPGsInactive, cluster.CephSlowOps,
		cluster.CorosyncLinkDown, cluster.CorosyncQdeviceLost, cluster.HAManagerDead, cluster.HANoMaster,
		cluster.NodeLossNotTolerated, cluster.NodeStatusUnknown, cluster.QuorateSourceDown, cluster.StorageUnavailable,
	}
	isOld := !p.Since.IsZero() && now.Sub(p.Since) >= minLastingTime
	return isOld || p.Alerts != nil || !slices.Contains(passing, p.Code)
}

// isLastingCephOutage reports whether the state itself shows that an outage of Ceph is no passing state. At the end of a loss of quorum,
// such a problem has no age, because the alerts about Ceph wait during that loss.
func isLastingCephOutage(s cluster.State, p cluster.Problem) bool {
	switch p.Code {
	case cluster.CephMonitorsUnreachable:
		return p.Severity == cluster.Critical // an election is Unknown
	case cluster.CephPGsInactive:
		// Ceph raises the check after a minute, but can do so at once for idle placement groups that peer.
		isStuck := s.Ceph.HasCheck(cephhealth.PGAvailability) && s.Ceph.BlockedPGs() > s.Ceph.Peering
		return isStuck || hasTooFewOSDs(s.Ceph)
	}
	return false
}
