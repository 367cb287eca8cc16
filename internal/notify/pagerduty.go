package notify

import (
	"context"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/incident/pagerduty"
)

// An Incident is the alert of a notification, for a service that keeps a state for each alert. The zero value opens a new incident, which
// a person must close.
type Incident struct {
	Key     string // the same for the start and the end of an alert, on all pagers
	IsEnded bool
}

// HasIncidents reports whether the service opens an incident at the start of an alert, and closes it at the end.
func (a Address) HasIncidents() bool { return a.Kind() == pagerduty.Scheme }

// sendPagerDuty sends one event to PagerDuty's Events API v2. A dedup_key in the address is only a prefix, because with one key for all
// alerts, the end of any alert would close the incident.
func (sender *Sender) sendPagerDuty(ctx context.Context, a Address, s *pagerduty.Service, n Notification) error {
	s.Config.Action = pick(n.Incident.IsEnded, "resolve", "trigger")
	s.Config.DedupKey = pick(n.Incident.Key == "", "", s.Config.DedupKey+n.Incident.Key)
	if a.option("severity") == "" {
		s.Config.Severity = pick(n.HighPriority, "critical", "warning")
	}

	s.SetHTTPClient(sender.Client)
	text, params := a.LibraryMessage(n)
	return s.SendWithContext(ctx, text, params)
}
