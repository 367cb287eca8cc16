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

// Alertmanager sends no end of an alert that is suppressed at that moment, or that ends while it is off. The relay then sends it.
const (
	// These are longer than Alertmanager needs for an end: a group_interval, and the wait for two peers.
	criticalEndTimeout = RetryInterval + 3*PeerTimeout
	warningEndTimeout  = 5*time.Minute + 3*PeerTimeout
	// endPeerDelay is the time for which a pager waits for each one before it. They notice an end, and its message, at different scrapes.
	endPeerDelay = 2 * PeerTimeout
	// missingEndsInterval is the time between two checks.
	missingEndsInterval = 10 * time.Second
)

// firingAlerts are those of the pager's own Alertmanager, also the suppressed ones. They are safe for concurrent use.
type firingAlerts struct {
	mu     sync.Mutex
	readAt time.Time
	alerts map[string]Alert // by labels; it is replaced, and never changed
}

func (f *firingAlerts) set(alerts map[string]Alert, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.alerts = alerts
	f.readAt = now
}

// current returns false if Alertmanager does not answer.
func (f *firingAlerts) current(now time.Time) (map[string]Alert, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if now.Sub(f.readAt) > 2*alertPollInterval {
		return nil, false
	}
	return f.alerts, true
}

// hasLater returns whether an alert fires with a later start.
func (f *firingAlerts) hasLater(a Alert, now time.Time) bool {
	alerts, _ := f.current(now)
	return alerts[a.key()].StartsAt.After(a.StartsAt)
}

// An missingEndSender sends one receiver the ends for which no webhook has come.
type missingEndSender struct {
	relay  *Relay
	to     receiver
	goneAt map[string]time.Time // by labels: since when no pager has an open alert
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

	if slices.ContainsFunc(ends, func(a Alert) bool { return a.end == endSolved }) { // the others must not stand under "Solved"
		ends = slices.DeleteFunc(ends, func(a Alert) bool { return a.end != endSolved })
	}
	if err := r.sendAlerts(ctx, k.to, Message{Status: "resolved", Alerts: ends}); err != nil {
		k.next = r.Now().Add(RetryInterval)
		r.logFailure(k.to, err)
	}
}

// adoptStarts notes the firing alerts that other pagers have sent. Each relay sends the urgent alert itself.
func (k *missingEndSender) adoptStarts() {
	firing, _ := k.relay.firing.current(k.relay.Now())
	for _, a := range firing {
		if state := k.relay.sharedLog.state(k.to, a); state.isOpen() && a.needsEndMessage() && !a.isQuorumLoss() {
			k.relay.sentLog.adopt(k.to, a, state.start)
		}
	}
}

// missingEnds returns the ends that are due, and notes those that another pager has sent.
func (k *missingEndSender) missingEnds(ctx context.Context) (ends []Alert) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	e := newEvidence(k.relay)
	// The pagers can have the same records. As in Alertmanager, each waits for those before it.
	peerDelay := sync.OnceValue(func() time.Duration { return time.Duration(k.relay.peerPosition(ctx)) * endPeerDelay })

	// The map is rebuilt in each check, so the wait for an alert begins again if a pager has that alert again.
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
		// The first comparison only saves the request to Alertmanager that peerDelay makes.
		isOverdue := goneFor >= record.endTimeout() && goneFor >= record.endTimeout()+peerDelay()
		hasNoOtherSender := goneFor >= prometheusStartupTime && e.isOnlySenderAndRestarted(ctx, record)
		if isOverdue || hasNoOtherSender {
			ends = append(ends, e.missingEnd(ctx, record))
		}
	}

	if ctx.Err() != nil {
		return nil // some answers are missing
	}
	return ends
}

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

// endTimeout lets the pager that has sent the start go first.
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

// isOnlySenderAndRestarted returns whether only this pager has sent a loss of quorum, and has restarted since. No webhook and no other pager
// will then bring the end.
func (e *evidence) isOnlySenderAndRestarted(ctx context.Context, record sentRecord) bool {
	if !record.Alert.isQuorumLoss() || !record.At.Before(e.relay.startedAt) {
		return false
	}
	// A pager exports this series only for the open alerts that it has sent itself.
	const count = `count by (fingerprint) (` + metricname.PagerAlertSinceTimestamp + `{alertname=%q, to=%q})`
	senders, err := e.byFingerprint(ctx, fmt.Sprintf(count, record.Alert.Labels["alertname"], record.To), e.now)
	return err == nil && senders[record.Alert.fingerprint()] == 1
}

// isGone returns whether no pager has an alert, although this one reads a cluster with quorum. That about a node waits for the node.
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

// mayBeSplit returns whether a node can have a quorum of its own. It then counts as online, although it is not back.
func (e *evidence) mayBeSplit(ctx context.Context) bool {
	split, err := e.query(ctx, `ALERTS{alertname="ClusterSplitView"}`, e.now)
	return err != nil || len(split) > 0
}

// missingEnd returns an end without its time. Only quorum and nodes show that they are repaired: another alert can lack its data.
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
