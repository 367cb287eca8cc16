package forecast

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/internal/lookup"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// Usual times of the HA manager after the last sign of life of a node. Locks expire after 120 s, and a round takes 10 s.
const (
	MasterTakeoverTime = 130 * time.Second // until another node is master, if the lost node was the master
	failoverTime       = 140 * time.Second // until the guests run on other nodes
	masterFailoverTime = 200 * time.Second // until the guests run on other nodes, if the lost node was the master
	FailoverLimit      = 240 * time.Second // a longer failover is late, as in the alert HAFailoverSlow
)

// Outcomes that only a guest of a lost node has.
const (
	WithoutHA Outcome = "no-ha"
	Disarmed  Outcome = "disarmed"
)

// An Outlook is what HA will do with a guest whose node is already lost. For a future loss, see type Guest.
type Outlook struct {
	Outcome Outcome
	Restart time.Time // when the guest is expected to run again; zero if that is unknown

	Code cluster.Code // of the problem that names the guest
	Next string       // format of Problem.Next; %s is replaced by "it" or "them"
}

// Outlooks returns the Outlook of each HA guest that waits for its failover, by SID.
func Outlooks(s cluster.State) map[string]Outlook {
	if s.HA == nil || !slices.ContainsFunc(s.HA.Services, s.WaitsForFailover) {
		return nil
	}

	var lost []string
	s.Nodes = slices.Clone(s.Nodes)
	for i, n := range s.Nodes {
		if !n.Online {
			lost = append(lost, n.Name)
		} else if n.HA == pve.HANodeUnknown {
			// The node is back. The HA master marks it as online in its next round, before it moves a guest.
			s.Nodes[i].HA = pve.HANodeOnline
		}
	}

	f := newForecaster(s)
	forecasts := map[string]Guest{}
	if s.Failover != nil {
		for _, g := range f.guests(lost) {
			forecasts[g.ID] = g
		}
	}

	all := map[string]Outlook{}
	for _, v := range s.HA.Services {
		if s.WaitsForFailover(v) {
			all[v.SID] = f.outlook(v, forecasts[v.SID])
		}
	}
	return all
}

// outlook combines the current state of HA and Ceph with the forecast of a guest. The first obstacle that applies gives the result.
func (f *forecaster) outlook(v pve.HAService, forecast Guest) Outlook {
	worst, _ := lookup.First(forecast.Reasons, func(i Issue) bool { return i.outcome == forecast.Outcome })
	reason := strings.ReplaceAll(worst.Text, "%", "%%") // Outlook.Next is a format string
	began := failoverBegan(f.State, v.Node)
	noMaster, isCertain := WhyNoNewMaster(f.State)
	unknown := Outlook{Outcome: OutcomeUnknown, Code: cluster.NodeDown, Next: "it is unknown whether HA restarts %s: check `ha-manager status`"}

	switch {
	case f.IsDisarmed() && !f.HA.DelaysDisarming(v):
		return Outlook{Outcome: Disarmed, Code: cluster.HAFailoverDisarmed, Next: "nothing restarts %s while HA is disarmed"}
	case v.IsUnlisted():
		return unknown
	case v.State == pve.HAServiceFreeze:
		return Outlook{Outcome: StaysOff, Code: cluster.HAServiceFrozenOnDeadNode, Next: "HA has frozen %s until the node is back"}
	case v.State == pve.HAServiceRecovery:
		return Outlook{
			Outcome: MayNotStart,
			Code:    cluster.HARecoveryStuck,
			Next:    "HA restarts %s as soon as an online node is allowed to take over",
		}
	case forecast.Outcome == StaysOff:
		return Outlook{Outcome: StaysOff, Code: cluster.NodeDown, Next: "HA cannot start %s on another node: " + reason}
	case noMaster != "" && isCertain:
		return Outlook{Outcome: StaysOff, Code: cluster.NodeDown, Next: "HA cannot start %s on another node: " + noMaster}
	case managerStoppedBefore(f.State, v.Node):
		return Outlook{Outcome: MayNotStart, Code: cluster.NodeDown, Next: "nothing restarts %s before a node has become HA master"}
	case !began.IsZero() && f.At.Sub(began) > FailoverLimit:
		return Outlook{
			Outcome: MayNotStart,
			Code:    cluster.HAFailoverSlow,
			Next:    "HA should have restarted %s by now: check `ha-manager status`",
		}
	case f.cephMayBlockStart(v):
		return Outlook{
			Outcome: MayNotStart,
			Code:    cluster.NodeDown,
			Next:    "HA tries to restart %s when the node is fenced, which fails unless Ceph works by then",
		}
	case forecast.Outcome == MayNotStart, worst.hidden:
		return Outlook{
			Outcome: MayNotStart,
			Code:    cluster.NodeDown,
			Next:    "HA tries to restart %s when the node is fenced, which may fail: " + reason,
		}
	case forecast.Outcome != Starts && slices.Contains(f.Observed.MayStayOff, v.SID):
		// A command cannot read the configuration of a guest on a lost node through the API. The exporters read its file in /etc/pve, and
		// the pager reports their forecast.
		return Outlook{
			Outcome: MayNotStart,
			Code:    cluster.NodeDown,
			Next:    "HA may not be able to restart %s: the status page shows why",
		}
	}

	if noMaster != "" {
		return unknown
	}
	if f.Remote && forecast.Outcome != Starts {
		// The API shows no mappings and paths, and no configuration of a guest whose node is offline.
		return Outlook{
			Outcome: OutcomeUnknown,
			Code:    cluster.NodeDown,
			Next:    "HA tries to restart %s when the node is fenced, which may fail: not all requirements of the start were read",
		}
	}
	if worst.unseen != "" && !f.HasAlertState() {
		// A path or device on the target was not read. Only the target's own exporter can check it, and without a pager its answer is not
		// available here. So the sentence states the condition.
		return Outlook{
			Outcome: Starts,
			Code:    cluster.NodeDown,
			Next:    "HA restarts %s when the node is fenced, if the next node has the same devices and paths",
		}
	}
	if f.IsOnlyInCorosync(v.Node) {
		// The timeout of its lock follows pmxcfs, so the changes of the ring do not give the time.
		return Outlook{Outcome: Starts, Code: cluster.NodeDown, Next: "HA restarts %s when the node is fenced"}
	}
	if began.IsZero() {
		return Outlook{
			Outcome: Starts,
			Code:    cluster.NodeDown,
			Next:    "HA restarts %s when the node is fenced, usually 2 to 3 minutes after its loss",
		}
	}

	o := Outlook{Outcome: Starts, Restart: restartAt(f.State, v, began), Code: cluster.NodeDown}
	o.Next = "HA restarts %s when the node is fenced, usually within a minute from now"
	if o.Restart.After(f.At) {
		o.Next = "HA restarts %s " + InAbout(o.Restart.Sub(f.At))
	}
	return o
}

