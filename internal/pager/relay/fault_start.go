package relay

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/pve"
)

// withFaultStarts adds the start that the views show to the alerts of a message. Without an answer, a message has that of its alert.
func (r *Relay) withFaultStarts(ctx context.Context, m Message) Message {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	e := newEvidence(r)
	alerts := make([]Alert, len(m.Alerts))
	for i, a := range m.Alerts {
		a.faultStart = e.faultStart(ctx, a)
		alerts[i] = a
	}
	m.Alerts = alerts
	return m
}

// faultStart returns when the fault of an alert has begun, or zero.
func (e *evidence) faultStart(ctx context.Context, a Alert) time.Time {
	// The messages about nodes and quorum can leave before the list of problems has them.
	series := fmt.Sprintf("quorate:problem:since{alertname=%q}", a.Labels["alertname"])
	switch {
	case a.isAboutLostNode():
		series = "quorate:node_offline:since"
	case a.isAboutOutage():
		series = "quorate:quorum_lost:since"
	}
	at := e.now
	if a.Status != "firing" {
		at = cmp.Or(a.EndsAt, at)
		series = "last_over_time(" + series + "[1m])"
	}
	all, _ := e.query(ctx, series, at)
	for _, s := range all {
		if start := time.Unix(int64(s.Value), 0); a.hasSubject(s.Metric) && !start.After(a.StartsAt) {
			return start
		}
	}
	return time.Time{}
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
