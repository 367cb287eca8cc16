package relay

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/metricname"
)

// withFaultTimes sets the time of the fault in each alert of a message. A new alert gets the time that `quorate status` and the status page
// show. A reminder and an end repeat the time that the first message gave.
func (r *Relay) withFaultTimes(ctx context.Context, t receiver, m Message) Message {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	e := newEvidence(r)
	all := make([]Alert, len(m.Alerts))
	for i, a := range m.Alerts {
		if a.alreadySent || a.Status != "firing" {
			a.faultTime = e.sentFaultTime(ctx, t, a)
		}
		if a.faultTime.At.IsZero() {
			a.faultTime = e.statusFaultTime(ctx, a)
		}
		all[i] = a
	}
	m.Alerts = all
	return m
}

// statusFaultTime returns the time of the fault that `quorate status` shows for an alert. If Prometheus does not have that time, it returns
// when the alert became pending.
func (e *evidence) statusFaultTime(ctx context.Context, a Alert) collector.FaultTime {
	var start time.Time
	switch {
	case a.isAboutLostNode():
		start = e.recordedTime(ctx, a, "quorate:node_lost:start")
	case a.isAboutOutage():
		start = e.recordedTime(ctx, a, "quorate:quorum_lost:start")
	}
	if !start.IsZero() {
		return collector.FaultTime{At: start, Kind: collector.FaultStart}
	}

	series := fmt.Sprintf("quorate:problem:since{alertname=%q}", a.Labels["alertname"])
	if boot := a.Labels["boot"]; boot != "" { // the alert can begin long after the boot
		series = fmt.Sprintf("quorate:boot_unexpected:timestamp_seconds{boot=%q}", boot)
	}
	seen := e.recordedTime(ctx, a, series)
	return collector.FaultTime{At: cmp.Or(seen, a.faultStart()), Kind: collector.FaultSeen}
}

// recordedTime returns the start of an alert's fault from the series of a recording rule. It returns zero if there is no such series.
// It also returns zero for a time after the start of the alert, because that belongs to a later fault.
func (e *evidence) recordedTime(ctx context.Context, a Alert, series string) time.Time {
	// For a firing alert, evaluate the rule's own expression if startRules has it. For an ended alert, read the last sample before the end.
	query := cmp.Or(startRules()[series], series)
	at := e.now
	if a.Status != "firing" {
		query = "last_over_time(" + series + "[1m])"
		at = cmp.Or(a.EndsAt, at)
	}

	all, _ := e.query(ctx, query, at) // after an error, the caller estimates the time
	for _, s := range all {
		if since := time.Unix(int64(s.Value), 0); a.isFaultOf(s.Metric) && !since.After(a.StartsAt) {
			return since
		}
	}
	return time.Time{}
}

// startRules returns the expressions of the recording rules for the start of a fault, by the name of the rule. The relay runs such an
// expression itself, because it may have to report a loss of quorum before Prometheus has evaluated the rule.
var startRules = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	groups, _ := alerts.Load(alerts.Rules()) // cannot fail: the rules are embedded, and tests load them
	for _, g := range groups {
		if g.Name != "quorate-starts" {
			continue
		}
		for _, r := range g.Rules {
			all[r.Record] = r.Expr
		}
	}
	return all
})

// sentFaultTime returns the time of the fault as it stood in the message about the start of an alert, whichever pager sent that message. It
// returns zero if no such message is known, or if the end was sent since.
func (e *evidence) sentFaultTime(ctx context.Context, t receiver, a Alert) collector.FaultTime {
	own := e.relay.sentLog.last(t, a).Named
	isOpenInOwnLog := !a.firstStart.IsZero()
	if isOpenInOwnLog && !own.At.IsZero() {
		return own
	}
	state, err := e.stateOf(ctx, t, a)
	if err != nil || !state.isOpen() {
		return collector.FaultTime{}
	}

	// Take the latest time, because a pager that was off can still export the time of an earlier fault.
	const named = `topk by (fingerprint) (1, last_over_time(` + metricname.PagerAlertSinceTimestamp + `{alertname=%q, to=%q}[%ds]))`
	ago := max(int(e.now.Sub(state.start).Seconds()), 1)
	// After an error, the caller uses the time that `quorate status` shows.
	all, _ := e.query(ctx, fmt.Sprintf(named, a.Labels["alertname"], t.path, ago), e.now)
	fingerprint := a.fingerprint()
	for _, s := range all {
		if string(s.Metric["fingerprint"]) == fingerprint {
			return collector.FaultTime{At: time.Unix(int64(s.Value), 0), Kind: collector.FaultTimeKind(s.Metric["kind"])}
		}
	}
	return collector.FaultTime{}
}

// withSentFaultTimes sets the field Since in the exported messages about starts. The value is the time of the fault that this relay's
// message has named. Other pagers read it, so that their reminders and ends name the same time.
func withSentFaultTimes(all []collector.PagerMessage, records []sentRecord) []collector.PagerMessage {
	named := map[collector.PagerAlert]collector.FaultTime{}
	for _, r := range records {
		if r.isOpen() {
			named[collector.PagerAlert{Fingerprint: r.Alert.fingerprint(), To: r.To, Status: r.Alert.Status}] = r.Named
		}
	}
	for i, m := range all {
		all[i].Since = named[*m.One]
	}
	return all
}

// isFaultOf returns whether a series is about the same fault as the alert. The series need not have the label alertname.
func (a Alert) isFaultOf(series model.Metric) bool {
	named := series.Clone()
	named["alertname"] = model.LabelValue(a.Labels["alertname"])
	return string(series["cluster"]) == a.Labels["cluster"] && cluster.AlertOf(named).Key() == cluster.AlertOf(a.Labels).Key()
}
