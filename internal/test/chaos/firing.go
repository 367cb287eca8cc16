package chaos

import (
	"maps"
	"slices"
	"time"
)

// handOver is the time in which another alert may take the place of one that has ended.
const handOver = time.Minute

// checkEndedAlerts checks that no rule has ended an alert whose trouble goes on. Alertmanager can hide such an end from the reader, but
// not from a user's own routes.
func (m *monitor) checkEndedAlerts() {
	m.ended = slices.DeleteFunc(m.ended, func(a sentAlert) bool {
		endedAt := a.endsAt.Sub(m.start)
		if m.world.now < endedAt+handOver {
			return false
		}
		labels := a.labels.Map()
		name := labels["alertname"]
		for _, t := range m.truth.open {
			goesOn := about(labels, t) && t.since < endedAt-noticeLag-m.slack() && t.kind.limit() > 0
			if goesOn && claims[name].past == 0 && !m.linksAreUnclear(name) && !m.prometheus.hasAlertAbout(t) {
				m.reportEarlyEnd(name, endedAt, t)
			}
		}
		return true
	})
}

// reportEarlyEnd reports an alert that has ended too early. The relay needs evidence for an end, so with pagers only the views suffer,
// unless the reader gets that end.
func (m *monitor) reportEarlyEnd(alert string, endedAt time.Duration, t *trouble) {
	e := incompleteView
	if m.isPlain() {
		e = falseAllClear
	}
	reporter{m.sequence, messageView, m.node, m}.report(e, "rule: "+alert+" stops firing", "at %s, in spite of: %s", endedAt, t)
}

// hasAlertAbout returns whether an alert about a trouble or its cause is pending or fires.
func (p *prometheus) hasAlertAbout(t *trouble) bool {
	for _, g := range p.groups {
		for _, r := range g.rules {
			for _, a := range r.active {
				if labels := a.labels.Map(); a.resolvedAt.IsZero() && (about(labels, t) || isCause(labels, t)) {
					return true
				}
			}
		}
	}
	return false
}

// fires returns whether Prometheus has an alert that has not ended.
func (p *prometheus) fires(labels map[string]string) bool {
	for _, g := range p.groups {
		for _, r := range g.rules {
			for _, a := range r.active {
				if a.resolvedAt.IsZero() && maps.Equal(a.labels.Map(), labels) {
					return true
				}
			}
		}
	}
	return false
}
