package relay

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

const (
	// longestRepeat is longer than each repeat_interval: an alert that was sent and still fires was sent in this time.
	longestRepeat = 25 * time.Hour
	// checkTimeout limits all requests to Prometheus for one message.
	checkTimeout = 3 * time.Second
)

// errUndecided makes Alertmanager try again with its next interval.
var errUndecided = errors.New("it is not known yet whether the alert is over")

// openAlerts has the alerts whose start this relay has sent, and whose end not. It is safe for concurrent use.
type openAlerts struct {
	mu    sync.Mutex
	since time.Time // of the first message that this process got
	ids   map[openAlert]string
}

// An openAlert has no start time, because that changes with a restart of Prometheus.
type openAlert struct{ receiver, labels string }

// id returns the ID with which an alert was sent, or "".
func (o *openAlerts) id(receiver string, a Alert) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.ids[openAlert{receiver, a.key()}]
}

// begin returns the time before which this process has sent nothing.
func (o *openAlerts) begin(now time.Time) time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.ids == nil {
		o.since = now
		o.ids = map[openAlert]string{}
	}
	return o.since
}

// update notes a message that was delivered.
func (o *openAlerts) update(receiver string, m Message) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, a := range m.Alerts {
		key := openAlert{receiver, a.key()}
		if a.Status == "firing" {
			o.ids[key] = a.id()
		} else {
			delete(o.ids, key)
		}
	}
}

// withOnlyNews removes what would mislead a receiver: the ends that it knows, those of alerts whose start was not sent, and the
// start of an alert that another pager has already reported from start to end. Alertmanager lists an end without a start if the
// alert was suppressed while it fired. The result has no alerts if nothing else is new. The error is errUndecided if one of its
// alerts must then be checked again.
func (r *Relay) withOnlyNews(ctx context.Context, t receiver, m Message) (Message, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	e := newEvidence(r)
	since := r.open.begin(r.Now())
	var kept []Alert
	var undecided []Alert
	for _, a := range r.withoutKnownEnds(t, m).Alerts {
		sentAs := r.open.id(t.path, a)
		switch {
		case e.isOldEvent(ctx, t, a):
			continue
		case a.Status == "firing" && sentAs == "" && e.isOver(ctx, a) && e.othersHaveSent(ctx, a):
			// A pager waits for the pagers before it with the alerts that it had then.
			r.noteEnd(t, a)
			continue
		case a.Status == "firing" && sentAs == "" && e.isFromBeforeRestart(ctx, a):
			undecided = append(undecided, a)
			continue
		case a.Status == "firing":
			a.known = sentAs == a.id()
		case sentAs == "" && !e.othersMayHaveSent(ctx, a, since):
			continue
		default:
			if a.end = e.endOf(ctx, a); a.end == endNotOver {
				a.end = endUnknown
				undecided = append(undecided, a)
				continue
			}
			a.missing = e.stillMissing(ctx, a)
		}
		kept = append(kept, a)
	}
	hasNews := slices.ContainsFunc(kept, func(a Alert) bool { return !a.known })
	switch {
	case m.Truncated > 0 && kept == nil && undecided == nil:
		// The news can be among the alerts that are not listed. Nothing has checked the listed ends.
		m.Alerts = slices.Clone(m.Alerts)
		for i := range m.Alerts {
			m.Alerts[i].end = endUnknown
		}
		return m, nil
	case m.Truncated > 0:
	case !hasNews && undecided != nil:
		return Message{}, errUndecided
	case !hasNews && len(kept) < len(m.Alerts):
		return Message{}, nil
	}
	m.Alerts = append(kept, undecided...) // Alertmanager does not list these again
	return m, nil
}

// noteEnd notes that a receiver knows the end of an alert.
func (r *Relay) noteEnd(t receiver, a Alert) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended[t.path+a.id()] = r.Now()
}

// hasSent returns whether the last message of this process about an alert was sent in a second.
func (r *Relay) hasSent(alert string, second time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for m, at := range r.sent {
		if m.alert == alert && at.Unix() == second.Unix() {
			return true
		}
	}
	return false
}
