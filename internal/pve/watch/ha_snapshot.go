package watch

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// An haSnapshot is a snapshot that is compared with the state of the tracker.
type haSnapshot struct {
	*HATracker
	h        pve.HA
	lrms     map[string]pve.HALRM
	gap      time.Duration // since the last snapshot; 0 for the first one
	disarmed bool
}

func (s haSnapshot) observeNodes() {
	seen := map[string]bool{}
	for _, now := range s.h.Nodes {
		seen[now.Name] = true
		n, known := s.nodes[now.Name]
		if !known {
			n = &haNode{state: now.State}
			s.nodes[now.Name] = n
		}

		// The manager leaves the state fence when it has got the lock of the node's LRM.
		if n.state == pve.HANodeFence && now.State != pve.HANodeFence {
			s.countFence(now.Name, n)
		}

		switch {
		case !pve.IsLostForHA(now.State):
			n.lost = time.Time{}
		case n.lost.IsZero():
			n.lost = s.lostAt(now.Name, known)
		}
		n.state = now.State
	}
	maps.DeleteFunc(s.nodes, func(name string, _ *haNode) bool { return !seen[name] })
}

// lostAt returns the time of the last sign of life of a node: the last status of its LRM. If the clock of a known node was
// wrong, the status can seem to be older than the last snapshot in which the node was online.
func (s haSnapshot) lostAt(node string, known bool) time.Time {
	written := s.localTime(s.lrms[node].Updated)
	if written.IsZero() || written.After(s.h.At) {
		return s.h.At
	}

	// A node that the tracker knows was online in the previous snapshot. If its status seems to be much older than that snapshot,
	// the clock of the node was wrong.
	if earliest := s.last.Add(-pve.HAMasterTimeout); known && written.Before(earliest) {
		return earliest
	}
	return written
}

// localTime converts a time that a node wrote, so that it stays correct if somebody sets the clock of this machine.
func (s haSnapshot) localTime(written time.Time) time.Time {
	if written.IsZero() {
		return written
	}
	return s.h.At.Add(written.Sub(s.h.At))
}

func (s haSnapshot) observeServices() {
	seen := make(map[string]bool, len(s.h.Services))
	for _, now := range s.h.Services {
		seen[now.SID] = true
		v := s.services[now.SID]
		if v == nil {
			v = &haService{errored: !s.begun && now.State == pve.HAServiceError}
			s.services[now.SID] = v
		}
		if !now.Known { // ignored, or just configured
			*v = haService{errored: v.errored}
			continue
		}

		if v.failover != nil && s.gap > haMaxGap { // time without snapshots does not count towards the limit of a phase
			v.failover.since = v.failover.since.Add(s.gap)
		}
		before := v.failover
		s.observeService(v, now)
		if before != nil {
			ended := v.failover == nil
			s.noteLate(before, now, ended)
		}

		v.node = now.Node
		v.state = now.State
		v.target = now.Target
	}
	maps.DeleteFunc(s.services, func(sid string, _ *haService) bool { return !seen[sid] })
}

func (s haSnapshot) observeService(v *haService, now pve.HAService) {
	if s.disarmed && v.failover == nil && !s.lostBeforeDisarm(now.Node) {
		return // the manager does not recover the services of nodes that are lost now
	}

	if v.failover == nil {
		v.failover = s.missedFailover(v, now)
	}
	tracksThisNode := v.failover != nil && v.failover.node == now.Node
	if s.needsFailover(now) && !tracksThisNode {
		v.failover = s.newFailover(v.failover, now)
	}

	if v.failover != nil {
		s.observeFailover(v, now)
	}
	s.countError(v, now)
}

// lostBeforeDisarm returns whether a node was lost while HA was armed. If the master was lost with it, the next master may
// start with the command to disarm HA.
func (s haSnapshot) lostBeforeDisarm(node string) bool {
	n := s.nodes[node]
	if s.wasDisarmed || n == nil || n.lost.IsZero() {
		return false
	}
	deadAt := n.lost.Add(pve.HADeadAfter)
	return deadAt.Before(s.last)
}

// needsFailover returns whether the manager must recover a service.
func (s haSnapshot) needsFailover(now pve.HAService) bool {
	n := s.nodes[now.Node]
	if n == nil || !pve.IsLostForHA(n.state) {
		// A node can return before its service has a new one. The service then stays there.
		return now.State.Phase() == pve.HAFailingOver
	}
	return s.mustBeRecovered(now)
}

