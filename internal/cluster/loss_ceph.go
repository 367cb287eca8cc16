package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// OfflineOSDsAreUp is the text of Loss.Unknown while Ceph still counts the OSDs of an offline node as up. During that time, Ceph cannot be
// trusted if it says that more OSDs can stop, because it relies on OSDs that may be dead.
const OfflineOSDsAreUp = "Ceph still counts the OSDs of an offline node as up"

// TrustOfflineOSDs makes the forecasts assume that an OSD works if Ceph shows it as up, even if its node is offline. Loss.Unknown is then
// never OfflineOSDsAreUp.
func (s *State) TrustOfflineOSDs() { s.trustsOfflineOSDs = true }

// CephLoss says why Ceph would not serve all its data after a failure, and what is unknown. Ceph must have been read.
func (s State) CephLoss(f Failure) (reasons []Problem, unknown string) {
	c := s.Ceph
	if c.Silent {
		return []Problem{{Text: "Ceph does not answer", Fix: "start its monitors", Code: CephSilent}}, ""
	}

	reasons = slices.Concat(c.monitorLoss(f), c.osdLoss(f), c.ioRefusals(), c.checkLoss())
	for _, flag := range c.flagsOf(c.LostOSDs(f)) {
		if flag.Effect == cephhealth.KeepsOSDsUp {
			reasons = append(reasons, flag.refusal())
		}
	}
	return reasons, s.cephUnknown(f)
}

// RecoveryObstacles returns the OSD flags that would keep Ceph from recovering when the OSDs of a failure are back. The cluster survives
// such a failure, but an operation must not cause it.
func (s State) RecoveryObstacles(f Failure) (all []Problem) {
	for _, flag := range s.Ceph.flagsOf(s.Ceph.LostOSDs(f)) {
		if flag.Effect.PreventsRecovery() {
			all = append(all, flag.refusal())
		}
	}
	return all
}

// monitorLoss returns a problem if the Ceph monitors would lose quorum in a failure.
func (c *Ceph) monitorLoss(f Failure) []Problem {
	left := len(c.Quorum)
	for _, node := range c.MonNodes {
		if slices.Contains(f.Nodes, node) {
			left--
		}
	}

	need := c.Monitors/2 + 1
	if left == len(c.Quorum) || left >= need {
		return nil
	}
	return []Problem{{
		Code: MonitorQuorumWouldBeLost,
		Text: fmt.Sprintf("the Ceph monitors would lose quorum: %d of %d would remain, and %d are needed", left, c.Monitors, need),
		Fix:  "start the other monitors, or create monitors on more nodes",
	}}
}

// osdLoss returns a problem if placement groups would go offline in a failure.
func (c *Ceph) osdLoss(f Failure) []Problem {
	if !f.Needed.V {
		return nil
	}

	var ids []string
	for _, id := range c.LostOSDs(f) {
		ids = append(ids, strconv.Itoa(id))
	}
	what := fmt.Sprintf("the OSDs of %s (%s)", f, strings.Join(ids, ", "))
	if f.OSDs != nil {
		what = f.String()
	}
	return []Problem{{
		Code: PGsWouldGoOffline,
		Text: "Ceph cannot lose " + what + ": placement groups would go offline",
		Fix:  "start the OSDs that are down, or give the pools more copies",
	}}
}

// checkLoss returns a problem for each health check that keeps guests from starting on another node. Muted checks count too.
func (c *Ceph) checkLoss() (all []Problem) {
	for _, k := range c.Checks {
		if row := k.definition(); row.Loss == cephhealth.LossUnsafe {
			text := "Ceph reports " + k.Code + ": " + row.Text
			all = append(all, Problem{Code: CephNotHealthy, Text: text, Fix: "`ceph health detail` shows more", Accept: k.Code})
		}
	}
	return all
}

// cephUnknown says why it is unknown whether Ceph tolerates a failure, or is "".
func (s State) cephUnknown(f Failure) string {
	c := s.Ceph
	mayBeLost := append(c.LostOSDs(f), c.UpOSDs("")...) // an OSD whose node is unknown can be on a failed node
	switch {
	case !f.Needed.Known && len(mayBeLost) > 0:
		return cmp.Or(f.Unsure, "Ceph was not asked whether its OSDs can stop")
	case !s.trustsOfflineOSDs && s.HasUnreachedOSD(): // Ceph needs about 20 s to notice a lost node
		return OfflineOSDsAreUp
	case c.GroupFlagsUnread && len(mayBeLost) > 0:
		return "Ceph reports " + cephhealth.GroupFlags + ", and it is unknown which flags are set for which OSDs"
	}

	for _, flag := range c.flagsOf(mayBeLost) {
		if flag.Effect == cephhealth.UnknownFlag {
			return flag.sentence() + ", and its effect is unknown"
		}
	}
	return c.checkUnknown()
}

// checkUnknown returns a sentence about the first health check that makes the forecast unknown, or "".
func (c *Ceph) checkUnknown() string {
	for _, k := range c.Checks {
		if row := k.definition(); row.Loss == cephhealth.LossUnknown && !k.Muted {
			return "Ceph reports " + k.Code + ": " + row.Text
		}
	}
	return ""
}
