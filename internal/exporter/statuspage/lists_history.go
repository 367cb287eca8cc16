package statuspage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
)

// shownEvents is the number of history rows that are visible until the user asks for more.
const shownEvents = 15

// addHistory adds the events of the last 24 hours, or the reason why they are missing.
func (v *view) addHistory(day history.Day, err error) {
	if v.Remote && errors.Is(err, history.ErrNoPrometheus) { // the user has named none
		return
	}

	v.HasPast = true
	events := historyTable(day.Events, err, v.At)
	if err == nil && day.OnlyCore {
		events.Note += " " + history.CoreNote
	}
	if err == nil && day.Note != "" {
		events.Note += " " + day.Note
	}
	v.Lists = append(v.Lists, events)
}

// addEventsCard adds the card of the events to the page of a remote exporter. It replaces that of the boots.
func (v *view) addEventsCard(f collector.MetricSet, s cluster.State, day history.Day, err error) {
	if day.CoreAlerts == nil {
		return
	}

	boots := bootsCard(s)
	v.Cards = slices.DeleteFunc(v.Cards, func(c card) bool { return c.Title == boots.Title })
	v.Cards = append(v.Cards, eventsCard(f, s, day, err))
}

// historyTable has one row for each event together with its effects, newest first. events and err come from history.Recent, which returns
// the oldest event first.
func historyTable(events []history.Event, err error, now time.Time) table {
	t := table{
		Title:   "History",
		Note:    "The last 24 hours, newest first.",
		Columns: []string{"Time", "End", "Duration", "Kind", "Alert", "Event"},
		Filters: []string{"Kind", "Alert"},
		Shown:   shownEvents,
	}
	switch {
	case errors.Is(err, history.ErrNoPrometheus):
		t.Note = "Events and charts need a working Prometheus: " + prometheusAdvice
	case errors.Is(err, history.ErrLoading):
		t.Note = "The events are loading."
	case err != nil:
		t.Note = err.Error()
		t.Unknown = true
	case len(events) == 0:
		t.Note = "Nothing has happened in the last 24 hours."
	}

	for _, group := range history.Groups(events) {
		t.Rows = append(t.Rows, eventRow(group, now))
	}

	slices.Reverse(t.Rows)
	t.dropEmptyColumns()
	return t
}

// worstAlertOf returns the highest severity of the alerts among events, or Info if there is no alert.
func worstAlertOf(events []history.Event) cluster.Severity {
	worst := cluster.Info
	for _, e := range events {
		if severity := cluster.Severity(e.Severity); urgency(severity) < urgency(worst) {
			worst = severity
		}
	}
	return worst
}

// eventRow returns the row for events[0]. The other events are its effects, which the row shows as further lines. They are
// collapsed unless they name guests.
func eventRow(events []history.Event, now time.Time) []cell {
	cause, effects := events[0], events[1:]
	text := plain(cause.Text)
	text.Lasts = slices.ContainsFunc(events, func(e history.Event) bool { return e.Lasts })

	var alert cell
	if severity := worstAlertOf(events); isFault(severity) {
		alert = condition(verdict.Condition{Severity: severity, Text: string(severity)})
	}

	if len(effects) > 0 {
		text.Note = fmt.Sprintf("effects: %d", len(effects))
		text.Folded = &folded{ID: fmt.Sprintf("%d-%s", cause.Start.Unix(), strings.ReplaceAll(cause.Text, " ", "-"))}
		for _, e := range effects {
			text.Folded.IsOpen = text.Folded.IsOpen || e.Kind == "guest"
			when := e.When(now)
			if duration := e.Lasted(now); duration != "" {
				when += " (" + duration + ")"
			}
			text.Folded.Lines = append(text.Folded.Lines, when+" "+e.Text)
		}
	}

	start := number(strings.TrimSpace(cause.When(now)), float64(cause.Start.Unix()))
	start.Link = address{around: cause.Start}.String()

	var ended cell
	end := now
	switch {
	case cause.Lasts:
		ended = number("not over", float64(now.Unix()))
	case cause.End != nil && !cause.End.Equal(cause.Start):
		end = *cause.End
		ended = number(history.Event{Start: end}.When(now), float64(end.Unix()))
	default:
		end = cause.Start
	}
	return []cell{
		start,
		ended,
		number(cause.Lasted(now), end.Sub(cause.Start).Seconds()),
		plain(cause.Kind),
		alert,
		text,
	}
}