// mustBeRecovered returns whether a service on a lost node needs another one.
func (s haSnapshot) mustBeRecovered(now pve.HAService) bool {
	if s.restarting(now) {
		return false
	}
	frozenButWanted := now.State == pve.HAServiceFreeze && !now.Requested.KeepsOff()
	return mayRun(now.State) || frozenButWanted
}

// hasStarted reports whether a service is in the state "started", and the manager or the LRM of its node reports a successful start.
func hasStarted(service pve.HAService) bool {
	startSucceeded := service.Running || service.Confirmed
	return service.State == pve.HAServiceStarted && startSucceeded
}

// mayRun returns whether a service in this state is managed and may run on its node.
func mayRun(state pve.HAState) bool {
	switch state.Phase() {
	case pve.HAUnmanaged, pve.HAOff, pve.HAStarting, pve.HAHalted:
		return false
	}
	return true
}

// restarting returns whether a service is frozen because its node or LRM restarts. In all other cases, a frozen service on a
// lost node is left over from a command that the node did not carry out, and nothing recovers it.
func (s haSnapshot) restarting(now pve.HAService) bool {
	if now.State != pve.HAServiceFreeze {
		return false
	}
	mode := s.lrms[now.Node].Mode
	return mode == pve.LRMModeRestart || mode == pve.LRMModeShutdown || s.isBack(now.Node)
}

// isBack returns whether the LRM of a lost node writes its status again. A manager that does not work has not noticed that.
func (s haSnapshot) isBack(node string) bool {
	n := s.nodes[node]
	if n == nil || n.lost.IsZero() {
		return false
	}

	written := s.localTime(s.lrms[node].Updated)
	writtenAfterLoss := written.Sub(n.lost) > pve.HADeadAfter
	isRecent := s.h.At.Sub(written).Abs() < pve.HADeadAfter
	return writtenAfterLoss && isRecent
}

// newFailover starts a failover. If the new node of a failover is lost too, the failover continues with its first loss.
func (s haSnapshot) newFailover(before *haFailover, now pve.HAService) *haFailover {
	f := &haFailover{node: now.Node, lost: s.h.At, began: s.h.At, since: s.h.At, partly: !s.begun}
	f.phase = s.phaseOf(f, now)

	// Find out when the node was lost.
	n := s.nodes[now.Node]
	written := s.localTime(s.lrms[now.Node].Updated)
	switch {
	case n != nil && !n.lost.IsZero():
		f.lost = n.lost
	case n == nil && !written.IsZero() && written.Before(f.lost): // the manager does not list the node, but its LRM has left a status
		f.lost = written
	default: // usually the node is back, and its LRM has overwritten the status from before the loss
		f.untimed = true
	}

	if before != nil && before.lost.Before(f.lost) {
		f.lost = before.lost
		f.untimed = before.untimed
	}
	return f
}

// missedFailover returns the failover of a service that has left a lost node since the last snapshot. The last command of the
// node's LRM must be the start of the service: after a migration, it would be another one.
func (s haSnapshot) missedFailover(v *haService, now pve.HAService) *haFailover {
	n := s.nodes[v.node]
	if n == nil || !pve.IsLostForHA(n.state) {
		return nil
	}

	startedElsewhere := now.State == pve.HAServiceStarted && now.Node != "" && now.Node != v.node
	wasRunningOrFrozen := mayRun(v.state) || v.state == pve.HAServiceFreeze
	if !startedElsewhere || !wasRunningOrFrozen {
		return nil
	}

	// The service can also have left the node by a migration. The last command of the lost node's LRM for it is then not a start.
	migrated := v.target == now.Node || !slices.Contains(s.lrms[v.node].Started, now.SID)
	// While HA was disarmed, a user may have moved the guest. The manager notices that only when HA is armed again.
	maybeMovedByUser := s.wasDisarmed && v.state == pve.HAServiceStarted
	if migrated || maybeMovedByUser {
		return nil
	}

	return &haFailover{
		node:    v.node,
		lost:    n.lost,
		began:   s.last,
		phase:   haRecovery,
		since:   s.h.At,
		untimed: s.gap > haMaxTimingGap,
	}
}

