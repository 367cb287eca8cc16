package relay

import (
	"context"
	"slices"
	"time"
)

const (
	// groupRetention is the time after an end for which Alertmanager can keep its group: Prometheus repeats an end for 15 minutes.
	groupRetention = 15*time.Minute + 2*RetryInterval
	// secondLossInterval is the time between two checks for a second loss.
	secondLossInterval = 5 * time.Second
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
	s.next = r.Now().Add(secondLossInterval)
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
	if err != nil {
		return false
	}

	followsRecentEnd := state.isEnded() && a.StartsAt.Sub(state.end) < groupRetention
	return followsRecentEnd && s.relay.peerPosition(ctx) == 0
}
