package relay

import (
	"context"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

// refireWindow is the time after a restart of the pager in which an alert that lasts fires again. It is longer than `for` of most rules.
const refireWindow = 20 * time.Minute

// hasJustStarted returns whether alerts from before the restart can still fire again.
func (e *evidence) hasJustStarted() bool { return e.now.Sub(e.relay.startedAt) < refireWindow }

// isLeftToOlderPager returns whether a warning waits, because this pager has just started and reaches one that has run for longer.
// A new pager has gaps in its data, and can have a warning before the alert that explains it. The older pager does not have
// the warnings of this one about itself.
func (e *evidence) isLeftToOlderPager(ctx context.Context, a Alert) bool {
	if a.Labels["alertname"] == pager.UndeliveredAlert || a.Labels["subject"] == "pager" {
		return false
	}
	return a.Labels["severity"] == "warning" && a.isAboutCluster() && e.hasJustStarted() && e.relay.peerPosition(ctx) > 0
}

// wasOffAt returns whether Prometheus has no scrape in the minute before a time, or in the minute after it.
func (e *evidence) wasOffAt(ctx context.Context, at time.Time) bool {
	lacksMinuteUntil := func(end time.Time) bool {
		ran, err := e.query(ctx, `group(present_over_time(up[1m]))`, end)
		return err == nil && len(ran) == 0
	}
	if lacksMinuteUntil(at) {
		return true
	}

	minuteLater := at.Add(time.Minute)
	return minuteLater.Before(e.now) && lacksMinuteUntil(minuteLater)
}

// isFromOldData returns whether an alert was ended while this pager was off, and nothing confirms that it has begun again. A rule
// keeps a fault until it reads a new value.
func (e *evidence) isFromOldData(ctx context.Context, a Alert, state receiverState) bool {
	if a.isQuorumLoss() || !state.isEnded() || !e.hasJustStarted() || !e.wasOffAt(ctx, state.end) {
		return false
	}
	if e.now.Sub(e.relay.startedAt) < prometheusStartupTime {
		return true
	}

	// Alertmanager waits for its peers with the alerts that it had before.
	firing, known := e.relay.firing.current(e.now)
	_, fires := firing[a.key()]
	shouldBeListed := e.now.Sub(a.StartsAt) > 2*alertPollInterval // the list was read after the start of the alert
	if known && !fires && shouldBeListed {
		return true
	}
	if a.Labels["severity"] == "critical" && e.now.Sub(a.StartsAt) >= RetryInterval {
		return false // another pager also lacks the alert if its Prometheus is off
	}

	// A series that has ended while Prometheus was off stays for 5 minutes.
	const onlySomePagers = `present_over_time(quorate_pager_alert_sent_timestamp_seconds{status="resolved", alertname=%[1]q}[65s])
		and on (fingerprint) quorate_pager_alert_start_timestamp_seconds{alertname=%[1]q}
		unless on (instance, fingerprint) present_over_time(quorate_pager_alert_start_timestamp_seconds{alertname=%[1]q}[65s])`
	disputed, err := e.hasSeries(ctx, a, onlySomePagers, e.now)
	return err == nil && disputed
}
