package relay

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// groupLasts is the time after an end for which Alertmanager can keep its group: Prometheus repeats an end for 15 minutes.
	groupLasts = 15*time.Minute + 2*RetryInterval
	// secondLossEvery is the time between two checks for a second loss.
	secondLossEvery = 5 * time.Second
	// reminderMissing is longer than the repeat_interval of NodeDown.
	reminderMissing = 4*time.Hour + 10*time.Minute
)

func (a Alert) isLossWithGuests() bool {
	return a.Labels["alertname"] == "NodeDown" && a.Labels["guests"] != ""
}

// A secondLossSender sends one receiver the loss of a node that was back only for minutes. Alertmanager still has the group of the
// first loss, and would wait for its next interval. Only the first pager does this. If it fails, the webhooks follow.
type secondLossSender struct {
	relay *Relay
	to    receiver
	next  time.Time
}

func (s *secondLossSender) sendNext(ctx context.Context) {
	r := s.relay
	if r.Now().Before(s.next) {
		return
	}
	s.next = r.Now().Add(secondLossEvery)
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	for _, entry := range r.outbox.list() {
		if !s.isDue(ctx, entry) {
			continue
		}
		if err := r.sendBeforeWebhook(ctx, s.to, entry.Alert); err != nil {
			s.next = r.Now().Add(RetryInterval)
			r.logFailure(s.to, err)
		}
	}
}

func (s *secondLossSender) isDue(ctx context.Context, entry outboxEntry) bool {
	a := entry.Alert
	if !a.isLossWithGuests() || !entry.goneAt.IsZero() || !slices.Contains(entry.Owed, s.to.path) {
		return false
	}
	if s.relay.Now().Sub(a.StartsAt) >= PeerTimeout { // it can be the turn of the next pager
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	state, err := newEvidence(s.relay).stateOf(ctx, s.to, a)
	return err == nil && state.isEnded() && a.StartsAt.Sub(state.end) < groupLasts && s.relay.position(ctx) == 0
}

// wasSentWithGuests returns whether an alert is NodeDown without guests, and the receiver knows the same loss with its guests. The
// pagers can differ in which of the two they have.
func (e *evidence) wasSentWithGuests(ctx context.Context, t receiver, a Alert) bool {
	if a.Labels["alertname"] != "NodeDown" || a.isLossWithGuests() {
		return false
	}
	withGuests := Alert{Labels: maps.Clone(a.Labels)}
	withGuests.Labels["guests"] = "off"
	state, err := e.stateOf(ctx, t, withGuests)
	switch {
	case err != nil, e.now.Sub(state.start) > reminderMissing:
		return false
	case !state.isOpen() && state.end.Before(a.StartsAt):
		return false
	case e.stateOfNode(ctx, a, e.now) == endSolved: // the node has come back while the alert waited
		return true
	}
	const sameLoss = `quorate:node_offline:since{cluster=%q, node=%q} <= %d`
	same, err := e.query(ctx, fmt.Sprintf(sameLoss, a.Labels["cluster"], a.Labels["node"], state.start.Unix()), e.now)
	return state.isOpen() && err == nil && len(same) > 0
}