// failoverBegan returns since when HA has been waiting for the lock of a lost node to expire, or zero. The cluster file system restarts the
// timeout of its locks whenever a node joins or leaves, so a later change of the ring counts instead of the loss.
func failoverBegan(s cluster.State, node string) time.Time {
	changed := s.LastRingChange()
	lost := s.LostAt(node)
	if lost.IsZero() || lost.After(changed) {
		return lost
	}
	return changed
}

// restartAt returns when HA will probably have restarted a guest. That takes longer if the HA master was lost too. A lost master may have
// been replaced already, so it is also recognized by a delay: a working master sets the state "fence" about a minute after the loss, and a
// new master sets it later.
func restartAt(s cluster.State, v pve.HAService, began time.Time) time.Time {
	const fenceStateDeadline = 100 * time.Second
	hasNewMaster := v.State != pve.HAServiceFence && s.At.Sub(began) > fenceStateDeadline
	if s.IsOffline(s.HA.Master) || hasNewMaster {
		return began.Add(masterFailoverTime)
	}
	return began.Add(failoverTime)
}

// managerStoppedBefore reports whether HA is inactive for another reason than the loss of the node. Either the node of the last master is
// not offline, or the master had stopped writing its status well before the loss.
func managerStoppedBefore(s cluster.State, node string) bool {
	isEndingFences := s.HA.Arming == pve.HADisarming && s.At.Sub(s.HA.Updated) <= pve.HADeadAfter
	if s.WhyHAIsInactive() == "" || isEndingFences {
		return false
	}
	return !s.IsOffline(s.HA.Master) || s.LostAt(node).Sub(s.HA.Updated) > pve.HADeadAfter
}

// cephMayBlockStart reports whether Ceph may keep a guest of a lost node from starting. In the first seconds after the loss, blocked I/O is
// normal while Ceph recovers. It then counts only if Ceph has a further fault.
func (f *forecaster) cephMayBlockStart(v pve.HAService) bool {
	const cephRecoveryTime = 45 * time.Second
	g, _ := f.GuestByID(v.SID)
	if f.Ceph == nil || !f.mayUseCeph(g) {
		return false
	}

	isBlocked := f.Ceph.Silent || f.Ceph.BlockedPGs() > 0
	if isBlocked && f.At.Sub(f.LostAt(v.Node)) > cephRecoveryTime {
		return true
	}

	// Ceph works, or may still recover from the loss. Its last known state shows whether another fault prevents the start.
	last := cmp.Or(f.Ceph.LastAnswer, f.Ceph)
	isDownElsewhere := func(o pve.OSD) bool { return !o.Up && o.In && o.Node != v.Node }
	switch {
	case last.Silent, last.HasCheck(cephhealth.OSDFull, cephhealth.PoolFull), last.StopsIO():
		return true
	case isBlocked && slices.ContainsFunc(last.OSDs, isDownElsewhere):
		return true
	}
	return cephNeedsLostNodes(f.State, last, v.Node)
}

// cephNeedsLostNodes reports whether Ceph stops serving I/O without the offline nodes. An offline node that still runs does not count,
// because its Ceph daemons work. The exception is the node in the argument fenced, because HA is about to reset it.
func cephNeedsLostNodes(s cluster.State, c *cluster.Ceph, fenced string) bool {
	var lost Failure
	for _, n := range s.Nodes {
		runsOn := n.Name != fenced && s.AbsenceOf(n.Name).Life == cluster.Alive
		if n.Online || runsOn {
			continue
		}

		osds := c.UpOSDs(n.Name)
		blocksIO := c.Needed[n.Name] || c.KeepsUp(osds)
		if osds != nil && blocksIO {
			return true
		}
		lost.Nodes = append(lost.Nodes, n.Name)
	}
	return monitorLoss(c, lost) != nil
}

// InAbout formats the time until an expected event: "in about 40 s". It rounds to 10 s, the length of a round of the HA manager.
func InAbout(left time.Duration) string {
	const round = 10 * time.Second
	rounded := max(left.Round(round), round)
	return "in about " + strconv.Itoa(int(rounded.Seconds())) + " s"
}
