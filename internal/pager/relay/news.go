package relay

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	// checkTimeout limits all requests to Prometheus for one message.
	checkTimeout = 3 * time.Second
	// criticalReminderInterval is the time after which a critical alert may be sent again. It is less than its repeat_interval.
	criticalReminderInterval = 3 * time.Hour
	// warningReminderInterval is the same for a warning, which is repeated once a day.
	warningReminderInterval = 12 * time.Hour
	// unverifiedReminderInterval takes their place while another pager may have sent an end unseen.
	unverifiedReminderInterval = 15 * time.Minute
	// endPropagationTime is the time in which an alert that has ended on one pager ends on the others.
	endPropagationTime = time.Minute
	// maxEndDelay is the time for which an end waits for a pager that still has the alert.
	maxEndDelay = 10 * time.Minute
)

// errUndecided makes Alertmanager try again with its next interval.
var errUndecided = errors.New("it is not known yet whether the alert is over")

// A relevance is what an alert of a webhook means for a receiver.
type relevance int

const (
	alertNew       relevance = iota
	alertKnown               // it is listed only beside news
	alertUndecided           // the same, but it must be checked again
	alertDeferred            // it is not listed, and must be checked again
	alertOutdated            // it would mislead
)

// withOnlyNews compares a webhook with what its receiver has got from all pagers. Alertmanager knows only the last message of each
// group, and forgets it when it restarts. The result has no alerts if nothing is new. The error is errUndecided if an alert must be
// checked again, also beside news.
func (r *Relay) withOnlyNews(ctx context.Context, t receiver, m Message) (Message, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	e := newEvidence(r)
	byRelevance := map[relevance][]Alert{}
	for _, a := range m.Alerts {
		a, class := e.classify(ctx, t, a)
		byRelevance[class] = append(byRelevance[class], a)
	}
	hasNew := byRelevance[alertNew] != nil
	hasUndecided := byRelevance[alertUndecided] != nil
	hasDeferred := byRelevance[alertDeferred] != nil
	hasOutdated := byRelevance[alertOutdated] != nil

	// A message includes the undecided alerts, because Alertmanager does not post an end again once its webhook has succeeded.
	listed := slices.Concat(byRelevance[alertNew], byRelevance[alertKnown], byRelevance[alertUndecided])
	switch {
	case m.Truncated > 0 && listed == nil:
		// Alertmanager has cut the list, and a new alert can be in the missing part. So a message is needed, and it takes the alerts of
		// the webhook as they are. Their ends are not verified, so they must not be called solved.
		for _, a := range m.Alerts {
			a.end = endUnknown
			listed = append(listed, a)
		}
	case m.Truncated > 0, hasNew:
		// Send the listed alerts.
	case hasUndecided, hasDeferred:
		return Message{}, errUndecided
	case !hasOutdated && listed != nil && r.deferFirstRepeat(t, listed[0]):
		return Message{}, errUndecided
	default:
		return Message{}, nil
	}

	m.Alerts = listed
	if hasDeferred {
		return m, errUndecided
	}
	return m, nil
}

// deferFirstRepeat returns true for the first of two webhooks that only repeat an alert. The cause can be that another pager has just
// sent its end too early, which the next scrape shows. The webhook of the urgent alert always repeats the outboxSender's message.
func (r *Relay) deferFirstRepeat(t receiver, a Alert) bool {
	if a.isLossWithGuests() && r.sentLog.has(t, a) && r.Now().Sub(a.StartsAt) < allPagersTimeout {
		return false // a secondLossSender may have sent the alert ahead of this webhook, which explains the repetition
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.firstRepeats, func(_ recordKey, at time.Time) bool { return r.Now().Sub(at) > warningEndTimeout })

	key := recordKey{t.path, a.key()}
	if _, isSecond := r.firstRepeats[key]; isSecond || a.isQuorumLoss() {
		delete(r.firstRepeats, key)
		return false
	}
	r.firstRepeats[key] = r.Now()
	return true
}

// classify returns an alert with what its text needs, and its relevance.
func (e *evidence) classify(ctx context.Context, t receiver, a Alert) (Alert, relevance) {
	state, err := e.stateOf(ctx, t, a)
	if e.isOldEvent(ctx, a, state) {
		return a, alertOutdated
	}
	if own := e.relay.sentLog.last(t, a); own.isOpen() && own.At.After(state.end) {
		a.firstStart = own.Since
	}
	if a.Status == "firing" {
		a.earlierEnd = state.earlierEnd
		switch {
		case !state.isOpen():
			// The receiver has no start without an end, so the alert is new to it.
		case e.relay.sentLog.has(t, a):
			a.alreadySent = true
		default:
			a.alreadySent = err == nil && e.startWasSent(ctx, a, state)
		}
		return a, e.classifyStart(ctx, t, a, state)
	}
	return e.classifyEnd(ctx, t, a, state, err == nil)
}

// classifyEnd takes an end for news if the state is not known.
func (e *evidence) classifyEnd(ctx context.Context, t receiver, a Alert, state receiverState, stateIsKnown bool) (Alert, relevance) {
	// Prometheus repeats an end for 15 minutes. In that time, this relay can have sent the end, or the alert can have fired again.
	if e.relay.sentLog.has(t, a) || e.relay.firing.hasLater(a, e.now) {
		return a, alertOutdated
	}
	if stateIsKnown && !e.receiverAwaitsEnd(ctx, t, a, state) {
		return a, alertOutdated
	}

	a.end = e.endOf(ctx, a)
	if a.end == endNotOver {
		a.end = endUnknown
		return a, alertUndecided
	}
	if e.firesOnOtherPager(ctx, a) {
		return a, alertDeferred
	}
	return a, alertNew
}

