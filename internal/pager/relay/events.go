package relay

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/metricname"
)

// EventSubject is the value of the label "subject" of alerts about a past event, such as an unexpected boot. Such an alert simply expires
// after some time, so its end is not a repair and gets no message.
const EventSubject = "boot"

// bootRecordRetention is how long the relay exports that it has reported a boot. It is longer than the alert about a boot fires.
const bootRecordRetention = 2 * time.Hour

// needsEndMessage returns whether the end of an alert gets a message. The ends of tests, notices and events do not.
func (a Alert) needsEndMessage() bool {
	switch a.Labels["alertname"] {
	case pager.TestAlert, pager.StartedAlert, pager.ShutdownAlert:
		return false
	}
	return a.Labels["subject"] != EventSubject
}

// isOldEvent returns whether an alert is about an event, such as a boot, and needs no message: it is resolved, or the receiver has got it.
// The check is needed because Alertmanager posts an event again after its own restart, and after Prometheus was off for some minutes. If
// Prometheus does not answer, the messages of other pagers are unknown, and the event can be sent twice.
func (e *evidence) isOldEvent(ctx context.Context, a Alert, state receiverState) bool {
	switch {
	case e.relay.isSupersededNotice(a):
		return true
	case a.isNoticeOfOneTime():
		return a.Status != "firing" || !state.start.IsZero()
	case a.Labels["subject"] != EventSubject:
		return false
	case a.Status != "firing":
		return true
	case a.Labels["alertname"] == "WatchdogNearlyExpired":
		return e.lastEventIsBefore(ctx, metricname.WatchdogNearMissTimestamp, a, state.start)
	case a.Labels["alertname"] == "GuestKilledForMemory":
		return e.lastEventIsBefore(ctx, metricname.GuestOOMKillTimestamp, a, state.start)
	}
	// The label "boot" identifies one boot, so any earlier message about this alert was about the same boot.
	return a.Labels["boot"] != "" && !state.start.IsZero()
}

// isNoticeOfOneTime returns whether an alert is about one particular shutdown or start. A node that boots quickly fires the alert about
// the shutdown again, and a second message would say that the cluster goes off while it starts.
func (a Alert) isNoticeOfOneTime() bool {
	name := a.Labels["alertname"]
	isNotice := name == pager.ShutdownAlert || name == pager.StartedAlert
	return isNotice && a.Labels[pager.NoticeTimeLabel] != ""
}

// lastEventIsBefore returns whether the last event of the alert's node or guest happened before sentAt, the time of the last message.
// metric has the time of that event. The alerts about two such events have equal labels, so only the time distinguishes them.
func (e *evidence) lastEventIsBefore(ctx context.Context, metric string, a Alert, sentAt time.Time) bool {
	const before = `max(last_over_time(%s{cluster=%q, node=%q, id=%q}[1h])) < %d`
	events, err := e.query(ctx, fmt.Sprintf(before, metric, a.Labels["cluster"], a.Labels["node"], a.Labels["id"], sentAt.Unix()), e.now)
	return err == nil && len(events) > 0
}

// sentBoots returns the recent messages about boots, one for each boot and receiver. If a boot has several alerts, the latest time counts.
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
