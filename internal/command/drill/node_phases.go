package drill

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// addPhases adds to the report the phases of a node that crashes. offline is the time that corosync needs to notice the loss.
//
// The expected times of HA follow from two values: the HA manager starts to fence a node after 60 s (fence_delay in pve-ha-manager), and
// gets the node's lock after 120 s (the lifetime of a lock in pmxcfs). If the node is the HA master, another node first waits for the
// master's lock, and the 60 s begin only then. The node's lock has expired by that time, so the state "fence" is too short to be seen.
func (d *nodeDrill) addPhases(offline time.Duration, hasOSDs, isMaster bool) {
	addIf := func(applies bool, p Phase) {
		if applies {
			d.report.Phases = append(d.report.Phases, p)
		}
	}
	add := func(p Phase) { addIf(true, p) }

	hasHAGuests := len(d.guests) > 0
	startedText := "all HA guests of the node run again"
	if slices.ContainsFunc(d.guests, func(g pve.Guest) bool { return d.mayStayOff(g.SID()) }) {
		startedText += ", except those that the forecast has named"
	}

	fenceExpected, fenceLimit := "60 to 80s", 90*time.Second
	recoveryExpected, recoveryLimit := "120 to 150s", 160*time.Second
	startedExpected, startedLimit := "120 to 180s", 180*time.Second
	if isMaster {
		fenceExpected, fenceLimit = "for only a moment, because the node was the HA master", 0
		recoveryExpected, recoveryLimit = "170 to 210s, because the node was the HA master", 220*time.Second
		startedExpected, startedLimit = "170 to 240s, because the node was the HA master", 240*time.Second
	}

	isOnline := func(v view) bool {
		_, online := v.Has(d.Node)
		return online
	}
	isCephClean := func(v view) bool { return !isDegraded(v.ceph) && v.ceph.OSDMap.Up == v.ceph.OSDMap.In }
	isFencing := func(s pve.HAService) bool { return s.State == pve.HAServiceFence }
	isRecoveringOrMoved := func(s pve.HAService) bool { return s.State == pve.HAServiceRecovery || s.Node != d.Node }

	add(Phase{
		Name:     phaseOffline,
		Text:     "the other nodes lose contact with the node",
		Expected: fmt.Sprintf("about %s, corosync token and consensus timeout", offline.Round(100*time.Millisecond)),
		Needed:   true,
		limit:    offline + 5*time.Second,
		seen:     func(v view) bool { return !isOnline(v) },
	})
	addIf(hasHAGuests, Phase{
		Name:     phaseFence,
		Text:     "the HA manager starts to fence the node",
		Expected: fenceExpected,
		limit:    fenceLimit,
		seen: func(v view) bool {
			return d.anyService(isFencing) || slices.Contains(v.ha.Nodes, pve.HANode{Name: d.Node, State: pve.HANodeFence})
		},
	})
	addIf(hasHAGuests, Phase{
		Name:     phaseRecovery,
		Text:     "the node is fenced, and its HA guests can start on other nodes",
		Expected: recoveryExpected,
		limit:    recoveryLimit,
		seen:     func(view) bool { return d.anyService(isRecoveringOrMoved) },
	})
	addIf(hasHAGuests, Phase{
		Name:     phaseStarted,
		Text:     startedText,
		Expected: startedExpected,
		Needed:   true,
		limit:    startedLimit,
		seen:     func(view) bool { return d.allStarted() },
	})
	addIf(hasOSDs, Phase{
		Name: phaseDegraded,
		Text: "Ceph is degraded, because the OSDs of the node are down",
		seen: func(v view) bool { return v.ceph != nil && !isCephClean(v) },
	})
	add(Phase{
		Name:   phaseBack,
		Text:   "the node is online again",
		Needed: d.way.returns,
		seen:   func(v view) bool { return d.hasSeen(phaseOffline) && isOnline(v) },
	})
	addIf(hasOSDs, Phase{
		Name:   phaseClean,
		Text:   "all placement groups are active and clean",
		Needed: d.way.returns,
		seen:   func(v view) bool { return d.hasSeen(phaseBack) && v.ceph != nil && isCephClean(v) },
	})
	addIf(hasHAGuests, Phase{
		Name: phaseFailback,
		Text: "an HA guest moved back to the node, as its HA rules require",
		seen: func(view) bool { return d.anyService(d.hasFailedBack) },
	})
}

