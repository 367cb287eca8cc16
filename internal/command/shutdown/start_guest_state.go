package shutdown

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// backupWaitReason is the text for guestStart.why while a backup keeps the guest from starting.
const backupWaitReason = "its backup"

// updateGuest sets the state of a guest from the snapshot. Its storages are checked later, by checkStorages. If the guest runs, it
// is added to v.state.Started.
func (v *startRun) updateGuest(ctx context.Context, g Guest, s *guestStart, now clusterSnapshot) {
	if state, decided := v.stateBeforeStatus(g, *s, now); decided {
		s.state = state
		return
	}

	node := now.nodes[g.Node]
	current := node.guest(g.VMID)
	if !current.IsOn() {
		_, backsUp := node.task(anyGuest, pve.TaskBackup)
		s.locked = backsUp && current.Lock.IsOfBackup()
		s.state, s.why = v.stateOfStopped(g, *s, now)
		return
	}

	backupOnly, _ := v.startedByBackup(ctx, current)
	_, begins := node.task(g.VMID, pve.TaskStartVM, pve.TaskStartContainer)
	switch {
	case backupOnly:
		s.state = guestBlocked
		s.why = backupWaitReason
	case begins || s.state == guestStopping: // the guest has a process, but its start can still fail, or it is about to go off
		s.state = guestStarting
	default:
		s.state = guestDone
		// Record that the guest has run again. The exception is an HA guest that is not requested as started, because HA may still stop it.
		requested, managed := now.managed[g.sid()]
		if !managed || v.state.OnlyLateNodesLeft || requested == pve.HARequestStarted {
			v.state.Started[g.VMID] = v.bootOf(g.Node)
		}
	}
}

// stateBeforeStatus handles the cases in which the state of a guest does not depend on whether it runs now, for example because its
// node is not back. In all other cases, decided is false.
func (v *startRun) stateBeforeStatus(g Guest, s guestStart, now clusterSnapshot) (state guestState, decided bool) {
	node := now.nodes[g.Node]
	_, ran := v.state.Started[g.VMID]
	listed := slices.Contains(v.state.Nodes, g.Node)
	requested, managed := now.managed[g.sid()]
	_, stopping := node.stopTask(g.VMID)
	_, startsAll := node.task(anyGuest, pve.TaskStartAll)
	requestedStart := s.state == guestStarting && s.tries > 0 && v.Clock.Now().Sub(s.tried) < guestStartTimeout

	switch {
	// The cluster runs again, the guest has run, and the start has finished with its node.
	case v.state.OnlyLateNodesLeft && ran && !listed:
		return guestDone, true
	// The cluster runs again, and the guest is an HA guest that is not requested as started.
	case v.state.OnlyLateNodesLeft && managed && requested != pve.HARequestStarted:
		return guestDone, true
	case v.ready[g.Node] == "" && managed:
		return guestOfHA, true
	case v.ready[g.Node] == "":
		return guestAway, true
	case startsAll && requestedStart: // even if the guest runs: startall may still wait for its startup delay
		return guestStarting, true
	case v.ranSinceBoot(v.state, g):
		return guestDone, true
	case stopping && !v.ranAtUnknownBoot(v.state, g):
		return guestStopping, true
	case v.stoppedByHA(g, now):
		return guestOfHA, true
	}
	return s.state, false
}

// stateOfStopped returns the state of a guest that is off, and for guestBlocked what it waits for.
func (v *startRun) stateOfStopped(g Guest, s guestStart, now clusterSnapshot) (state guestState, why string) {
	_, managed := now.managed[g.sid()]
	switch {
	case managed:
		return guestOfHA, ""
	case v.ranAtUnknownBoot(v.state, g):
		return guestFailed, ""
	case s.locked:
		return guestBlocked, backupWaitReason
	// An earlier start has finished with this node, so the guest gets no further try.
	case v.state.OnlyLateNodesLeft && !slices.Contains(v.state.Nodes, g.Node):
		return guestFailed, ""
	}
	return s.stateAfterTries(v.Clock.Now().Sub(s.tried))
}

// stateAfterTries returns the state of a guest that is off and could be started. The state depends on the earlier tries, and on the
// time since the last one.
func (g guestStart) stateAfterTries(since time.Duration) (state guestState, why string) {
	failedTries := g.tries - g.refused
	pause := time.Duration(min(g.tries, startTries-1)) * startPause // 0 before the first try
	switch {
	case failedTries >= startTries && since >= startPause:
		return guestFailed, ""
	case g.tries > 0 && since < 2*pollInterval: // the node may not list the start task yet
		return guestStarting, ""
	case since >= pause:
		return guestReady, ""
	case g.refused >= startTries:
		return guestBlocked, "a request to start it that succeeds: " + g.refusal.Error()
	}
	return guestRetry, ""
}