func (s haSnapshot) phaseOf(f *haFailover, now pve.HAService) haPhase {
	n := s.nodes[f.node]
	moved := now.Node != f.node
	// If HA is disarmed with the resource mode "ignore", the service is not frozen, but keeps the state "started".
	suspended := now.State == pve.HAServiceFreeze || s.disarmed

	switch {
	case now.State == pve.HAServiceRecovery:
		return haRecovery
	case moved && suspended:
		return haSuspended
	case moved:
		return haStarting
	case now.State == pve.HAServiceFence, n != nil && n.state == pve.HANodeFence:
		return haFencing
	case now.State == pve.HAServiceFreeze:
		return haFrozen
	}
	return haLost
}

// observeFailover updates the failover of v, and ends it if it has succeeded or is not needed any more.
func (s haSnapshot) observeFailover(v *haService, now pve.HAService) {
	f := v.failover
	if s.notNeeded(v, now) {
		v.failover = nil
		return
	}

	phase := s.phaseOf(f, now)
	if phase >= haRecovery {
		s.countImpliedFence(f)
	}
	if phase != f.phase {
		f.phase = phase
		f.since = s.h.At
		f.partly = false
	}

	moved := now.Node != f.node
	limit := phase.limit()
	switch {
	case moved && hasStarted(now):
		s.countFailover(f, now)
		v.failover = nil
	case now.State == pve.HAServiceStopped, moved && now.State == pve.HAServiceRequestStop:
		v.failover = nil // a user has stopped it
	case limit > 0 && !f.partly && s.h.At.Sub(f.since) > limit:
		s.countFailure(f)
	}
}

// countImpliedFence counts the fencing of the lost node of f, unless it has been counted already. It is for a failover that has
// reached the recovery: that proves the fencing, even if no snapshot has shown the node in the state "fence".
func (s haSnapshot) countImpliedFence(f *haFailover) {
	n := s.nodes[f.node]
	if n == nil || !n.fencedAt.Before(f.began) {
		return
	}

	if f.partly && f.phase >= haRecovery {
		// The node was fenced before the tracker started, so an earlier exporter may have counted that.
		n.fencedAt = s.h.At
		return
	}
	s.countFence(f.node, n)
}

// notNeeded returns whether a service needs no failover any more, because it was moved before the loss, or its node is back.
func (s haSnapshot) notNeeded(v *haService, now pve.HAService) bool {
	f := v.failover
	n := s.nodes[f.node]
	moved := now.Node != f.node
	switch {
	case moved && f.phase < haFencing && v.target == now.Node:
		return true // the node has finished the migration before the loss
	case n != nil && pve.IsLostForHA(n.state):
		return s.restarting(now)
	case moved: // the node is back; the move was a failover only if the manager had begun to fence the node
		return f.phase < haFencing
	}
	return now.State.Phase() != pve.HAFailingOver
}

func (s haSnapshot) countFence(node string, n *haNode) {
	s.addNode(node)
	s.counts.Fences[node]++
	n.fencedAt = s.h.At
}

// countFailover counts a successful failover, which ended with the status of the new LRM or of the master.
func (s haSnapshot) countFailover(f *haFailover, now pve.HAService) {
	s.addNode(f.node)
	s.counts.Failovers[f.node]++

	end := s.localTime(s.h.Updated)
	if written := s.localTime(s.lrms[now.Node].Updated); now.Confirmed && !written.IsZero() {
		end = written
	}
	if end.After(s.h.At) {
		end = s.h.At
	}
	if !f.untimed && s.gap <= haMaxTimingGap && end.After(f.lost) {
		s.counts.Durations = append(s.counts.Durations, end.Sub(f.lost))
	}
}

// countFailure counts a failed failover once.
func (s haSnapshot) countFailure(f *haFailover) {
	if !f.failed {
		f.failed = true
		s.addNode(f.node)
		s.counts.Failed[f.node]++
	}
}

// countError counts a service that comes to the state error, in which the manager ignores it until a user disables it.
func (s haSnapshot) countError(v *haService, now pve.HAService) {
	switch {
	case now.State == pve.HAServiceStopped, hasStarted(now):
		v.errored = false
	case now.State == pve.HAServiceError:
		if v.failover == nil { // an error outside of a failover counts for the node that has the service
			v.failover = &haFailover{node: now.Node}
		}
		if !v.errored {
			s.countFailure(v.failover)
		}
		v.errored = true
		v.failover = nil
	}
}
