package hawatch

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// An haSnapshot is a new HA state together with the tracker. Its methods compare the two, count the events, and update the tracker.
type haSnapshot struct {
	*Tracker
	ha       pve.HA
	lrms     map[string]pve.HALRM
	gap      time.Duration // since the last trusted snapshot; 0 for the first one
	disarmed bool
}

// observeNodes counts the confirmed fencings, and records when each node was lost.
func (s haSnapshot) observeNodes() {
	seen := map[string]bool{}
	for _, current := range s.ha.Nodes {
		seen[current.Name] = true
		n, known := s.nodes[current.Name]
		if !known {
			n = &haNode{state: current.State}
			s.nodes[current.Name] = n
		}

		// A node leaves the state "fence" when the manager has got the lock of the node's LRM. That confirms the fencing.
		if n.state == pve.HANodeFence && current.State != pve.HANodeFence {
			s.countFence(current.Name, n)
		}

		switch {
		case !pve.IsLostForHA(current.State):
			n.lostAt = time.Time{}
		case n.lostAt.IsZero():
			n.lostAt = s.lastSignOfLife(current.Name, known)
		}
		n.state = current.State
	}
	maps.DeleteFunc(s.nodes, func(name string, _ *haNode) bool { return !seen[name] })
}

// lastSignOfLife returns when the LRM of a lost node last wrote its status. known is true if the previous snapshot had the node too.
func (s haSnapshot) lastSignOfLife(node string, known bool) time.Time {
	written := s.localTime(s.lrms[node].Updated)
	if written.IsZero() || written.After(s.ha.At) {
		return s.ha.At
	}

	// If known is true, the node was still online in the previous snapshot. Its last status cannot be much older than that snapshot, unless
	// the clock of the node was wrong. So limit how old the result can be.
	if earliest := s.last.Add(-pve.HAMasterTimeout); known && written.Before(earliest) {
		return earliest
	}
	return written
}

// localTime returns a timestamp that a node wrote as the same moment, but with a reading of our monotonic clock, which it takes from
// s.ha.At. Durations that are measured from the result then stay correct if the clock of this machine is set later.
func (s haSnapshot) localTime(written time.Time) time.Time {
	if written.IsZero() {
		return written
	}
	return s.ha.At.Add(written.Sub(s.ha.At))
}

// observeServices compares each service with the previous snapshot, and forgets the services that were removed.
func (s haSnapshot) observeServices() {
	seen := make(map[string]bool, len(s.ha.Services))
	for _, current := range s.ha.Services {
		seen[current.SID] = true
		tracked := s.services[current.SID]
		if tracked == nil {
			tracked = &haService{failed: !s.begun && current.State == pve.HAServiceError}
			s.services[current.SID] = tracked
		}
		if !current.Known { // the manager does not know a service that is ignored, or was only just configured
			*tracked = haService{failed: tracked.failed}
			continue
		}

		if tracked.failover != nil && s.gap > haMaxGap { // time without snapshots does not count towards the limit of a phase
			tracked.failover.since = tracked.failover.since.Add(s.gap)
		}
		before := tracked.failover
		s.observeService(tracked, current)
		if before != nil {
			ended := tracked.failover == nil
			s.noteLate(before, current, ended)
		}

		tracked.node = current.Node
		tracked.state = current.State
		tracked.target = current.Target
	}
	maps.DeleteFunc(s.services, func(sid string, _ *haService) bool { return !seen[sid] })
}

// observeService starts, continues or ends the failover of one service, and counts its errors.
func (s haSnapshot) observeService(tracked *haService, current pve.HAService) {
	if s.disarmed && tracked.failover == nil && !s.lostBeforeDisarm(current.Node) {
		return // the manager does not recover the services of a node that is lost while HA is disarmed
	}

	if tracked.failover == nil {
		tracked.failover = s.missedFailover(tracked, current)
	}
	tracksThisNode := tracked.failover != nil && tracked.failover.node == current.Node
	if s.needsFailover(current) && !tracksThisNode {
		tracked.failover = s.newFailover(tracked.failover, current)
		if current.State != pve.HAServiceFreeze { // a frozen service may still be in the state "error"
			tracked.failed = false
		}
	}

	if tracked.failover != nil {
		s.observeFailover(tracked, current)
	}
	s.countError(tracked, current)
}

// lostBeforeDisarm reports whether a node was already dead at the time of the previous snapshot, while HA was still armed. The tracker can
// miss the start of that node's failovers: if the node was the master, the first status of the next master can already say that HA is
// disarmed.
func (s haSnapshot) lostBeforeDisarm(node string) bool {
	n := s.nodes[node]
	if s.wasDisarmed || n == nil || n.lostAt.IsZero() {
		return false
	}
	// Proxmox VE considers a node dead when its LRM has written no status for HADeadAfter. s.last is the time of the previous snapshot.
	deadAt := n.lostAt.Add(pve.HADeadAfter)
	return deadAt.Before(s.last)
}

