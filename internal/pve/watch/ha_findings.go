package watch

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// find returns the conditions of a snapshot. While the manager does not work, only the time of that condition runs.
func (c *haConditions) find(s haSnapshot) haFindings {
	found := haFindings{}
	managerIsNeeded := slices.ContainsFunc(s.ha.Services, func(service pve.HAService) bool { return service.Requested == pve.HARequestStarted })
	if managerIsNeeded && s.ha.Master == "" {
		for subject := range c.timers { // without the status of a master, only the return of a node can be seen
			if c.holds(subject) && !c.agents[subject.Node].alive {
				found[subject] = false
			}
		}
		found[HASubject{Kind: HANoMaster}] = true
		return found
	}
	if managerIsNeeded && !c.manager.alive {
		found[HASubject{Kind: HAManager}] = true
	}

	lost := map[string]bool{}
	for _, n := range s.ha.Nodes {
		lost[n.Name] = pve.IsLostForHA(n.State)
		if n.State == pve.HANodeFence {
			found[HASubject{Kind: HAFence, Node: n.Name}] = c.manager.alive
		}
		// An agent that has never run has no status, but the manager sends services to its node too.
		if !c.agents[n.Name].alive && n.State != pve.HANodeGone {
			found[HASubject{Kind: HAAgent, Node: n.Name}] = c.manager.alive && n.State == pve.HANodeOnline
		}
	}

	for _, service := range s.ha.Services {
		c.findOfService(found, s, service, lost[service.Node])
	}
	return found
}

func (c *haConditions) findOfService(found haFindings, s haSnapshot, service pve.HAService, nodeIsLost bool) {
	id := service.ID()
	// The tracker lacks a failover if it has started while HA was disarmed or had no manager. That must not look like its end.
	stranded := nodeIsLost && s.mustBeRecovered(service)
	tracked := s.services[service.SID] != nil && s.services[service.SID].failover != nil
	managerWorks := s.ha.Trusted() && c.manager.alive
	timerRuns := tracked && managerWorks

	switch {
	case service.State == pve.HAServiceError:
		found[HASubject{Kind: HAError, ID: id}] = true
	case service.State == pve.HAServiceFence:
		found[HASubject{Kind: HAFence, Node: service.Node}] = c.manager.alive
	case service.State == pve.HAServiceRecovery:
		found[HASubject{Kind: HARecovery, ID: id, Node: service.Node}] = c.manager.alive
	case stranded && !s.disarmed:
		found[HASubject{Kind: HAUnfenced, ID: id, Node: service.Node}] = timerRuns
	}

	failover := HASubject{Kind: HAFailover, ID: id}
	switch {
	case tracked, stranded:
		found[failover] = timerRuns
		if s.disarmed {
			// An LRM that was lost before the command keeps the mode "active". The manager recovers its services when HA is armed.
			lostWhileArmed := tracked || s.lrms[service.Node].Mode == pve.LRMModeActive
			found[HASubject{Kind: HADisarmed, ID: id}] = lostWhileArmed && managerWorks
		}
	case c.holds(failover), c.at.IsZero(): // it can be the rest of a failover
		if awaitsStart(service) {
			found[failover] = false
		}
	}
}

// awaitsStart returns whether a service must run, and its start has not succeeded.
func awaitsStart(service pve.HAService) bool {
	starts := slices.Contains([]pve.HAState{pve.HAServiceStarted, pve.HAServiceRelocate, pve.HAServiceError}, service.State)
	return starts && service.Requested == pve.HARequestStarted && !service.Running && !service.Confirmed
}
