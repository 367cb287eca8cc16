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
	// reminderAfter is the time after which a critical alert may be sent again. It is less than its repeat_interval.
	reminderAfter = 3 * time.Hour
	// warningReminderAfter is the same for a warning, which is repeated once a day.
	warningReminderAfter = 12 * time.Hour
	// blindReminderAfter takes their place while another pager may have sent an end unseen.
	blindReminderAfter = 15 * time.Minute
	// endSpreads is the time in which an alert that has ended on one pager ends on the others.
	endSpreads = time.Minute
	// longestEndWait is the time for which an end waits for a pager that still has the alert.
	longestEndWait = 10 * time.Minute
)

// errUndecided makes Alertmanager try again with its next interval.
var errUndecided = errors.New("it is not known yet whether the alert is over")

// A relevance is what an alert of a webhook means for a receiver.
type relevance int

const (
	isNews      relevance = iota
	isKnown               // it is listed only beside news
	isUndecided           // the same, but it must be checked again
	mustWait              // it is not listed, and must be checked again
	isOutdated            // it would mislead
)

// withOnlyNews compares a webhook with what its receiver has got from all pagers. Alertmanager knows only the last message of each
// group, and forgets it when it restarts. The result has no alerts if nothing is new. The error is errUndecided if an alert must be
// checked again, also beside news.
func (r *Relay) withOnlyNews(ctx context.Context, t receiver, m Message) (Message, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	e := newEvidence(r)
	all := map[relevance][]Alert{}
	for _, a := range m.Alerts {
		a, is := e.classify(ctx, t, a)
		all[is] = append(all[is], a)
	}

	listed := slices.Concat(all[isNews], all[isKnown], all[isUndecided]) // Alertmanager does not list these again
	switch {
	case m.Truncated > 0 && listed == nil:
		// The news can be among the alerts that are not listed. Nothing has checked the listed ends.
		for _, a := range m.Alerts {
			a.end = endUnknown
			listed = append(listed, a)
		}
	case m.Truncated > 0, all[isNews] != nil:
	case all[isUndecided] != nil, all[mustWait] != nil:
		return Message{}, errUndecided
	case all[isOutdated] == nil && listed != nil && r.needsSecondLook(t, listed[0]):
		return Message{}, errUndecided
	default:
		return Message{}, nil
	}

	m.Alerts = listed
	if all[mustWait] != nil {
		return m, errUndecided
	}
	return m, nil
}

// needsSecondLook returns true for the first of two webhooks that only repeat an alert. The cause can be that another pager has just
// sent its end too early, which the next scrape shows. The webhook of the urgent alert always repeats the courier's message.
func (r *Relay) needsSecondLook(t receiver, a Alert) bool {
	if a.isLossWithGuests() && r.sentLog.has(t, a) && r.Now().Sub(a.StartsAt) < turnOfAllPagers {
		return false // it was sent before its webhook
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.firstLooks, func(_ recordKey, at time.Time) bool { return r.Now().Sub(at) > otherEndWait })
	key := recordKey{t.path, a.key()}
	if _, isSecond := r.firstLooks[key]; isSecond || a.isUrgent() {
		delete(r.firstLooks, key)
		return false
	}
	r.firstLooks[key] = r.Now()
	return true
}

// classify returns an alert with what its text needs, and its relevance.
func (e *evidence) classify(ctx context.Context, t receiver, a Alert) (Alert, relevance) {
	state, err := e.stateOf(ctx, t, a)
	if e.isOldEvent(ctx, a, state) {
		return a, isOutdated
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
			a.known = true
		default:
			a.known = err == nil && e.startWasSent(ctx, a, state)
		}
		return a, e.classifyStart(ctx, t, a, state)
	}
	return e.classifyEnd(ctx, t, a, state, err == nil)
}

// classifyEnd takes an end for news if the state is not known.
func (e *evidence) classifyEnd(ctx context.Context, t receiver, a Alert, state receiverState, known bool) (Alert, relevance) {
	switch {
	case e.relay.sentLog.has(t, a), e.relay.firing.hasLater(a, e.now): // Prometheus repeats an end for 15 minutes
		return a, isOutdated
	case !known, state.isOpen():
	case state.end.After(a.StartsAt):
		return a, isOutdated
	case a.StartsAt.Before(e.relay.sentLog.addressSince(t.path)): // the same person may have got the start at the old address
	case !e.earlierVersionMayHaveSent(ctx, a): // Alertmanager also lists the end of an alert that was suppressed
		return a, isOutdated
	}
	if a.end = e.endOf(ctx, a); a.end == endNotOver {
		a.end = endUnknown
		return a, isUndecided
	}
	if e.lastsElsewhere(ctx, a) {
		return a, mustWait
	}
	return a, isNews
}

// lastsElsewhere returns whether another pager still has an alert that has ended here. It would send the start again after the end.
func (e *evidence) lastsElsewhere(ctx context.Context, a Alert) bool {
	if ago := e.now.Sub(a.EndsAt); a.isUrgent() || ago < endSpreads+pagersDiffer || ago > longestEndWait {
		return false
	}
	since, err := e.firesSince(ctx, a)
	return err == nil && !since.IsZero() && since.Before(a.EndsAt)
}

func (e *evidence) classifyStart(ctx context.Context, t receiver, a Alert, state receiverState) relevance {
	wasReported := state.isOpen() || state.start.After(a.StartsAt.Add(-pagersDiffer)) || state.end.After(a.StartsAt)
	hasJustEnded := state.isEnded() && a.StartsAt.Before(state.end) && e.now.Sub(state.end) < endSpreads

	switch {
	case wasReported && e.isOver(ctx, a):
		return classifyPastStart(a)
	case a.known && a.Labels["subject"] == EventSubject, state.isOpen() && e.isAboutVMOfLostNode(ctx, a):
		return isOutdated
	case a.known:
		return e.classifyRepetition(ctx, a, e.now.Sub(state.start))
	case e.isLeftToOlderPager(ctx, a), e.relay.waitsForEnd(t, a):
		return mustWait
	case hasJustEnded && !a.isUrgent(), e.isFromBeforeRestart(ctx, a), e.isFromOldData(ctx, a, state):
		return mustWait // the fault can be over
	}
	return isNews
}

// classifyPastStart is for an alert that has ended while Alertmanager waited for its peers. If the relay confirms the webhook, the
// Alertmanagers take it for the last message and post the end, also a second time. Only a start that was sent without a webhook needs that.
func classifyPastStart(a Alert) relevance {
	isSentNodeLoss := a.isLossWithGuests() && !a.firstStart.IsZero()
	if a.isUrgent() || isSentNodeLoss {
		return isOutdated
	}
	return mustWait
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
	case sentAgo >= warningReminderAfter, sentAgo >= reminderAfter && a.Labels["severity"] != "warning":
		return isNews
	case a.isUrgent(), e.hasJustStarted(), !e.mayMissAPager(ctx): // a new Alertmanager posts each alert again
		return isKnown
	case sentAgo >= blindReminderAfter:
		return isNews
	}
	return isUndecided
}

// startWasSent returns whether an alert has lasted without a break, on any pager, since a message about it. Otherwise it can be a new
// fault. Two messages are better than none.
func (e *evidence) startWasSent(ctx context.Context, a Alert, state receiverState) bool {
	if a.isUrgent() { // a pager that is cut off has this alert too
		return false
	}
	if a.Labels["severity"] == "warning" && state.start.After(later(a.began(), e.relay.startedAt)) { // it was pending or firing here
		return true
	}

	since, err := e.firesSince(ctx, a)
	return err == nil && !since.IsZero() && state.start.After(since)
}
