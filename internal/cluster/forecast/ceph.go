package forecast

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// OfflineOSDsAreUp is the text of Loss.Unknown while Ceph still counts the OSDs of an offline node as up. During that time, Ceph cannot be
// trusted if it says that more OSDs can stop, because it relies on OSDs that may be dead.
const OfflineOSDsAreUp = "Ceph still counts the OSDs of an offline node as up"

// CephLoss says why Ceph would not serve all its data after a failure, and what is unknown. Ceph must have been read.
func CephLoss(s cluster.State, f Failure) (reasons []cluster.Problem, unknown string) {
	c := s.Ceph
	if c.Silent {
		return []cluster.Problem{{Text: "Ceph does not answer", Fix: "start its monitors", Code: cluster.CephSilent}}, ""
	}

	reasons = slices.Concat(monitorLoss(c, f), osdLoss(c, f), ioRefusals(c), checkLoss(c))
	for _, flag := range c.FlagsOf(LostOSDs(c, f)) {
		if flag.Effect == cephhealth.KeepsOSDsUp {
			reasons = append(reasons, flagRefusal(flag))
		}
	}
	return reasons, cephUnknown(s, f)
}

// RecoveryObstacles returns the OSD flags that would keep Ceph from recovering when the OSDs of a failure are back. The cluster survives
// such a failure, but an operation must not cause it.
func RecoveryObstacles(s cluster.State, f Failure) (all []cluster.Problem) {
	for _, flag := range s.Ceph.FlagsOf(LostOSDs(s.Ceph, f)) {
		if flag.Effect.PreventsRecovery() {
			all = append(all, flagRefusal(flag))
		}
	}
	return all
}

// monitorLoss returns a problem if the Ceph monitors would lose quorum in a failure.
func monitorLoss(c *cluster.Ceph, f Failure) []cluster.Problem {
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
	return []cluster.Problem{{
		Code: cluster.MonitorQuorumWouldBeLost,
		Text: fmt.Sprintf("the Ceph monitors would lose quorum: %d of %d would remain, and %d are needed", left, c.Monitors, need),
		Fix:  "start the other monitors, or create monitors on more nodes",
	}}
}

// osdLoss returns a problem if placement groups would go offline in a failure.
func osdLoss(c *cluster.Ceph, f Failure) []cluster.Problem {
	if !f.Needed.V {
		return nil
	}

	var ids []string
	for _, id := range LostOSDs(c, f) {
		ids = append(ids, strconv.Itoa(id))
	}
	what := fmt.Sprintf("the OSDs of %s (%s)", f, strings.Join(ids, ", "))
	if f.OSDs != nil {
		what = f.String()
	}
	return []cluster.Problem{{
		Code: cluster.PGsWouldGoOffline,
		Text: "Ceph cannot lose " + what + ": placement groups would go offline",
		Fix:  osdLossFix(c),
	}}
}

// osdLossFix says what to do if Ceph cannot lose some OSDs. Ceph also refuses that while placement groups peer or move, as in a split.
func osdLossFix(c *cluster.Ceph) string {
	switch {
	case c.Up < c.Num:
		return "start the OSDs that are down, or give the pools more copies"
	case c.Unclean+c.Inactive+c.UnknownPGs > 0:
		return "wait until all placement groups are active and clean"
	case slices.ContainsFunc(c.Pools, func(p pve.Pool) bool { return p.Size <= p.MinSize }):
		return "give the pools more copies"
	}
	return "wait if Ceph splits or merges placement groups, or else give the pools more copies"
}

// checkLoss returns a problem for each health check that keeps guests from starting on another node. Muted checks count too.
func checkLoss(c *cluster.Ceph) (all []cluster.Problem) {
	for _, k := range c.Checks {
		if row := k.Definition(); row.Loss == cephhealth.LossUnsafe {
			text := "Ceph reports " + k.Code + ": " + row.Text
			all = append(all, cluster.Problem{
				Code:   cluster.CephNotHealthy,
				Text:   text,
				Fix:    "`ceph health detail` shows more",
				Accept: k.Code,
			})
		}
	}
	return all
}

// cephUnknown says why it is unknown whether Ceph tolerates a failure, or is "".
func cephUnknown(s cluster.State, f Failure) string {
	c := s.Ceph
	mayBeLost := append(LostOSDs(c, f), c.UpOSDs("")...) // an OSD whose node is unknown can be on a failed node
	switch {
	case !f.Needed.Known && len(mayBeLost) > 0:
		return cmp.Or(f.Unsure, "Ceph was not asked whether its OSDs can stop")
	case !s.TrustsOfflineOSDs && s.HasUnreachedOSD(): // Ceph needs about 20 s to notice a lost node
		return OfflineOSDsAreUp
	case s.Remote && c.Runs() && len(c.OSDs) == 0: // the API needs the manager for that list
		return "the OSDs of Ceph were not read"
	case s.Remote && unplacedDaemon(s) != "":
		return "the API does not show on which node " + unplacedDaemon(s) + " runs"
	case c.GroupFlagsUnread && len(mayBeLost) > 0:
		return "Ceph reports " + cephhealth.GroupFlags + ", and it is unknown which flags are set for which OSDs"
	}

	for _, flag := range c.FlagsOf(mayBeLost) {
		if flag.Effect == cephhealth.UnknownFlag {
			return flag.Sentence() + ", and its effect is unknown"
		}
	}
	return checkUnknown(c)
}

// unplacedDaemon returns an OSD or monitor that Ceph may need and that can be on any node, or "". With only a token, the node
// of an OSD is the name of its CRUSH bucket, and that of a monitor is its own name. These can be any names, such as pve1-ssd or 0.
func unplacedDaemon(s cluster.State) string {
	c := s.Ceph
	nodes := s.NodeNames()
	for _, o := range c.OSDs {
		if o.Up && !slices.Contains(nodes, o.Node) {
			return pve.OSDID(o.ID).String()
		}
	}

	hasSpareMonitor := len(c.Quorum)-1 > c.Monitors/2
	for _, name := range c.MonNodes {
		if !hasSpareMonitor && !slices.Contains(nodes, name) {
			return "mon." + name
		}
	}
	return ""
}

// checkUnknown returns a sentence about the first health check that makes the forecast unknown, or "".
func checkUnknown(c *cluster.Ceph) string {
	for _, k := range c.Checks {
		if row := k.Definition(); row.Loss == cephhealth.LossUnknown && !k.Muted {
			return "Ceph reports " + k.Code + ": " + row.Text
		}
	}
	return ""
}
