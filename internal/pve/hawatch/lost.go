package hawatch

import (
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// haManagerOverdue is for how long the condition KindManager must last before a silent LRM counts as a lost node.
const haManagerOverdue = time.Minute

// An haOrigin is where a service comes from. Unlike an haFailover, it outlasts the state "error" and a time without a manager.
type haOrigin struct {
	ranOn    string // the node on which it was last seen running; "" if it never was
	lostWith string // the first node that was lost with it since then; "" if there is none
}

// findLost updates the origins of all services, and adds the condition KindLost. found must already have the other conditions. lost has the
// nodes that the manager has lost.
func (c *haConditions) findLost(found haFindings, s haSnapshot, lost map[string]bool) {
	origins := make(map[string]haOrigin, len(s.ha.Services))
	progressing := c.nodesThatStartedLostServices(s, lost)
	for _, service := range s.ha.Services {
		origin := c.nextOrigin(s, service, lost[service.Node])
		origins[service.SID] = origin
		if origin.lostWith == "" {
			continue
		}

		// A node that is lost while HA is disarmed does not reset itself, so its guests may still run, and no failover is due. If they are
		// frozen, they stay so after HA is armed again.
		lostWhileDisarmed := s.isDisarmedFor(service) && !found[Subject{Kind: KindDisarmed, ID: service.ID()}]
		staysFrozen := service.Node == origin.lostWith && service.State == pve.HAServiceFreeze && s.lrms[service.Node].Mode == pve.LRMModeDisarm
		// An LRM starts only a few services at a time. So the time of those that wait begins again with each start on their node.
		isQueued := progressing[service.Node] && service.State == pve.HAServiceStarted
		found[Subject{Kind: KindLost, ID: service.ID(), Node: origin.lostWith}] = !lostWhileDisarmed && !staysFrozen && !isQueued
	}
	s.origins = origins
}

// nodesThatStartedLostServices returns the nodes on which a service of a lost node has started since the previous snapshot.
func (c *haConditions) nodesThatStartedLostServices(s haSnapshot, lost map[string]bool) map[string]bool {
	nodes := map[string]bool{}
	for _, service := range s.ha.Services {
		wasLost := s.origins[service.SID].lostWith != ""
		if wasLost && hasStarted(service) && !lost[service.Node] && c.agents[service.Node].alive {
			nodes[service.Node] = true
		}
	}
	return nodes
}

// nextOrigin returns the origin of a service after a snapshot.
func (c *haConditions) nextOrigin(s haSnapshot, service pve.HAService, nodeIsLost bool) haOrigin {
	origin := s.origins[service.SID]
	nodeWorks := !nodeIsLost && c.agents[service.Node].alive
	stayed := service.Node == origin.lostWith
	waits := pve.AwaitsStart(service) || service.State.Phase() == pve.HAFailingOver

	switch {
	case nodeWorks && hasStarted(service):
		return haOrigin{ranOn: service.Node}
	case !service.Known, service.Requested != pve.HARequestStarted:
		origin.lostWith = ""
	case stayed && s.isFrozenForRestart(service), stayed && nodeWorks && !waits:
		origin.lostWith = "" // the node only restarts, or is back before it was fenced
	case origin.lostWith == "":
		origin.lostWith = c.lostNodeOf(s, service, nodeIsLost)
	}
	return origin
}

// lostNodeOf returns the node whose loss has stopped a service, or "" if this snapshot shows none.
func (c *haConditions) lostNodeOf(s haSnapshot, service pve.HAService, nodeIsLost bool) string {
	// A manager that does not work marks no node as lost. An LRM that was stopped on purpose has left the mode "active".
	agentDied := !c.agents[service.Node].alive && s.lrms[service.Node].Mode == pve.LRMModeActive
	isUnnoticed := agentDied && c.lasted(Subject{Kind: KindManager}) > haManagerOverdue

	switch {
	case service.State.Phase() == pve.HAFailingOver, nodeIsLost && s.mustBeRecovered(service), isUnnoticed && hasStarted(service):
		return service.Node
	}

	// The service may have got its new node before the tracker started, or between two snapshots.
	from := pve.RecoveredFrom(s.ha, service)
	if ranOn := s.origins[service.SID].ranOn; ranOn != "" && ranOn != from {
		return ""
	}
	return from
}
