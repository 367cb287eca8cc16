package cluster

import (
	"slices"
	"time"
)

// minLastingTime is the age from which a problem is more than a moment of a restart, a boot or an election.
const minLastingTime = 30 * time.Second

// onlyLasting returns the problems that have lasted, with their effects and the states of the guests. The message about an end lists only
// these, because it is often sent while daemons and guests start, and no later message corrects it. Without the pager, the age of most
// problems is unknown, so all are returned.
func (s State) onlyLasting(all []Problem, guests []GuestCondition) ([]Problem, []GuestCondition) {
	if s.Pager == nil {
		return all, guests
	}

	var lasting, passing []Problem
	causes := map[Cause]bool{}
	for _, p := range all { // each cause is before its effects
		if causes[p.Cause] || p.hasLasted(s.At) {
			lasting = append(lasting, p)
			causes[p.asCause()] = true
		} else {
			passing = append(passing, p)
		}
	}

	// The guests of an omitted problem are omitted with it.
	stopsCeph := func(p Problem) bool {
		isSilence := p.Code == CephMonitorsUnreachable && p.Severity == Critical
		return isSilence || p.blocksDisks()
	}
	if slices.ContainsFunc(passing, stopsCeph) && !slices.ContainsFunc(lasting, stopsCeph) {
		return lasting, nil
	}
	named := GuestsNamedBy(passing)
	return lasting, slices.DeleteFunc(slices.Clone(guests), func(g GuestCondition) bool { return named[g.SID()] })
}

// hasLasted reports whether a problem is more than a passing state. Those that also occur in a restart need evidence of their age.
func (p Problem) hasLasted(now time.Time) bool {
	passing := []Code{
		CephHealthWarning, CephMonDown, CephMonitorsUnreachable, CephNoActiveMgr, CephOSDDown, CephPGsDegraded, CephPGsInactive, CephSlowOps,
		CorosyncLinkDown, CorosyncQdeviceLost, GuestDown, HAGuestNotAsRequested, HAManagerDead, HANoMaster,
		NodeLossNotTolerated, NodeStatusUnknown, QuorateSourceDown, StorageUnavailable,
	}
	isOld := !p.Since.IsZero() && now.Sub(p.Since) >= minLastingTime
	return isOld || p.Alerts != nil || !slices.Contains(passing, p.Code)
}
