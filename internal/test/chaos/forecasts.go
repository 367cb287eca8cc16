package chaos

import (
	"slices"
	"time"
)

// A forecast is what a reporter has said about the future of a guest.
type forecast struct {
	violation // if it turns out to be false
	guest     *guest
	restarts  bool          // HA starts it; else it stays off
	known     time.Duration // the reporter can know what has happened until then
	due       time.Duration
}

// forecastSlack is the time that HA may take longer than a reporter has said: some of its rounds, and the start of the guest.
const forecastSlack = time.Minute

// checkForecasts compares the forecasts that are due with what has happened.
func (s *sequence) checkForecasts() {
	w := s.world
	s.forecasts = slices.DeleteFunc(s.forecasts, func(f forecast) bool {
		ran := s.truth.held(subject{kind: guestRuns, guest: f.guest}, span{f.at + tick, w.now})
		if w.now < f.due && !ran {
			return false
		}
		if ran != f.restarts && !s.isVoid(f) {
			if f.restarts && s.truth.held(subject{kind: badTarget}, span{f.at, w.now}) {
				f.code += ", because it cannot open its disk"
			}
			f.text += " was said at " + f.at.String()
			f.at = w.now
			s.add(f.violation)
		}
		return true
	})
}

// isVoid returns whether something has happened that the reporter could not foresee: a further fault, a repair, or work on the cluster.
func (s *sequence) isVoid(f forecast) bool {
	w := s.world
	onlyMonitoring := []string{"exporter-down", "exporter-restart", "prometheus-restart", "pager-reboot", "pager-away", "new-pager", "near-miss"}
	isNews := func(e event) bool {
		return e.at > f.known && e.at <= w.now && !slices.Contains(onlyMonitoring, e.action)
	}
	changes := func(t *trouble) bool {
		lasts := t.until == w.now
		switch {
		case t.guest != nil && t.kind != pinned, t.kind.limit() == 0, t.kind == exporterDown:
			return false
		case t.kind.in(lockStuck, fenceStuck, agentDead) && f.restarts:
			return lasts
		case t.kind.in(nodeLost, quorumLost, disarmed) && t.since > f.known:
			return true
		case t.kind == managerDead && t.since > f.known-time.Minute: // its status is trusted for a while
			return true
		}
		return t.until > f.known && !lasts
	}
	hasReturned := func(n *node) bool {
		return n.joinedAt > f.known || (n.haState == "online" && s.truth.held(subject{kind: inMaintenance, node: n}, span{f.known, w.now}))
	}
	if !f.restarts && slices.ContainsFunc(w.nodes, hasReturned) {
		return true
	}
	return (f.restarts && f.guest.broken) || slices.ContainsFunc(s.plan.events, isNews) || slices.ContainsFunc(s.truth.all, changes)
}
