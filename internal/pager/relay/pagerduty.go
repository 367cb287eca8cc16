package relay

import (
	"context"
	"slices"

	"github.com/quorate/quorate/internal/notify"
)

// incidentOf returns the incident of an alert. An alert that gets no end has no key: its incident may still be open at the next such
// alert, and PagerDuty would then notify nobody.
func incidentOf(a Alert) notify.Incident {
	if a.Status == "firing" && !a.needsEndMessage() {
		return notify.Incident{}
	}
	return notify.Incident{Key: "quorate-" + a.fingerprint(), IsEnded: a.Status != "firing"}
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
