package relay

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/metricname"
)

// EventSubject is that of the alerts about something that has happened. They end after some time, and that solves nothing.
const EventSubject = "boot"

// bootRecordRetention is longer than the alert about a boot fires.
const bootRecordRetention = 2 * time.Hour

// needsEndMessage returns whether the end of an alert is news.
func (a Alert) needsEndMessage() bool {
	switch a.Labels["alertname"] {
	case pager.TestAlert, pager.StartedAlert, pager.ShutdownAlert:
		return false
	}
	return a.Labels["subject"] != EventSubject
}

// isOldEvent returns whether an alert is the end of an event, or an event that the receiver knows. Alertmanager forgets what it has
// sent when it restarts, and when Prometheus is off for some minutes. If Prometheus does not answer, a boot is sent again.
func (e *evidence) isOldEvent(ctx context.Context, a Alert, state receiverState) bool {
	switch {
	case a.Labels["subject"] != EventSubject:
		return false
	case a.Status != "firing":
		return true
	case a.Labels["alertname"] == "WatchdogNearlyExpired":
		return e.lastNearMissIsBefore(ctx, a, state.start)
	}
	// The label "boot" identifies one boot, so any earlier message about this alert was about the same boot.
	return a.Labels["boot"] != "" && !state.start.IsZero()
}

// lastNearMissIsBefore takes the place of a label: the alerts about all near misses of a node are equal.
func (e *evidence) lastNearMissIsBefore(ctx context.Context, a Alert, sentAt time.Time) bool {
	const before = `max(last_over_time(` + metricname.WatchdogNearMissTimestamp + `{cluster=%q, node=%q}[1h])) < %d`
	misses, err := e.query(ctx, fmt.Sprintf(before, a.Labels["cluster"], a.Labels["node"], sentAt.Unix()), e.now)
	return err == nil && len(misses) > 0
}

// sentBoots returns the recent messages about boots. Each has the last time of its alerts.
func sentBoots(records []sentRecord, now time.Time) (all []collector.PagerMessage) {
	boots := map[collector.SentBoot]time.Time{}
	for _, r := range records {
		labels := r.Alert.Labels
		isBoot := labels["subject"] == EventSubject && labels["boot"] != ""
		if isBoot && now.Sub(r.At) <= bootRecordRetention {
			boot := collector.SentBoot{To: r.To, Node: labels["node"], Number: labels["boot"]}
			boots[boot] = later(boots[boot], r.At)
		}
	}
	for boot, at := range boots {
		all = append(all, collector.PagerMessage{At: at, Boot: &boot})
	}
	return all
}