// needsFailover reports whether the manager has to recover a service.
func (s haSnapshot) needsFailover(current pve.HAService) bool {
	n := s.nodes[current.Node]
	if n == nil || !pve.IsLostForHA(n.state) {
		// The node is not lost, but it may have returned while its service is still in the state "fence" or "recovery".
		return current.State.Phase() == pve.HAFailingOver
	}
	return s.mustBeRecovered(current)
}

// mustBeRecovered reports whether a service on a lost node needs a new node.
func (s haSnapshot) mustBeRecovered(current pve.HAService) bool {
	if s.isFrozenForRestart(current) {
		return false
	}
	frozenButWanted := current.State == pve.HAServiceFreeze && !current.Requested.KeepsOff()
	return mayRun(current.State) || frozenButWanted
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

// isFrozenForRestart reports whether a service is frozen because its node or its LRM restarts, which is no failure. Any other frozen
// service on a lost node is left over from a command that the node did not carry out, and the manager never recovers it.
func (s haSnapshot) isFrozenForRestart(current pve.HAService) bool {
	if current.State != pve.HAServiceFreeze {
		return false
	}
	mode := s.lrms[current.Node].Mode
	return mode == pve.LRMModeRestart || mode == pve.LRMModeShutdown || s.isBack(current.Node)
}

// isBack reports whether the LRM of a lost node writes its status again. The state of the node is not enough to tell that, because a
// manager that does not work still lists the node as lost.
func (s haSnapshot) isBack(node string) bool {
	n := s.nodes[node]
	if n == nil || n.lostAt.IsZero() {
		return false
	}

	written := s.localTime(s.lrms[node].Updated)
	writtenAfterLoss := written.Sub(n.lostAt) > pve.HADeadAfter
	isRecent := s.ha.At.Sub(written).Abs() < pve.HADeadAfter
	return writtenAfterLoss && isRecent
}

// newFailover returns a new failover of a service from its current node. before is the unfinished failover that had moved the service to
// that node, or nil. With such an earlier failover, the new one keeps the time at which the first node was lost.
func (s haSnapshot) newFailover(before *haFailover, current pve.HAService) *haFailover {
	f := &haFailover{node: current.Node, lostAt: s.ha.At, began: s.ha.At, since: s.ha.At, phaseStartUnseen: !s.begun}
	f.phase = s.phaseOf(f, current)

	// Find out when the node was lost.
	n := s.nodes[current.Node]
	written := s.localTime(s.lrms[current.Node].Updated)
	switch {
	case n != nil && !n.lostAt.IsZero():
		f.lostAt = n.lostAt
	case n == nil && !written.IsZero() && written.Before(f.lostAt): // the manager does not list the node, but its LRM has left a status
		f.lostAt = written
	default: // usually the node is back, and its LRM has overwritten the status from before the loss
		f.untimed = true
	}

	if before != nil && before.lostAt.Before(f.lostAt) {
		f.lostAt = before.lostAt
		f.untimed = before.untimed
	}
	return f
}

// missedFailover detects a failover that was not seen to begin: the service has moved from a lost node to another one between two
// snapshots. It returns nil if the service has not moved, or has moved for another reason.
func (s haSnapshot) missedFailover(tracked *haService, current pve.HAService) *haFailover {
	n := s.nodes[tracked.node]
	if n == nil || !pve.IsLostForHA(n.state) {
		return nil
	}

	startedElsewhere := current.State == pve.HAServiceStarted && current.Node != "" && current.Node != tracked.node
	wasRunningOrFrozen := mayRun(tracked.state) || tracked.state == pve.HAServiceFreeze
	if !startedElsewhere || !wasRunningOrFrozen {
		return nil
	}

	// The service may have left the node by a migration instead. That is so if its new node was the target of a migration, or if the last
	// command for it on the lost node was not a successful start.
	migrated := tracked.target == current.Node || !slices.Contains(s.lrms[tracked.node].Started, current.SID)
	// While HA was disarmed, a user may have moved the guest. The manager notices that only when HA is armed again.
	maybeMovedByUser := s.wasDisarmed && tracked.state == pve.HAServiceStarted
	if migrated || maybeMovedByUser {
		return nil
	}

	return &haFailover{
		node:    tracked.node,
		lostAt:  n.lostAt,
		began:   s.last,
		phase:   haRecovery,
		since:   s.ha.At,
		untimed: s.gap > haMaxTimingGap,
	}
}

// phaseOf returns the phase of failover f in this snapshot.
func (s haSnapshot) phaseOf(f *haFailover, current pve.HAService) haPhase {
	n := s.nodes[f.node]
	moved := current.Node != f.node
	// If HA is disarmed with the resource mode "ignore", the service is not frozen, but keeps the state "started".
	suspended := current.State == pve.HAServiceFreeze || s.disarmed

	switch {
	case current.State == pve.HAServiceRecovery:
		return haRecovery
	case moved && suspended:
		return haSuspended
	case moved:
		return haStarting
	case current.State == pve.HAServiceFence, n != nil && n.state == pve.HANodeFence:
		return haFencing
	case current.State == pve.HAServiceFreeze:
		return haFrozen
	}
	return haLost
}

// observeFailover updates the failover of a service. It ends the failover if that has succeeded or is not needed any more, and counts it as
// failed if its phase has lasted too long.
func (s haSnapshot) observeFailover(tracked *haService, current pve.HAService) {
	f := tracked.failover
	if s.isFailoverObsolete(tracked, current) {
		tracked.failover = nil
		return
	}

	phase := s.phaseOf(f, current)
	if phase >= haRecovery {
		s.countImpliedFence(f)
	}
	if phase != f.phase {
		f.phase = phase
		f.since = s.ha.At
		f.phaseStartUnseen = false
	}

	moved := current.Node != f.node
	limit := phase.limit()
	switch {
	case moved && hasStarted(current):
		s.countFailover(f, current)
		tracked.failover = nil
	case current.State == pve.HAServiceStopped, moved && current.State == pve.HAServiceRequestStop:
		tracked.failover = nil // a user has stopped the service
	case limit > 0 && !f.phaseStartUnseen && s.ha.At.Sub(f.since) > limit:
		s.countFailure(tracked, f)
	}
}

// countImpliedFence counts the fencing of the lost node of f, unless it has been counted already. It is called when f has reached the phase
// haRecovery or a later one. That proves the fencing, even if no snapshot has shown the node in the state "fence".
func (s haSnapshot) countImpliedFence(f *haFailover) {
	n := s.nodes[f.node]
	// If fencedAt is at or after the start of this failover, this fencing has been counted already.
	if n == nil || !n.fencedAt.Before(f.began) {
		return
	}

	if f.phaseStartUnseen && f.phase >= haRecovery {
		// The node was fenced before the tracker started, so an earlier exporter may have counted that. Mark the fencing as counted without
		// counting it.
		n.fencedAt = s.ha.At
		return
	}
	s.countFence(f.node, n)
}

// isFailoverObsolete reports whether a service needs no failover after all: it has migrated before its node was lost, or the node only
// restarts, or the node is back.
func (s haSnapshot) isFailoverObsolete(tracked *haService, current pve.HAService) bool {
	f := tracked.failover
	n := s.nodes[f.node]
	moved := current.Node != f.node
	switch {
	case moved && f.phase < haFencing && tracked.target == current.Node:
		return true // the migration had finished before the node was lost
	case n != nil && pve.IsLostForHA(n.state):
		return s.isFrozenForRestart(current)
	case moved: // the node is back; the move was a failover only if the manager had begun to fence the node
		return f.phase < haFencing
	}
	return current.State.Phase() != pve.HAFailingOver
}

func (s haSnapshot) countFence(node string, n *haNode) {
	s.addNode(node)
	s.counts.Fences[node]++
	n.fencedAt = s.ha.At
}

// countFailover counts a successful failover and records its duration. The failover ends at the timestamp of the status that shows the
// start: that of the new node's LRM if it confirms the start, otherwise that of the master.
func (s haSnapshot) countFailover(f *haFailover, current pve.HAService) {
	s.addNode(f.node)
	s.counts.Failovers[f.node]++

	end := s.localTime(s.ha.Updated)
	if written := s.localTime(s.lrms[current.Node].Updated); current.Confirmed && !written.IsZero() {
		end = written
	}
	if end.After(s.ha.At) {
		end = s.ha.At
	}
	if !f.untimed && s.gap <= haMaxTimingGap && end.After(f.lostAt) {
		s.counts.Durations = append(s.counts.Durations, end.Sub(f.lostAt))
	}
}

// countFailure counts a failed failover once.
func (s haSnapshot) countFailure(tracked *haService, f *haFailover) {
	if !f.failed {
		f.failed = true
		s.addNode(f.node)
		s.counts.Failed[f.node]++
	}
	tracked.failed = true
}

// countError counts a failed failover when a service of a lost node enters the state "error". The manager ignores such a service until a
// user disables it. A service that cannot start for another reason has had no failover.
func (s haSnapshot) countError(tracked *haService, current pve.HAService) {
	switch {
	case hasStarted(current):
		tracked.failed = false
	case current.State == pve.HAServiceError:
		if f := s.failoverBeforeError(tracked, current); f != nil {
			s.countFailure(tracked, f)
		}
		tracked.failed = true
		tracked.failover = nil
	}
}

// failoverBeforeError returns the failover that has ended in the state "error", or nil if there is none or it may be counted already.
func (s haSnapshot) failoverBeforeError(tracked *haService, current pve.HAService) *haFailover {
	if tracked.failed {
		return nil
	}
	if tracked.failover != nil {
		return tracked.failover
	}

	// The service may have left the lost node before the tracker started, or between two snapshots.
	n := s.nodes[current.Node]
	origin := s.conditions.nextOrigin(s, current, n != nil && pve.IsLostForHA(n.state))
	if origin.lostWith == "" {
		return nil
	}
	return &haFailover{node: origin.lostWith}
}
