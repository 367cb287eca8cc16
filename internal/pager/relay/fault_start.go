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
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// withFaultTimes adds the time of its fault to each alert of a message. A new alert has the time that the views show. A reminder and an
// end have that of the first message.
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

// statusFaultTime returns the time that the views show for an alert. Without an answer, it is the time at which the alert became pending.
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
	if boot := a.Labels["boot"]; boot != "" { // all boots of a node are one problem
		series = fmt.Sprintf("quorate:boot_unexpected:timestamp_seconds{boot=%q}", boot)
	}
	seen := e.recordedTime(ctx, a, series)
	return collector.FaultTime{At: cmp.Or(seen, a.faultStart()), Kind: collector.FaultSeen}
}

// recordedTime returns the value of a recorded series for an alert, or zero.
func (e *evidence) recordedTime(ctx context.Context, a Alert, series string) time.Time {
	query := cmp.Or(startRules()[series], series)
	at := e.now
	if a.Status != "firing" {
		query = "last_over_time(" + series + "[1m])"
		at = cmp.Or(a.EndsAt, at)
	}

	all, _ := e.query(ctx, query, at) // the message must not wait for Prometheus
	for _, s := range all {
		if since := time.Unix(int64(s.Value), 0); a.hasSubject(s.Metric) && !since.After(a.StartsAt) {
			return since
		}
	}
	return time.Time{}
}

// startRules has the expressions of the rules about starts, by name. A message about quorum can leave before their next evaluation.
var startRules = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	groups, _ := alerts.Load(alerts.Rules()) // tests load the same rules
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

// sentFaultTime returns the time that any pager has named in the message about an open alert, or zero.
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

	// A pager that was off can still export the time of an earlier fault.
	const named = `topk by (fingerprint) (1, last_over_time(` + metricname.PagerAlertSinceTimestamp + `{alertname=%q, to=%q}[%ds]))`
	ago := max(int(e.now.Sub(state.start).Seconds()), 1)
	all, _ := e.query(ctx, fmt.Sprintf(named, a.Labels["alertname"], t.path, ago), e.now) // the views have a time too
	fingerprint := a.fingerprint()
	for _, s := range all {
		if string(s.Metric["fingerprint"]) == fingerprint {
			return collector.FaultTime{At: time.Unix(int64(s.Value), 0), Kind: collector.FaultTimeKind(s.Metric["kind"])}
		}
	}
	return collector.FaultTime{}
}

// withSentFaultTimes adds the times of the open alerts to the messages about single alerts, for the other pagers.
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

// hasSubject returns whether a series is about the same thing as the alert.
func (a Alert) hasSubject(series model.Metric) bool {
	for _, name := range []string{"cluster", "node", "link", "ceph_daemon"} {
		if string(series[model.LabelName(name)]) != a.Labels[name] {
			return false
		}
	}
	if vmid := a.Labels["vmid"]; vmid != "" {
		return string(series["id"]) == pve.GuestIDOfKind(pve.KindVM, vmid).Label()
	}
	return string(series["id"]) == a.Labels["id"]
}