// receiverAwaitsEnd returns whether a receiver has got, or may have got, the start of a resolved alert but not yet its end.
// Alertmanager also posts the end of an alert that was suppressed, and whose start was therefore never sent.
func (e *evidence) receiverAwaitsEnd(ctx context.Context, t receiver, a Alert, state receiverState) bool {
	switch {
	case state.isOpen():
		return true
	case state.end.After(a.StartsAt):
		return false // a pager has sent this end already
	case a.StartsAt.Before(e.relay.sentLog.addressSince(t.path)):
		return true // the address was changed during the alert, and the same person may have got the start at the old one
	}
	return e.earlierVersionMayHaveSent(ctx, a)
}

// firesOnOtherPager returns whether another pager still has an alert that has ended here. It would send the start again after the end.
func (e *evidence) firesOnOtherPager(ctx context.Context, a Alert) bool {
	endedAgo := e.now.Sub(a.EndsAt)
	isTooEarlyToTell := endedAgo < endPropagationTime+maxEvaluationSkew // the other pagers may just not have noticed the end yet
	hasWaitedLongEnough := endedAgo > maxEndDelay
	if a.isQuorumLoss() || isTooEarlyToTell || hasWaitedLongEnough {
		return false
	}
	since, err := e.firesSince(ctx, a)
	return err == nil && !since.IsZero() && since.Before(a.EndsAt)
}

func (e *evidence) classifyStart(ctx context.Context, t receiver, a Alert, state receiverState) relevance {
	wasReported := state.isOpen() || state.start.After(a.StartsAt.Add(-maxEvaluationSkew)) || state.end.After(a.StartsAt)
	hasJustEnded := state.isEnded() && a.StartsAt.Before(state.end) && e.now.Sub(state.end) < endPropagationTime

	switch {
	case wasReported && e.isOver(ctx, a):
		return classifyPastStart(a)
	case a.alreadySent && a.Labels["subject"] == EventSubject:
		return alertOutdated // an event, such as a boot, gets no reminders
	case state.isOpen() && e.isAboutVMOfLostNode(ctx, a):
		return alertOutdated
	case a.alreadySent:
		return e.classifyRepetition(ctx, a, e.now.Sub(state.start))
	case e.isLeftToOlderPager(ctx, a), e.relay.bootWaitsForEnd(t, a):
		return alertDeferred
	case hasJustEnded && !a.isQuorumLoss():
		return alertDeferred // another pager has just sent the end, so the alert is probably about to end here too
	case e.isFromBeforeRestart(ctx, a), e.isFromOldData(ctx, a, state):
		return alertDeferred // the alert can be left over from before a restart, although its fault is gone
	}
	return alertNew
}

// classifyPastStart is for an alert that has ended while Alertmanager waited for its peers. If the relay confirms the webhook, the
// Alertmanagers take it for the last message and post the end, also a second time. Only a start that was sent without a webhook needs that.
func classifyPastStart(a Alert) relevance {
	isSentNodeLoss := a.isLossWithGuests() && !a.firstStart.IsZero()
	if a.isQuorumLoss() || isSentNodeLoss {
		return alertOutdated
	}
	return alertDeferred
}

// isAboutVMOfLostNode returns whether an alert is about the state of a VM whose node has since been lost. The rule keeps the last
// state that it has read, so a further message would describe a VM that is off.
func (e *evidence) isAboutVMOfLostNode(ctx context.Context, a Alert) bool {
	if a.Labels["vmid"] == "" {
		return false
	}

	id := pve.GuestIDOfKind(pve.KindVM, a.Labels["vmid"])
	query := fmt.Sprintf(`quorate:guest_node_lost{cluster=%q, id=%q}`, a.Labels["cluster"], id.Label())
	lost, _ := e.query(ctx, query, e.now) // two messages are better than none
	return len(lost) > 0
}

func (e *evidence) classifyRepetition(ctx context.Context, a Alert, sentAgo time.Duration) relevance {
	switch {
	case sentAgo >= warningReminderInterval:
		return alertNew
	case sentAgo >= criticalReminderInterval && a.Labels["severity"] != "warning":
		return alertNew
	case a.isQuorumLoss():
		return alertKnown
	case e.hasJustStarted():
		return alertKnown // after a restart, Alertmanager posts each alert again
	case !e.mayHaveUnreadPager(ctx):
		return alertKnown // the logs of all pagers are readable, and show no end
	case sentAgo >= unverifiedReminderInterval:
		return alertNew
	}
	return alertUndecided
}

// startWasSent returns whether an alert has lasted without a break, on any pager, since a message about it. Otherwise it can be a new
// fault. Two messages are better than none.
func (e *evidence) startWasSent(ctx context.Context, a Alert, state receiverState) bool {
	if a.isQuorumLoss() { // a pager that is cut off has this alert too
		return false
	}

	wasActiveHereWhenSent := state.start.After(later(a.faultStart(), e.relay.startedAt)) // pending or firing
	if a.Labels["severity"] == "warning" && wasActiveHereWhenSent {
		return true
	}

	since, err := e.firesSince(ctx, a)
	return err == nil && !since.IsZero() && state.start.After(since)
}
