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
	ha       pve.HA
	lrms     map[string]pve.HALRM
	gap      time.Duration // since the last snapshot; 0 for the first one
	disarmed bool
}

func (s haSnapshot) observeNodes() {
	seen := map[string]bool{}
	for _, current := range s.ha.Nodes {
		seen[current.Name] = true
		n, known := s.nodes[current.Name]
		if !known {
			n = &haNode{state: current.State}
			s.nodes[current.Name] = n
		}

		// The manager leaves the state fence when it has got the lock of the node's LRM.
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

// lastSignOfLife returns the time of the last sign of life of a node: the last status of its LRM. If the clock of a known node was
// wrong, the status can seem to be older than the last snapshot in which the node was online.
func (s haSnapshot) lastSignOfLife(node string, known bool) time.Time {
	written := s.localTime(s.lrms[node].Updated)
	if written.IsZero() || written.After(s.ha.At) {
		return s.ha.At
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
	return s.ha.At.Add(written.Sub(s.ha.At))
}

func (s haSnapshot) observeServices() {
	seen := make(map[string]bool, len(s.ha.Services))
	for _, current := range s.ha.Services {
		seen[current.SID] = true
		tracked := s.services[current.SID]
		if tracked == nil {
			tracked = &haService{errored: !s.begun && current.State == pve.HAServiceError}
			s.services[current.SID] = tracked
		}
		if !current.Known { // ignored, or just configured
			*tracked = haService{errored: tracked.errored}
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

func (s haSnapshot) observeService(tracked *haService, current pve.HAService) {
	if s.disarmed && tracked.failover == nil && !s.lostBeforeDisarm(current.Node) {
		return // the manager does not recover the services of nodes that are lost now
	}

	if tracked.failover == nil {
		tracked.failover = s.missedFailover(tracked, current)
	}
	tracksThisNode := tracked.failover != nil && tracked.failover.node == current.Node
	if s.needsFailover(current) && !tracksThisNode {
		tracked.failover = s.newFailover(tracked.failover, current)
	}

	if tracked.failover != nil {
		s.observeFailover(tracked, current)
	}
	s.countError(tracked, current)
}

// lostBeforeDisarm returns whether a node was lost while HA was armed. If the master was lost with it, the next master may
// start with the command to disarm HA.
func (s haSnapshot) lostBeforeDisarm(node string) bool {
	n := s.nodes[node]
	if s.wasDisarmed || n == nil || n.lostAt.IsZero() {
		return false
	}
	deadAt := n.lostAt.Add(pve.HADeadAfter)
	return deadAt.Before(s.last)
}

// needsFailover returns whether the manager must recover a service.
func (s haSnapshot) needsFailover(current pve.HAService) bool {
	n := s.nodes[current.Node]
	if n == nil || !pve.IsLostForHA(n.state) {
		// A node can return before its service has a new one. The service then stays there.
		return current.State.Phase() == pve.HAFailingOver
	}
	return s.mustBeRecovered(current)
}

// mustBeRecovered returns whether a service on a lost node needs another one.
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

// isFrozenForRestart returns whether a service is frozen because its node or LRM restarts. In all other cases, a frozen service on a
// lost node is left over from a command that the node did not carry out, and nothing recovers it.
func (s haSnapshot) isFrozenForRestart(current pve.HAService) bool {
	if current.State != pve.HAServiceFreeze {
		return false
	}
	mode := s.lrms[current.Node].Mode
	return mode == pve.LRMModeRestart || mode == pve.LRMModeShutdown || s.isBack(current.Node)
}

// isBack returns whether the LRM of a lost node writes its status again. A manager that does not work has not noticed that.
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

// newFailover starts a failover. If the new node of a failover is lost too, the failover continues with its first loss.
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

// missedFailover returns the failover of a service that has left a lost node since the last snapshot. The last command of the
// node's LRM must be the start of the service: after a migration, it would be another one.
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

	// The service can also have left the node by a migration. The last command of the lost node's LRM for it is then not a start.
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

// observeFailover updates the failover of v, and ends it if it has succeeded or is not needed any more.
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
		tracked.failover = nil // a user has stopped it
	case limit > 0 && !f.phaseStartUnseen && s.ha.At.Sub(f.since) > limit:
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

	if f.phaseStartUnseen && f.phase >= haRecovery {
		// The node was fenced before the tracker started, so an earlier exporter may have counted that.
		n.fencedAt = s.ha.At
		return
	}
	s.countFence(f.node, n)
}

// isFailoverObsolete returns whether a service needs no failover any more, because it was moved before the loss, or its node is back.
func (s haSnapshot) isFailoverObsolete(tracked *haService, current pve.HAService) bool {
	f := tracked.failover
	n := s.nodes[f.node]
	moved := current.Node != f.node
	switch {
	case moved && f.phase < haFencing && tracked.target == current.Node:
		return true // the node has finished the migration before the loss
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

// countFailover counts a successful failover, which ended with the status of the new LRM or of the master.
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
func (s haSnapshot) countFailure(f *haFailover) {
	if !f.failed {
		f.failed = true
		s.addNode(f.node)
		s.counts.Failed[f.node]++
	}
}

// countError counts a service that comes to the state error, in which the manager ignores it until a user disables it.
func (s haSnapshot) countError(tracked *haService, current pve.HAService) {
	switch {
	case current.State == pve.HAServiceStopped, hasStarted(current):
		tracked.errored = false
	case current.State == pve.HAServiceError:
		if tracked.failover == nil { // an error outside of a failover counts for the node that has the service
			tracked.failover = &haFailover{node: current.Node}
		}
		if !tracked.errored {
			s.countFailure(tracked.failover)
		}
		tracked.errored = true
		tracked.failover = nil
	}
}
