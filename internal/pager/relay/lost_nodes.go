package relay

import (
	"context"
	"time"
)

const (
	// groupRetention is how long Alertmanager can keep the group of an alert that has ended. Prometheus repeats an end for 15 minutes.
	groupRetention = 15*time.Minute + 2*RetryInterval
	// secondLossInterval is how often the relay checks whether a node that has just come back is lost again.
	secondLossInterval = 5 * time.Second
)

// isLossWithGuests returns whether an alert is about a lost node on which guests were running.
func (a Alert) isLossWithGuests() bool {
	return a.Labels["alertname"] == "NodeDown" && a.Labels["guests"] != ""
}

// A secondLossSender sends one receiver a message at once if a node with guests is lost again, only minutes after it came back. The webhook
// would come late, because Alertmanager still has the group of the first loss and waits for its next group_interval. Only the oldest pager
// sends this message. If the delivery fails, the usual webhooks follow.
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

// isDue returns whether an outbox entry is a second loss of a node that this pager must send now.
func (s *secondLossSender) isDue(ctx context.Context, entry outboxEntry) bool {
	a := entry.Alert
	if !a.isLossWithGuests() || !entry.goneAt.IsZero() || !entry.isDueTo(s.to) {
		return false
	}
	if s.relay.Now().Sub(a.StartsAt) >= PeerTimeout { // from now on, the next pager may send the alert, and it would come twice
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
