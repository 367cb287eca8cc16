package relay

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/pager"
)

const (
	// fastRetryInterval is the time between two attempts to send the urgent alert. After maxFastAttempts, it is slowRetryInterval.
	fastRetryInterval = 5 * time.Second
	maxFastAttempts   = 12
	slowRetryInterval = 45 * time.Second
)

// A outboxSender sends one receiver the messages of the outbox for which no webhook comes in time: the urgent alert, and late messages.
type outboxSender struct {
	relay *Relay
	to    receiver

	quorumAlertID string // of the alert that the next two fields are about
	attempts      int
	nextAttempt   time.Time
	nextLate      time.Time
}

// sendNext sends at most one message.
func (c *outboxSender) sendNext(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()

	var gone []outboxEntry
	for _, e := range c.relay.outbox.list() {
		if !slices.Contains(e.Owed, c.to.path) {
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
	// A node without a network has this alert also if the others have quorum. Frequent attempts would always succeed in the seconds
	// between the return of the network and the end of the alert.
	if c.attempts >= maxFastAttempts || ctx.Err() != nil || isCutOff(err) {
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

// sendBeforeWebhook sends an alert, unless its webhook has come first.
func (r *Relay) sendBeforeWebhook(ctx context.Context, t receiver, a Alert) error {
	lock := r.sendLocks.of(t, a)
	lock.Lock()
	defer lock.Unlock()
	if r.sentLog.has(t, a) {
		return nil
	}
	return r.sendIfNew(ctx, t, Message{Status: "firing", Alerts: []Alert{a}})
}

// sendWebhook sends a message of Alertmanager, unless the outboxSender has sent it or a later start.
func (r *Relay) sendWebhook(ctx context.Context, t receiver, m Message) error {
	if m.hasOnly(pager.QuorumAlert) || m.hasOnly("NodeDown") {
		lock := r.sendLocks.of(t, m.Alerts[0])
		lock.Lock()
		defer lock.Unlock()
	}
	if m.hasOnly(pager.QuorumAlert) {
		// Alertmanager waits for its peers with the alerts that it had before, and the outboxSender does not.
		if m.Status != "firing" && slices.ContainsFunc(m.Alerts, r.outbox.firesAgain) {
			return errUndecided
		}
	}
	return r.sendIfNew(ctx, t, m)
}

// sendLocks let the watch and the webhook send an alert once between them. They are safe for concurrent use.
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
