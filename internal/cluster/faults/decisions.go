package faults

import (
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// A Reason is the evidence for a decision, for the debug log. No code decides by it.
type Reason string

// Why a guest that is not known to run has no alert of its own.
const (
	reasonLeftNode        Reason = "it was migrated away or destroyed while the API does not answer"
	reasonStoppedDisarmed Reason = "a task has stopped it while HA is disarmed"
	reasonNotRequested    Reason = "its requested state in HA is not started"
	reasonStoppedByHA     Reason = "HA has stopped it, has frozen it for a reboot, or is disarmed"
	reasonOtherNode       Reason = "only the exporter of its own node judges it"
	reasonLostWithNode    Reason = "it was lost with its node, and the alert about that node reports it"
	reasonTakenOver       Reason = "it was moved from a lost node, and no task has tried to start it"
	reasonStopped         Reason = "a task or the shutdown of its node has stopped it, or it was never started"
	reasonCameOff         Reason = "it was off when it came from another node"
	reasonNoOnBoot        Reason = "it has neither HA nor the option Start at boot"
	reasonOnBootUnread    Reason = "its option Start at boot has not been read yet"
	reasonTasksUnread     Reason = "the tasks of the node have not been read"
	reasonStatusUnknown   Reason = "its status is unknown, or can be an old one"
	reasonLocked          Reason = "it has a lock, such as that of a backup or of a hibernation"
	reasonAwaitsStartAll  Reason = "its node has just booted, and has not run Start all yet"
	reasonTimeToStart     Reason = "it still has time to start"
	reasonNoQuorum        Reason = "no guest can start without quorum"
)

// Why a node that is not in the cluster counts as failed, as shut down, or as neither.
const (
	reasonTokenLost      Reason = "corosync lost the token before the node left"
	reasonNoTokenLost    Reason = "the node left corosync without the loss of a token"
	reasonNoTokenData    Reason = "corosync has no statistics of its token"
	reasonRingUnwatched  Reason = "this exporter did not watch corosync all the time"
	reasonOwnQuorumLost  Reason = "this node has lost quorum, so it may be the one that has failed"
	reasonLostDisarmed   Reason = "it left with running guests and without a shutdown, and HA is disarmed"
	reasonAgentActive    Reason = "its HA agent was active until the node left"
	reasonWasBack        Reason = "it has a sign of life from after the departure that this exporter saw"
	reasonRanOutside     Reason = "its API has answered without quorum"
	reasonAgentShutdown  Reason = "its HA agent has the mode shutdown"
	reasonAgentStopped   Reason = "its HA agent is stopped or in maintenance mode, and no guest was left running"
	reasonAgentStayedUp  Reason = "its HA agent has reported no shutdown, also not after a task stopall"
	reasonStoppedAll     Reason = "the task stopall ran before the node left"
	reasonNoStopAll      Reason = "no task stopall ran before the node left"
	reasonGuestsLeft     Reason = "guests ran there that no task has tried to stop"
	reasonDepartureUnset Reason = "this exporter has no record of how the node left"
)

// A Departure is how a node counts that is not in the cluster, and why. How is "" if that is unknown.
type Departure struct {
	How cluster.Departure
	Why Reason
}

// Decisions are the results of the last reading that the metrics do not explain.
type Decisions struct {
	Excused    map[string]Reason    // by the label id: the guests that are not known to run, and have no alert of their own
	Departures map[string]Departure // by node
}

// Decisions returns the decisions of the last reading, as new maps.
func (t *Tracker) Decisions() Decisions {
	t.mu.Lock()
	defer t.mu.Unlock()

	all := Decisions{Excused: make(map[string]Reason, len(t.excuses)), Departures: map[string]Departure{}}
	for id, why := range t.excuses {
		all.Excused[id.Label()] = why
	}
	for node := range t.memory.Absent {
		all.Departures[node] = t.departureOf(node)
	}
	return all
}

// departureOf returns how an absent node has left: as corosync has shown it, or else as its tasks do.
func (t *Tracker) departureOf(node string) Departure {
	d := t.memory.Absent[node]
	byTasks, wereAsked := t.leftByTasks[node]
	switch {
	case d.How == "" && wereAsked:
		return byTasks
	case d.Why == "":
		return Departure{How: d.How, Why: reasonDepartureUnset}
	}
	return Departure{How: d.How, Why: d.Why}
}

// whyMayBeOff explains an intent without a cause, of a guest without HA.
func (r Reading) whyMayBeOff(id pve.GuestID, g guest) Reason {
	own := r.ownOf(g.Node)
	switch {
	case !r.State.Watches(g.Node):
		return reasonOtherNode
	case g.Own.Wish == wishStop:
		return reasonStopped
	case own == nil:
		return reasonTasksUnread
	case g.Own.EndedBy == NodeLost:
		return reasonTakenOver
	case g.Own.CameOff:
		return reasonCameOff
	case g.Own.Wish == "":
		return reasonStopped
	case own.Guests[id].OnBootUnread:
		return reasonOnBootUnread
	}
	return reasonNoOnBoot
}

// whyNotDown explains why a guest with a cause has no alert of its own, although it is not known to run.
func (r Reading) whyNotDown(g guest, cause Cause, s status, service pve.HAService) Reason {
	switch {
	case cause == NodeLost:
		return reasonLostWithNode
	case cause == Ended:
		return reasonNoOnBoot
	case s == unknown && r.lacksTasksOf(g):
		return reasonTasksUnread
	case s == unknown:
		return reasonStatusUnknown
	case s == locked:
		return reasonLocked
	case r.mayBeStopped(g, service):
		return reasonStoppedByHA
	case !r.State.HasQuorum():
		return reasonNoQuorum
	case cause == StartsAtBoot && r.awaitsStartAll(g):
		return reasonAwaitsStartAll
	}
	return reasonTimeToStart
}
