package relay

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pager"
)

// refireWindow is how long after a restart of the pager an alert can take to fire again. It is longer than the "for" of most rules.
const refireWindow = 20 * time.Minute

// hasJustStarted returns whether this pager has started less than refireWindow ago. In that time, an alert that fires can be an old one
// from before the restart.
func (e *evidence) hasJustStarted() bool { return e.now.Sub(e.relay.startedAt) < refireWindow }

// isLeftToOlderPager returns whether this pager holds back a warning, because it has just started and is connected to an older pager. A new
// pager has gaps in its data, so it can have a warning before it has the alert that would inhibit that warning. Warnings about this pager
// itself are not held back, because the older pager does not have them.
func (e *evidence) isLeftToOlderPager(ctx context.Context, a Alert) bool {
	if a.Labels["alertname"] == pager.UndeliveredAlert || a.Labels["subject"] == "pager" {
		return false
	}
	return a.Labels["severity"] == "warning" && a.isAboutCluster() && e.hasJustStarted() && e.relay.peerPosition(ctx) > 0
}

// wasOffAt returns whether this pager's Prometheus was off around a time. That is so if the minute before that time, or the minute after
// it, has no scrape at all.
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

// isFromOldData returns whether a firing alert may be based only on samples from before this pager was off. Such an alert can fire although
// its fault is over, because a rule keeps the last known state until it reads a new one. The result is true if another pager has sent the
// end while this one was off, and nothing confirms that the fault has returned.
func (e *evidence) isFromOldData(ctx context.Context, a Alert, state receiverState) bool {
	if a.isQuorumLoss() || !state.isEnded() || !e.hasJustStarted() || !e.wasOffAt(ctx, state.end) {
		return false
	}
	if e.now.Sub(e.relay.startedAt) < prometheusStartupTime {
		return true
	}

	// Alertmanager selects the alerts of a webhook before it waits for its peers. New samples can have ended the alert during that wait.
	firing, known := e.relay.firing.current(e.now)
	_, fires := firing[a.key()]
	shouldBeListed := e.now.Sub(a.StartsAt) > 2*alertPollInterval // the list was read after the start of the alert
	if known && !fires && shouldBeListed {
		return true
	}
	if a.Labels["severity"] == "critical" && e.now.Sub(a.StartsAt) >= RetryInterval {
		return false // wait no longer for the other pagers: one of them can lack the alert just because its Prometheus is off
	}

	// The alert is in doubt if some pager exports that its end was sent, and does not have the alert now. The ranges of 65 s ensure that
	// the samples are recent. Without them, a series that ended while Prometheus was off would still be returned for 5 minutes.
	const onlySomePagers = `present_over_time(quorate_pager_alert_sent_timestamp_seconds{status="resolved", alertname=%[1]q}[65s])
		and on (fingerprint) quorate_pager_alert_start_timestamp_seconds{alertname=%[1]q}
		unless on (instance, fingerprint) present_over_time(quorate_pager_alert_start_timestamp_seconds{alertname=%[1]q}[65s])`
	disputed, err := e.hasSeries(ctx, a, onlySomePagers, e.now)
	return err == nil && disputed
}

// isAboutNodeUnseenSincePause returns whether an alert about the hardware of a node can be based only on samples from before this pager was
// off. Only the exporter of that node sees its hardware, and it has not answered since. The silence of the node has an alert of its own.
func (e *evidence) isAboutNodeUnseenSincePause(ctx context.Context, a Alert) bool {
	beforeStart := e.relay.startedAt.Add(-prometheusStartupTime) // Prometheus can have begun to scrape before the relay started
	if a.Labels["subject"] != "hardware" || !e.hasJustStarted() || !e.wasOffAt(ctx, beforeStart) {
		return false
	}

	const unseen = `quorate:instance_node{cluster=%q, node=%q} and on (cluster, instance) max by (cluster, instance) (max_over_time(up[%s])) == 0`
	sinceStart := model.Duration(e.now.Sub(beforeStart).Round(time.Second))
	silent, _ := e.query(ctx, fmt.Sprintf(unseen, a.Labels["cluster"], a.Labels["node"], sinceStart), e.now) // after an error, it is sent
	return len(silent) > 0
}
