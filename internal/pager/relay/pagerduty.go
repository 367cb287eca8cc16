package relay

import (
	"context"
	"slices"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/incident/pagerduty"
)

// An incident is the alert of a notification, for a service that keeps a state for each alert. The zero value opens a new incident, which
// a person must close.
type incident struct {
	key     string // the same for the start and the end of an alert, on all pagers
	isEnded bool
}

// hasIncidents reports whether the service opens an incident at the start of an alert, and closes it at the end.
func (a Address) hasIncidents() bool { return a.Kind() == pagerduty.Scheme }

// incidentOf returns the incident of an alert. An alert that gets no end has no key: its incident may still be open at the next such
// alert, and PagerDuty would then notify nobody.
func incidentOf(a Alert) incident {
	if a.Status == "firing" && !a.needsEndMessage() {
		return incident{}
	}
	return incident{key: "quorate-" + a.fingerprint(), isEnded: a.Status != "firing"}
}

// sendIncidents sends one message for each alert, because the alerts of a group end at different times. PagerDuty accepts about 120 events
// a minute. So the alerts that it has are sent only in a reminder, and the next attempt continues where this one has failed.
func (r *Relay) sendIncidents(ctx context.Context, t receiver, alerts []Alert) error {
	hasNews := slices.ContainsFunc(alerts, func(a Alert) bool { return !a.alreadySent })
	for _, a := range alerts {
		if a.alreadySent && hasNews {
			continue
		}
		if err := r.sendMessage(ctx, t, Message{Status: a.Status, Alerts: []Alert{a}}); err != nil {
			return err
		}
	}
	return nil
}

// sendPagerDuty sends one event to PagerDuty's Events API v2. A dedup_key in the address is only a prefix, because with one key for all
// alerts, the end of any alert would close the incident.
func (r *Relay) sendPagerDuty(ctx context.Context, a Address, s *pagerduty.Service, n notification) error {
	s.Config.Action = pick(n.incident.isEnded, "resolve", "trigger")
	s.Config.DedupKey = pick(n.incident.key == "", "", s.Config.DedupKey+n.incident.key)
	if a.option("severity") == "" {
		s.Config.Severity = pick(n.highPriority, "critical", "warning")
	}

	s.SetHTTPClient(r.Client)
	text, params := a.libraryMessage(n)
	return s.SendWithContext(ctx, text, params)
}
