package pve

import (
	"slices"
	"time"
)

// haTraceLifetime is for how long the last status of a lost node is taken as the reason why a service does not run. Later, the service has
// more likely run on another node in between.
const haTraceLifetime = time.Hour

// AwaitsStart reports whether a service is requested to run, but its start has not succeeded yet.
func AwaitsStart(s HAService) bool {
	starts := slices.Contains([]HAState{HAServiceStarted, HAServiceRelocate, HAServiceError}, s.State)
	triesNextNode := s.FailedNodes > 0 // a VM then has the state "migrate", although it is off
	return (starts || triesNextNode) && s.Requested == HARequestStarted && !s.Running && !s.Confirmed
}

// RecoveredFrom returns the lost node from which the manager has taken a service that has not started yet, or "". The manager keeps no
// record of that node. But the last status of the node's LRM lists the service as started, until the node is back.
func RecoveredFrom(h HA, s HAService) string {
	if !AwaitsStart(s) {
		return ""
	}

	var last HALRM
	for _, l := range h.LRMs {
		isLost := slices.ContainsFunc(h.Nodes, func(n HANode) bool { return n.Name == l.Node && IsLostForHA(n.State) })
		if isLost && slices.Contains(l.Started, s.SID) && l.Updated.After(last.Updated) {
			last = l
		}
	}

	if last.Node == s.Node || h.At.Sub(last.Updated) > haTraceLifetime {
		return ""
	}
	return last.Node
}
