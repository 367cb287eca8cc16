package verdict

import (
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

// failedFailoverFrom returns the lost node of an HA guest whose failover has failed, or "". The state error is a failure at once. For other
// states, the alert decides whether they have lasted too long.
func failedFailoverFrom(s cluster.State, v pve.HAService) string {
	from, hasAlert := s.Observed.FailedFailovers[v.SID]
	shouldRun, inError := v.Requested == pve.HARequestStarted, v.State == pve.HAServiceError

	switch {
	case hasAlert && (shouldRun || inError): // the repair disables the guest first, and the state error lasts until HA's next round
		return from
	case !shouldRun, !inError:
		return ""
	case s.LostWith != nil, s.HasAlertState(): // the exporters have watched the guest, which is better evidence than one state
		return s.LostWith[v.SID]
	}
	return pve.RecoveredFrom(*s.HA, v)
}

// asFailedFailover turns the problem of an HA guest that does not run into that of its failed failover from a node.
func asFailedFailover(s cluster.State, p cluster.Problem, v pve.HAService, from string) cluster.Problem {
	p.OtherAlerts = append(p.OtherAlerts, p.Code, cluster.HAFailoverSlow)
	p.Code = cluster.HAFailoverFailed
	p.Severity = cluster.Critical
	if s.IsOffline(from) {
		p.Cause = nodeDown(from)
	}

	switch {
	case v.Node == "":
		p.Text = fmt.Sprintf("failover of %s from %s failed", haGuest(s, v), from)
	case v.State == pve.HAServiceError:
		p.Text = fmt.Sprintf("failover of %s from %s failed: it is in state error on %s", haGuest(s, v), from, v.Node)
	default:
		p.Text = fmt.Sprintf("failover of %s from %s failed: it does not run on %s", haGuest(s, v), from, v.Node)
	}
	return p
}
