package relay

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
)

const (
	// A failed message about a loss of quorum is retried every fastRetryInterval, and after maxFastAttempts every slowRetryInterval.
	fastRetryInterval = 5 * time.Second
	maxFastAttempts   = 12
	slowRetryInterval = 45 * time.Second
)

// An outboxSender sends one receiver the alerts of the outbox for which no webhook comes in time. These are a current loss of quorum, and
// the alerts that Alertmanager no longer has (late messages).
type outboxSender struct {
	relay *Relay
	to    receiver

	quorumAlertID string // the loss of quorum that attempts and nextAttempt belong to
	attempts      int
	nextAttempt   time.Time
	nextLate      time.Time // the earliest time of the next check for late messages
}

// sendNext sends at most one message. A current loss of quorum has priority over late messages.
func (c *outboxSender) sendNext(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()

	var gone []outboxEntry
	for _, e := range c.relay.outbox.list() {
		if !e.isDueTo(c.to) {
			continue
		}
		switch {
		case !e.goneAt.IsZero():
			gone = append(gone, e)
		case e.Alert.isQuorumLoss():
			c.sendQuorumLoss(ctx, e.Alert)
			return
		}
	}

	if now := c.relay.Now(); gone != nil && !now.Before(c.nextLate) {
		c.nextLate = now.Add(lateCheckInterval)
		if err := c.relay.sendLate(ctx, c.to, gone); err != nil {
			c.nextLate = c.relay.Now().Add(lateRetryInterval)
			c.relay.logFailure(c.to, err)
		}
	}
}

// sendQuorumLoss makes one attempt to send a loss of quorum, unless the pause after a failed attempt is still running.
func (c *outboxSender) sendQuorumLoss(ctx context.Context, a Alert) {
	r := c.relay
	if c.quorumAlertID != a.id() {
		c.quorumAlertID = a.id()
		c.attempts = 0
	} else if r.Now().Before(c.nextAttempt) {
		return
	}

	err := r.sendBeforeWebhook(ctx, c.to, a)
	if err == nil {
		r.outbox.markDone(c.to.path, a)
		return
	}

	r.logFailure(c.to, err)
	c.attempts++
	c.nextAttempt = r.Now().Add(fastRetryInterval)
	// Retry slowly after many attempts, after a refusal, or if this node seems to have no network. In the last case the alert can be a
	// false alarm, because the other nodes can still have quorum. The alert lasts for some seconds after the network returns, so fast
	// retries would always deliver it.
	if c.attempts >= maxFastAttempts || notify.IsRefusal(err) || ctx.Err() != nil || isCutOff(err) {
		c.nextAttempt = r.Now().Add(slowRetryInterval)
	}
}

// isCutOff returns whether an error can mean that this node has no network.
func isCutOff(err error) bool {
	if _, isDNS := errors.AsType[*net.DNSError](err); isDNS {
		return true
	}
	if failed, ok := errors.AsType[net.Error](err); ok && failed.Timeout() {
		return true
	}
	return errors.Is(err, syscall.ENETUNREACH) || errors.Is(err, syscall.EHOSTUNREACH)
}

// sendBeforeWebhook sends an alert without waiting for Alertmanager's webhook. It does nothing if this relay has sent the alert already.
func (r *Relay) sendBeforeWebhook(ctx context.Context, t receiver, a Alert) error {
	lock := r.sendLocks.of(t, a)
	lock.Lock()
	defer lock.Unlock()
	if r.sentLog.has(t, a) {
		return nil
	}
	return r.sendIfNew(ctx, t, Message{Status: "firing", Alerts: []Alert{a}})
}

// sendWebhook sends the message of a webhook. For a loss of quorum or of a node, it holds the same lock as sendBeforeWebhook, because that
// function can be sending the same alert at this moment.
func (r *Relay) sendWebhook(ctx context.Context, t receiver, m Message) error {
	if m.hasOnly(pager.QuorumAlert) || m.hasOnly("NodeDown") {
		lock := r.sendLocks.of(t, m.Alerts[0])
		lock.Lock()
		defer lock.Unlock()
	}
	if m.hasOnly(pager.QuorumAlert) {
		// Alertmanager selects the alerts of a webhook before it waits for its peers. So the end of one loss of quorum can arrive after the
		// outboxSender has sent the next loss. That end must not be sent, because the cluster has no quorum.
		if m.Status != "firing" && slices.ContainsFunc(m.Alerts, r.outbox.firesAgain) {
			return errUndecided
		}
	}
	return r.sendIfNew(ctx, t, m)
}

// sendLocks keep a webhook handler and a background sender from sending the same alert at the same time, which would duplicate the message.
// They are safe for concurrent use.
type sendLocks struct {
	mu    sync.Mutex
	locks map[recordKey]*sync.Mutex
}

// of returns the lock that is held while an alert is sent to a receiver.
func (s *sendLocks) of(t receiver, a Alert) *sync.Mutex {
	key := recordKey{t.path, a.Labels["alertname"] + " " + a.Labels["node"]}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.locks == nil {
		s.locks = map[recordKey]*sync.Mutex{}
	}
	if s.locks[key] == nil {
		s.locks[key] = &sync.Mutex{}
	}
	return s.locks[key]
}
