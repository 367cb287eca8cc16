package relay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/text/metricname"
)

// Alertmanager posts no webhook for an alert that ends while it is suppressed, or while Alertmanager is off. The relay sends these missing
// ends itself, once it is sure that no webhook will come.
const (
	// criticalEndTimeout and warningEndTimeout are how long the relay waits for the webhook with an end. Each is longer than the longest
	// delay of that webhook, which is one group_interval plus Alertmanager's wait for two peers.
	criticalEndTimeout = RetryInterval + 3*PeerTimeout
	warningEndTimeout  = 5*time.Minute + 3*PeerTimeout
	// endPeerDelay is how long a pager waits for each older pager before it sends a missing end. It is more than PeerTimeout, because the
	// pagers notice the end, and each other's messages, at different scrapes.
	endPeerDelay = 2 * PeerTimeout
	// missingEndsInterval is how often the relay looks for missing ends.
	missingEndsInterval = 10 * time.Second
)

// firingAlerts are the alerts that the pager's own Alertmanager had at the last poll, including the suppressed ones. They are safe for
// concurrent use.
type firingAlerts struct {
	mu     sync.Mutex
	readAt time.Time
	alerts map[string]Alert // by Alert.key; the map is only ever replaced, so readers need no copy
}

func (f *firingAlerts) set(alerts map[string]Alert, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.alerts = alerts
	f.readAt = now
}

// current returns the alerts of the last poll. It returns false if that poll is too old, because Alertmanager does not answer.
func (f *firingAlerts) current(now time.Time) (map[string]Alert, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if now.Sub(f.readAt) > 2*alertPollInterval {
		return nil, false
	}
	return f.alerts, true
}

// hasLater returns whether a newer occurrence of the alert a fires: one with the same labels and a later start.
func (f *firingAlerts) hasLater(a Alert, now time.Time) bool {
	alerts, _ := f.current(now)
	return alerts[a.key()].StartsAt.After(a.StartsAt)
}

// A missingEndSender sends one receiver the ends of alerts for which Alertmanager has posted no webhook.
type missingEndSender struct {
	relay  *Relay
	to     receiver
	goneAt map[string]time.Time // by Alert.key, for each alert whose end is still to be sent: since when no pager has it
	next   time.Time
}

// sendNext sends at most one message.
func (k *missingEndSender) sendNext(ctx context.Context) {
	r := k.relay
	if r.Now().Before(k.next) || r.lastFailure(k.to).isInBackoff(r.Now()) {
		return
	}
	k.next = r.Now().Add(missingEndsInterval)
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()

	k.adoptStarts()
	ends := k.missingEnds(ctx)
	if ends == nil {
		return
	}

	// If some ends are verified repairs, send only those: the others must not appear under the title "Solved". They follow in the next
	// check.
	if slices.ContainsFunc(ends, func(a Alert) bool { return a.end == endSolved }) {
		ends = slices.DeleteFunc(ends, func(a Alert) bool { return a.end != endSolved })
	}
	if err := r.sendAlerts(ctx, k.to, Message{Status: "resolved", Alerts: ends}); err != nil {
		k.next = r.Now().Add(RetryInterval)
		r.logFailure(k.to, err)
	}
}

// adoptStarts finds the firing alerts whose start another pager has sent, and copies them into this relay's log. This relay can then send
// the end if that pager dies. A loss of quorum is left out, because each relay sends its start itself.
func (k *missingEndSender) adoptStarts() {
	firing, _ := k.relay.firing.current(k.relay.Now())
	for _, a := range firing {
		if state := k.relay.sharedLog.state(k.to, a); state.isOpen() && a.needsEndMessage() && !a.isQuorumLoss() {
			k.relay.sentLog.adopt(k.to, a, state.start)
		}
	}
}

