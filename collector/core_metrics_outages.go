package collector

import (
	"cmp"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	guestOutage = NewGauge("quorate_guest_outage_info",
		"1 for each guest that does not work for a reason that quorate_guest_down can lack. For a guest of a lost node, label state is "+
			"restarting, restart_unknown, may_not_restart or stays_off. Else it is halted, stuck, paused_after_migration, off after the loss "+
			"of its node, an error of HA or a missed start, or not_started on a node that has had no quorum since its boot.",
		"node", "id", "name", "state")
	guestsKnown = NewGauge("quorate_guests_known",
		"1 if this exporter has quorum, and would list each guest that is down in quorate_guest_down or quorate_guest_outage_info. "+
			"Else 0. An exporter on a node answers only for the guests of that node.")
)

// An outageState is a value of the label state of guestOutage.
type outageState string

const (
	outageRestarting     outageState = "restarting"
	outageRestartUnknown outageState = "restart_unknown"
	outageMayNotRestart  outageState = "may_not_restart"
	outageStaysOff       outageState = "stays_off"
	outageHalted         outageState = "halted"
	outageStuck          outageState = "stuck"
	outagePaused         outageState = "paused_after_migration"
	outageOff            outageState = "off"
	outageNotStarted     outageState = "not_started"
)

// outages has the node and the state of each guest that does not work, by its ID.
type outages map[string]outage

type outage struct {
	node  string
	state outageState
}

// note adds a guest, unless it is listed already.
func (all outages) note(id, node string, state outageState) {
	if _, isListed := all[id]; !isListed {
		all[id] = outage{node, state}
	}
}

// addOutages adds one series for each guest that does not work. With guestDown, they are the guests that the dashboards show as down.
func (m *Metrics) addOutages(now time.Time, f MetricSet, tracked *faults.TrackerResult, overdue outages) {
	m.Add(guestsKnown, boolean(f.knowsGuests()))

	all := outages{}
	all.noteLost(f, tracked.Lost)
	all.noteHalted(f)
	for s := range f.Each(guestStuck.Name) {
		all.note(s.Label("id"), s.Label("node"), outageStuck)
	}
	all.noteOffSinceLoss(now, f, tracked.Off)
	if !f.Is(clusterQuorum.Name, 1) {
		all.noteOffWithoutQuorum(now, f)
	}
	for id, o := range overdue {
		all.note(id, o.node, o.state)
	}
	if len(all) == 0 {
		return
	}

	// Proxmox VE forgets the names of the guests of a lost node, and the tracker does not.
	names := make(map[int]string, len(tracked.Guests))
	for _, g := range tracked.Guests {
		names[g.VMID] = g.Name
	}
	for label, o := range all {
		id, _ := pve.ParseGuestID(label) // any other ID gets no name
		m.Add(guestOutage, 1, o.node, label, names[id.VMID], string(o.state))
	}
}

// noteLost adds the guests that ran on a node that is not a member, unless that node was shut down.
func (all outages) noteLost(f MetricSet, lost []faults.LostGuest) {
	departed := f.By(nodeFailed.Name, "node")
	for _, g := range lost {
		if failed, isKnown := departed[g.Node]; failed == 1 || !isKnown {
			all.note(g.ID.Label(), g.Node, stateOfLost(g.Outcome))
		}
	}
}

func stateOfLost(outcome forecast.Outcome) outageState {
	switch outcome {
	case forecast.Starts:
		return outageRestarting
	case forecast.MayNotStart:
		return outageMayNotRestart
	case forecast.StaysOff, forecast.Disarmed, forecast.WithoutHA:
		return outageStaysOff
	}
	return outageRestartUnknown
}

// noteHalted adds the VMs that QEMU has stopped after an error, that hang, or that a migration has left paused.
func (all outages) noteHalted(f MetricSet) {
	offline := f.offlineNodes() // Proxmox VE repeats the last status of their guests
	for s := range f.Each(guestStatus.Name) {
		if pve.GuestStatus(s.Label("status")).Activity() == pve.Faulted && !offline[s.Label("node")] {
			all.note(s.Label("id"), s.Label("node"), outageHalted)
		}
	}

	var self string
	for s := range f.Each(ownNode.Name) {
		self = s.Label("node")
	}
	note := func(s Series, state outageState) {
		vmid, _ := strconv.Atoi(s.Label("vmid")) // the collectors set this label to a number
		all.note(pve.GuestID{Kind: pve.KindVM, VMID: vmid}.Label(), cmp.Or(s.Label("node"), self), state)
	}

	for s := range f.Each(vmHalted.Name) {
		if pve.GuestStatus(s.Label("status")).Activity() != pve.Paused {
			note(s, outageHalted)
		}
	}
	for s, seconds := range f.Each(vmSilent.Name) {
		if seconds > verdict.MaxQEMUSilence.Seconds() {
			note(s, outageHalted)
		}
	}
	for _, family := range []*Family{migrationPaused, migrationStopped} {
		for s, seconds := range f.Each(family.Name) {
			if seconds > verdict.MaxResumeTime.Seconds() {
				note(s, outagePaused)
			}
		}
	}
}