// anyService reports whether the HA state of any affected guest is known and meets a condition.
func (d *drill) anyService(condition func(pve.HAService) bool) bool {
	return slices.ContainsFunc(d.services(), func(s pve.HAService) bool { return s.Known && condition(s) })
}

// hasFailedBack reports whether an HA guest was restarted on another node, and has since moved back to the node of the drill.
func (d *nodeDrill) hasFailedBack(s pve.HAService) bool {
	before, restarted := d.running[s.SID]
	runsHere := s.Node == d.Node && s.State == pve.HAServiceStarted && s.Running
	return d.hasSeen(phaseBack) && restarted && before.Node != d.Node && runsHere
}

// services returns the last known HA state of each affected guest.
func (d *drill) services() (out []pve.HAService) {
	for _, g := range d.guests {
		if s, ok := d.last.ha.Service(g.SID()); ok {
			out = append(out, s)
		}
	}
	return out
}

// guestName returns the display name of the affected guest with this HA resource ID, or the ID itself if there is no such guest.
func (d *drill) guestName(sid string) string {
	for _, g := range d.guests {
		if g.SID() == sid {
			return g.String()
		}
	}
	return sid
}

// observeGuests notes which HA guests run again, and where.
func (d *drill) observeGuests(ctx context.Context) {
	for _, g := range d.guests {
		s, _ := d.last.ha.Service(g.SID())
		_, isNoted := d.running[s.SID]
		if isNoted || s.State != pve.HAServiceStarted || !s.Running {
			continue
		}

		// For a guest on the failed node, "started" can be the HA state from before the failure. So ask the node itself.
		if s.Node == d.node {
			hasRestarted := d.hasSeen(phaseBack) && d.hasRestartedOnFailedNode(ctx, g)
			if !hasRestarted {
				continue
			}
		}

		after := operation.SecondsOf(d.last.at.Sub(d.failedAt))
		d.running[s.SID] = Service{SID: s.SID, Node: s.Node, Started: after}
		d.log.Change(s.Node, fmt.Sprintf("after %s: %s is running on %s", after, g, s.Node))
	}
}

// hasRestartedOnFailedNode reports whether a guest runs on the failed node, and was started after the failure. It compares the guest's
// uptime with the time since the failure. The HA state does not show such a restart: a node that is back before it was fenced starts
// its guests itself, and their state stays "started" throughout.
func (d *drill) hasRestartedOnFailedNode(ctx context.Context, g pve.Guest) bool {
	now, err := pve.Read[struct {
		Status pve.GuestStatus `json:"status"`
		Uptime pve.Int         `json:"uptime"`
	}](ctx, d.c.Nodes.API(d.report.Observer), fmt.Sprintf("/nodes/%s/%s/%d/status/current", d.node, g.Kind, g.VMID))
	if err != nil || now.Status.Activity() != pve.Running || !now.Uptime.Known {
		return false
	}

	uptime := time.Duration(now.Uptime.V) * time.Second
	sinceFailure := d.observedAt.Sub(d.failedAt)
	return uptime <= sinceFailure
}

// offlineTime is how long corosync takes to notice that a node is lost: token and consensus timeout, see corosync.conf(5).
func offlineTime(ctx context.Context, c *operation.Cluster, s cluster.State) time.Duration {
	totem, _ := pve.ReadTotem(ctx, c.Nodes.API(s.SourceNode)) // after an error, corosync's default timeouts are used
	return totem.MembershipTime(len(s.Nodes))
}