// missingEnds returns the ends that this relay must send now. If another pager has already sent an end, missingEnds records that end in
// this relay's log, and does not return it.
func (k *missingEndSender) missingEnds(ctx context.Context) (ends []Alert) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	e := newEvidence(k.relay)
	// Several pagers can miss the same end. So they take turns, as Alertmanagers do: each waits for the older ones.
	peerDelay := sync.OnceValue(func() time.Duration { return time.Duration(k.relay.peerPosition(ctx)) * endPeerDelay })

	// k.goneAt is rebuilt in each check. So if an alert returns on some pager, its entry is dropped, and the wait begins anew.
	previous := k.goneAt
	k.goneAt = map[string]time.Time{}
	for _, record := range k.openButNotFiring() {
		a := record.Alert
		switch state, err := e.stateOf(ctx, k.to, a); {
		case err != nil && !errors.Is(err, errClock):
			return nil
		case err == nil && state.isEnded():
			k.relay.sentLog.addEnd(k.to, a, state.end)
			continue
		case !e.isGone(ctx, a):
			continue
		}

		goneAt, wasGone := previous[a.key()]
		if !wasGone {
			goneAt = e.now
		}
		k.goneAt[a.key()] = goneAt

		goneFor := e.now.Sub(goneAt)
		// The second comparison implies the first. The first avoids the call of peerDelay, which sends a request to Alertmanager.
		isOverdue := goneFor >= record.endTimeout() && goneFor >= record.endTimeout()+peerDelay()
		hasNoOtherSender := goneFor >= prometheusStartupTime && e.isOnlySenderAndRestarted(ctx, record)
		if isOverdue || hasNoOtherSender {
			ends = append(ends, e.missingEnd(ctx, record))
		}
	}

	if ctx.Err() != nil {
		return nil // some queries have timed out, so the result is not reliable
	}
	return ends
}

// openButNotFiring returns the records of the open alerts that this pager's Alertmanager no longer has. An alert is open if the receiver
// has got its start but not its end. The result is empty if Alertmanager does not answer.
func (k *missingEndSender) openButNotFiring() (all []sentRecord) {
	firing, known := k.relay.firing.current(k.relay.Now())
	if !known {
		return nil
	}
	for _, record := range k.relay.sentLog.list() {
		if _, fires := firing[record.Alert.key()]; record.To == k.to.path && record.isOpen() && !fires {
			all = append(all, record)
		}
	}
	return all
}

// endTimeout returns how long an alert must be gone before this relay sends its missing end. If another pager has sent the start, the time
// is longer, so that this other pager goes first.
func (r sentRecord) endTimeout() time.Duration {
	wait := warningEndTimeout
	if r.Alert.Labels["severity"] == "critical" {
		wait = criticalEndTimeout
	}
	if r.Adopted {
		wait += 3 * endPeerDelay
	}
	return wait
}

// isOnlySenderAndRestarted returns whether a record is about a loss of quorum, no other pager has sent its start, and this relay has
// restarted since. In that case neither a webhook nor another pager will bring the end, so the relay need not wait for them.
func (e *evidence) isOnlySenderAndRestarted(ctx context.Context, record sentRecord) bool {
	if !record.Alert.isQuorumLoss() || !record.At.Before(e.relay.startedAt) {
		return false
	}
	// Count the pagers that have sent the start. A pager exports this series from the time it sends a start itself until the end is sent.
	const count = `count by (fingerprint) (` + metricname.PagerAlertSinceTimestamp + `{alertname=%q, to=%q})`
	senders, err := e.byFingerprint(ctx, fmt.Sprintf(count, record.Alert.Labels["alertname"], record.To), e.now)
	return err == nil && senders[record.Alert.fingerprint()] == 1
}

// isGone returns whether an alert is certainly over: no pager has it, it is not pending, and the cluster has quorum. If the alert is about
// a lost node, that node must also be back or removed. If it is about an outage, the quorum must not come from `pvecm expected`.
func (e *evidence) isGone(ctx context.Context, a Alert) bool {
	if since, err := e.firesSince(ctx, a); err != nil || !since.IsZero() {
		return false
	}
	if a.isAboutLostNode() {
		mayStillBeLost := e.endFromNodeState(ctx, a, e.now) == endNodeUnknown || e.mayBeSplit(ctx)
		if mayStillBeLost {
			return false
		}
	}
	if a.isAboutOutage() && e.mayBeForced(ctx) {
		return false
	}
	pending, err := e.isPending(ctx, a)
	return err == nil && !pending && e.hasQuorum(ctx, a)
}

// mayBeSplit returns whether a node may have a quorum of its own, for example after `pvecm expected 1`. The metrics then show that node as
// online, although it has not rejoined the cluster.
func (e *evidence) mayBeSplit(ctx context.Context) bool {
	split, err := e.query(ctx, `ALERTS{alertname="ClusterSplitView"}`, e.now)
	return err != nil || len(split) > 0
}

// missingEnd returns the alert of a record as resolved. EndsAt stays zero, because the time of the end is unknown. Only an outage and a
// lost node can count as solved, because the metrics show their repair. Any other alert may have ended only for lack of data.
func (e *evidence) missingEnd(ctx context.Context, record sentRecord) Alert {
	a := record.Alert
	a.Status = "resolved"
	a.firstStart = record.Since
	switch {
	case a.isAboutLostNode():
		a.end = e.endFromNodeState(ctx, a, e.now)
	case !a.isAboutOutage():
		a.end = endUnknown
	}
	return a
}
