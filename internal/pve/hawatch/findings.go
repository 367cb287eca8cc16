package hawatch

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// find returns the conditions that hold in a snapshot, and for each whether its timer runs. If the manager does not work, that explains the
// conditions that depend on it, so their timers do not run.
func (c *haConditions) find(s haSnapshot) haFindings {
	found := haFindings{}
	managerIsNeeded := slices.ContainsFunc(s.ha.Services, func(service pve.HAService) bool {
		return service.Requested == pve.HARequestStarted
	})
	if managerIsNeeded && s.ha.Master == "" {
		for subject := range c.timers {
			// Without the status of a master, the earlier conditions cannot be checked. Keep them, unless the LRM of their node is back.
			if c.holds(subject) && !c.agents[subject.Node].alive {
				found[subject] = false
			}
		}
		found[Subject{Kind: KindNoMaster}] = true
		return found
	}
	if managerIsNeeded && !c.manager.alive {
		found[Subject{Kind: KindManager}] = true
	}

	lost := map[string]bool{}
	for _, n := range s.ha.Nodes {
		lost[n.Name] = pve.IsLostForHA(n.State)
		if n.State == pve.HANodeFence {
			found[Subject{Kind: KindFence, Node: n.Name}] = c.manager.alive
		}
		// An LRM that has never run and has no status counts as not alive too, because the manager still sends services to its node.
		if !c.agents[n.Name].alive && n.State != pve.HANodeGone {
			found[Subject{Kind: KindAgent, Node: n.Name}] = c.manager.alive && n.State == pve.HANodeOnline
		}
	}

	for _, service := range s.ha.Services {
		c.findOfService(found, s, service, lost[service.Node])
	}
	c.findLost(found, s, lost)
	return found
}

// findOfService adds the conditions of one service to found.
func (c *haConditions) findOfService(found haFindings, s haSnapshot, service pve.HAService, nodeIsLost bool) {
	id := service.ID()
	// The tracker has no record of a failover that began while HA was disarmed or had no manager. So a service that still waits on a lost
	// node counts as failing over too. Otherwise its failover would seem to be over.
	stranded := nodeIsLost && s.mustBeRecovered(service)
	tracked := s.services[service.SID] != nil && s.services[service.SID].failover != nil
	managerWorks := s.ha.Trusted() && c.manager.alive
	timerRuns := tracked && managerWorks

	switch {
	case service.State == pve.HAServiceError:
		found[Subject{Kind: KindError, ID: id}] = true
	case service.State == pve.HAServiceFence:
		found[Subject{Kind: KindFence, Node: service.Node}] = c.manager.alive
	case service.State == pve.HAServiceRecovery:
		found[Subject{Kind: KindRecovery, ID: id, Node: service.Node}] = c.manager.alive
	case stranded && !s.disarmed:
		found[Subject{Kind: KindUnfenced, ID: id, Node: service.Node}] = timerRuns
	}

	failover := Subject{Kind: KindFailover, ID: id}
	switch {
	case tracked, stranded:
		found[failover] = timerRuns
		if s.isDisarmedFor(service) {
			// The LRM of a node that was lost before HA was disarmed still has the mode "active". The manager recovers the services of that
			// node only when HA is armed again.
			lostWhileArmed := tracked || s.lrms[service.Node].Mode == pve.LRMModeActive
			found[Subject{Kind: KindDisarmed, ID: id}] = lostWhileArmed && managerWorks
		}
	case c.holds(failover), c.at.IsZero():
		// The tracker has no failover for this service, but the previous snapshot had one, or this is the first snapshot. A pending start
		// may then be the last step of a failover, so the condition holds, but its timer does not run.
		if pve.AwaitsStart(service) {
			found[failover] = false
		}
	}
}

// isDisarmedFor reports whether the command to disarm HA has halted a service.
func (s haSnapshot) isDisarmedFor(service pve.HAService) bool {
	return s.disarmed && !s.ha.DelaysDisarming(service)
}
