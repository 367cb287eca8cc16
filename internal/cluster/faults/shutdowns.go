package faults

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// NeedsShutdownSigns reports whether the next Reading should have ShutdownSigns: this node has quorum, an absent node is a spare or
// corosync has not shown how it has left, and the tasks have not been asked yet.
func (t *Tracker) NeedsShutdownSigns() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.unexplainedAbsences()) > 0 || t.ring.Quorate && len(t.unreadSpares()) > 0
}

func (t *Tracker) unreadSpares() (nodes []string) {
	for node := range t.memory.Absent {
		if _, isRead := t.spareSigns[node]; !isRead && t.settings.IsSpare(node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// noteSpareSigns keeps the signs of the absent spares. They show which guests a person had stopped before the shutdown.
func (t *Tracker) noteSpareSigns(r Reading) {
	t.settings = r.State.Normal
	maps.DeleteFunc(t.spareSigns, func(node string, _ pve.ShutdownSigns) bool { return isMember(t.ring, node) })
	if r.ShutdownSigns == nil {
		return
	}
	for _, node := range t.unreadSpares() {
		t.spareSigns[node] = r.ShutdownSigns[node]
	}
}

// wasStoppedBeforeSpare reports whether the last task that has stopped a guest was before the shutdown of its spare node.
func (t *Tracker) wasStoppedBeforeSpare(id pve.GuestID, node string) bool {
	signs := t.spareSigns[node]
	stop, exists := signs.Stops[id]
	return exists && stop.Before(signs.StopAllBegan)
}

func (t *Tracker) unexplainedAbsences() (nodes []string) {
	if !t.ring.Quorate {
		return nil
	}

	for node, d := range t.memory.Absent {
		if _, wasAsked := t.leftByTasks[node]; d.How == "" && !wasAsked {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// explainAbsences asks the tasks about each node whose departure corosync has not shown. It does so once for each absence, because the
// tasks of an absent node do not change. It must run before the guests of the reading are observed.
//
// The tasks can only show a shutdown. Any other departure stays unknown, which the alerts treat as a failure, unless the node may still
// boot after a loss of quorum. But while HA is disarmed, that loss resets no node, so one that was seen leaving with guests has failed.
func (t *Tracker) explainAbsences(r Reading) {
	if r.ShutdownSigns == nil || r.HA == nil || r.State.Guests == nil {
		return
	}

	for _, node := range t.unexplainedAbsences() {
		d := t.memory.Absent[node]
		agent := r.agentOf(node)
		signs := r.ShutdownSigns[node]
		if d.isOutdated(agent, signs, r.State.At) {
			d = departure{}
		}

		inOrder, why := t.hasLeftInOrder(node, d.At, agent, signs, r)
		switch {
		case inOrder:
			t.leftByTasks[node] = Departure{How: cluster.ShutDown, Why: why}
		case r.isDisarmed() && d.Guests > 0:
			t.memory.Absent[node] = d.judged(cluster.Failed, reasonLostDisarmed)
			t.changes++
		default:
			t.leftByTasks[node] = Departure{Why: why}
		}
	}
}

// agentOf returns the last status of the HA agent of a node. It is zero if there is none.
func (r Reading) agentOf(node string) pve.HALRM {
	if i := slices.IndexFunc(r.Agents, func(l pve.HALRM) bool { return l.Node == node }); i >= 0 {
		return r.Agents[i]
	}
	return pve.HALRM{}
}

// isOutdated reports whether a node has a sign of life from well after its departure. It was then back while this exporter did not watch.
func (d departure) isOutdated(agent pve.HALRM, signs pve.ShutdownSigns, now time.Time) bool {
	lastSign := latest(agent.Updated, signs.LastTask)
	return !d.At.IsZero() && lastSign.Sub(d.At) > maxReadingGap && !isAhead(lastSign, now)
}

// hasLeftInOrder reports whether a node was shut down, and why. seenAt is when it has left, or zero if that was not seen.
//
// A shutdown has two signs: the task stopall, and then a new mode of the HA agent (LRM.pm, shutdown_request). The API has the mode only if
// HA was ever used. A user can also cause either sign alone, so one is enough only if no guest was left running.
func (t *Tracker) hasLeftInOrder(node string, seenAt time.Time, agent pve.HALRM, signs pve.ShutdownSigns, r Reading) (bool, Reason) {
	left := cmp.Or(seenAt, latest(agent.Updated, signs.LastTask))
	hasStoppedAll := signs.StoppedAllBefore(left)
	mode := agent.Mode
	if left.Sub(agent.Updated) > pve.ShutdownDelay {
		mode = ""
	}

	ran, unseen := t.guestsLeftOn(node, left, signs, r)
	switch mode {
	case pve.LRMModeShutdown:
		return true, reasonAgentShutdown
	case pve.LRMModeRestart: // also after `systemctl stop pve-ha-lrm`
		if hasStoppedAll {
			return true, reasonStoppedAll
		}
		return judgeByGuestsLeft(ran + unseen)
	case pve.LRMModeMaintenance: // a shutdown does not change it
		if !hasStoppedAll {
			return judgeByGuestsLeft(ran + unseen)
		}
	case pve.LRMModeActive, pve.LRMModeDisarm:
		// Without quorum, the agent cannot write the new mode. So only a status from after stopall shows that the node stayed up.
		if !agent.Updated.Before(signs.StoppedAll) {
			return false, reasonAgentStayedUp
		}
	}

	if seenAt.IsZero() && mode == "" { // stopall can have been a bulk shutdown long before the loss
		ran += unseen
	}
	switch {
	case !hasStoppedAll:
		return false, reasonNoStopAll
	case ran > 0 && signs.Stops != nil:
		return false, reasonGuestsLeft
	}
	return true, reasonStoppedAll
}

// judgeByGuestsLeft is hasLeftInOrder for a node whose only sign of a shutdown is the mode of its HA agent.
func judgeByGuestsLeft(guests int) (bool, Reason) {
	if guests > 0 {
		return false, reasonGuestsLeft
	}
	return true, reasonAgentStopped
}

// guestsLeftOn counts the guests of an offline node that no task has tried to stop: those that ran, and those that were never seen.
// It includes the guests that HA has recovered from there since.
func (t *Tracker) guestsLeftOn(node string, left time.Time, signs pve.ShutdownSigns, r Reading) (ran, unseen int) {
	for id, g := range t.memory.Guests {
		wasThere := g.Node == node && g.Ran || g.LostWith == node
		if wasThere && !signs.AskedToStop(id, left) {
			ran++
		}
	}

	for _, g := range r.State.Guests {
		isNew := g.Node == node && t.memory.Guests[g.ID()].Name == ""
		switch {
		case !isNew, g.Template, g.IsOff(), signs.AskedToStop(g.ID(), left):
		case g.IsOn():
			ran++
		default:
			unseen++
		}
	}
	return ran, unseen
}