// noteOffSinceLoss adds the guests that have not run since the loss of their node, although that node is back or HA has moved them.
// The tag no-alert does not excuse an HA guest, because it does not stop the alert HAFailoverFailed.
func (all outages) noteOffSinceLoss(now time.Time, f MetricSet, tracked []faults.OffGuest) {
	failovers := f.failovers()
	for _, g := range tracked {
		isOff := !g.Since.IsZero() && now.Sub(g.Since) > faults.GuestDownDelay
		isLostWithoutHA := g.Cause == faults.NodeLost && !g.NoAlert
		if _, inFailover := failovers[g.ID.Label()]; isOff && (isLostWithoutHA || inFailover) {
			all.note(g.ID.Label(), g.Node, outageOff)
		}
	}
}

// joinTime is the time from a boot in which a node normally gets quorum, and HA starts its guests.
const joinTime = time.Minute

// noteOffWithoutQuorum adds the HA guests that HA had given up, and those of a node that has not joined since its boot. The tracker
// does not judge HA guests without quorum. A reboot has stopped a frozen guest on purpose, so that one counts only after joinTime.
func (all outages) noteOffWithoutQuorum(now time.Time, f MetricSet) {
	mayBeOff := map[string]bool{}
	for g := range f.Each(pveGuestInfo.Name) {
		mayBeOff[g.Label("id")] = cluster.HasNoAlertTag(pve.Guest{Tags: g.Label("tags")})
	}
	requested, states := f.States(haRequestedState.Name), f.States(haState.Name)
	up, notJoined := f.By(pveUp.Name, "id"), f.By(nodeNotJoined.Name, "node")

	boots := f.By(bootTime.Name, "node")
	for s := range f.Each(haServiceNode.Name) {
		id, node := s.Label("id"), s.Label("node")
		bootedAt := time.Unix(int64(boots[node]), 0) // 1970 if it is unknown
		isInReboot := states[id] == string(pve.HAServiceFreeze) && now.Sub(bootedAt).Abs() < joinTime
		switch {
		case requested[id] != string(pve.HARequestStarted), mayBeOff[id]:
		case states[id] == string(pve.HAServiceError) && up[id] != 1:
			all.note(id, node, outageOff)
		case notJoined[node] == 1 && !isInReboot:
			all.note(id, node, outageNotStarted)
		}
	}
}

// knowsGuests returns the value of guestsKnown.
func (f MetricSet) knowsGuests() bool {
	if !f.Is(clusterQuorum.Name, 1) {
		return false
	}

	_, knowsOwnGuests := f.One(guestsRunning.Name)
	return knowsOwnGuests || (f.hasReadAllNodes() && f.hasReadStoppedGuests())
}

// hasReadAllNodes reports whether an exporter with only a token has the current tasks and statuses of each node. It has none of an
// offline node, and needs none of a spare that is shut down.
func (f MetricSet) hasReadAllNodes() bool {
	nodes := f.By(remoteNodeUp.Name, "node")
	tasks, silent := f.By(tasksRunning.Name, "node"), f.By(nodeStatusUnknown.Name, "node")
	spares := f.By(spareNodeOff.Name, "node")
	for node := range nodes {
		if _, hasTasks := tasks[node]; spares[node] == 0 && (!hasTasks || silent[node] == 1) {
			return false
		}
	}
	return len(nodes) > 0
}

// hasReadStoppedGuests reports whether the option "Start at boot" is known for each guest that does not run. An exporter with only a
// token reads it in the background.
func (f MetricSet) hasReadStoppedGuests() bool {
	up, onBoot := f.By(pveUp.Name, "id"), f.By(pveOnBoot.Name, "id")
	spares := f.By(spareNodeOff.Name, "node")
	for g := range f.Each(pveGuestInfo.Name) {
		id := g.Label("id")
		cannotRun := g.Label("template") == "1" || spares[g.Label("node")] == 1
		if _, isRead := onBoot[id]; up[id] != 1 && !isRead && !cannotRun {
			return false
		}
	}
	return f.By(metricname.SourceUp, "source")["pve"] == 1 // else the list of guests can be missing
}
