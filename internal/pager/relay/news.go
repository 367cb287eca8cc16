package relay

import (
	"context"
	"errors"
	"slices"
	"time"
)

const (
	// checkTimeout limits all requests to Prometheus for one message.
	checkTimeout = 3 * time.Second
	// reminderAfter is the time after which an alert may be sent again. It is less than each repeat_interval.
	reminderAfter = 3 * time.Hour
	// endSpreads is the time in which an alert that has ended on one pager ends on the others.
	endSpreads = time.Minute
)

// errUndecided makes Alertmanager try again with its next interval.
var errUndecided = errors.New("it is not known yet whether the alert is over")

// A relevance is what an alert of a webhook means for a receiver.
type relevance int

const (
	isNews      relevance = iota
	isKnown               // it is listed only beside news
	isUndecided           // the same, but it must be checked again
	isOutdated            // it would mislead
)

// withOnlyNews compares a webhook with what its receiver has got from all pagers. Alertmanager knows only the last message of each
// group, and forgets it when it restarts. The result has no alerts if nothing is new. The error is errUndecided if an alert must then
// be checked again.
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
	case all[isUndecided] != nil:
		return Message{}, errUndecided
	default:
		return Message{}, nil
	}
	m.Alerts = listed
	return m, nil
}

// classify returns an alert with what its text needs, and its relevance.
func (e *evidence) classify(ctx context.Context, t receiver, a Alert) (Alert, relevance) {
	if e.isOldEvent(ctx, t, a) {
		return a, isOutdated
	}
	state, err := e.stateOf(ctx, t, a, longestRepeat)
	if own := e.relay.sentLog.last(t, a); own.isOpen() && own.At.After(state.end) {
		a.firstStart = own.Since
	}
	if a.Status == "firing" {
		return e.classifyStart(ctx, t, a, state)
	}
	switch {
	case e.relay.sentLog.has(t, a): // Prometheus repeats an end for 15 minutes
		return a, isOutdated
	case err != nil, state.isOpen():
	case state.isEnded(), !e.earlierVersionMayHaveSent(ctx, a): // Alertmanager also lists the end of an alert that was suppressed
		return a, isOutdated
	}
	if a.end = e.endOf(ctx, a); a.end == endNotOver {
		a.end = endUnknown
		return a, isUndecided
	}
	a.missing = e.stillMissing(ctx, a)
	return a, isNews
}

func (e *evidence) classifyStart(ctx context.Context, t receiver, a Alert, state receiverState) (Alert, relevance) {
	a.known = state.isOpen() && e.startWasSent(ctx, t, a)
	wasReported := later(state.start, state.end).After(a.StartsAt.Add(-pagersDiffer))
	hasJustEnded := state.isEnded() && a.StartsAt.Before(state.end) && e.now.Sub(state.end) < endSpreads
	switch {
	case wasReported && e.isOver(ctx, a): // a pager waits for the pagers before it with the alerts that it had then
		return a, isOutdated
	case a.known && a.Labels["subject"] == EventSubject:
		return a, isOutdated
	case a.known && e.now.Sub(state.start) < reminderAfter:
		return a, isKnown
	case hasJustEnded && !a.isUrgent(), e.isFromBeforeRestart(ctx, a):
		return a, isUndecided
	}
	return a, isNews
}

// startWasSent returns whether an alert has fired without a break, on any pager, since a message about it. Otherwise it can be a new
// fault. Only pagers that run count: the path of a receiver can have had another address. Two messages are better than none.
func (e *evidence) startWasSent(ctx context.Context, t receiver, a Alert) bool {
	if e.relay.sentLog.has(t, a) {
		return true
	}
	if a.isUrgent() { // a pager that is cut off has this alert too
		return false
	}
	state, err := e.stateOf(ctx, t, a, lastScrapes)
	if err != nil {
		return false
	}
	since, err := e.firesSince(ctx, a)
	return err == nil && !since.IsZero() && state.start.After(since)
}
