package statuspage

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
)

const (
	alertsTitle   = "Alerts"
	alertsLoading = "The alerts are loading."
)

// alertTable lists all alerts of the pager or else those of the core, newest first, including those that the verdict does not show as a
// problem. core may be nil.
func alertTable(s cluster.State, core *history.CoreAlerts) table {
	t := table{
		Title:   alertsTitle,
		Columns: []string{"Alert", "Severity", "State", "Subject", "Seen since", "For", "Summary"},
		Filters: []string{"Severity", "State"},
	}

	switch err := s.Unread[cluster.PartPager]; {
	case err != nil:
		t.Note = "Unknown: " + err.Error()
		t.Unknown = true
		return t
	case s.AlertState == nil && core != nil:
		t.addCoreAlerts(*core, s.At)
		return t
	case s.AlertState == nil && s.Remote: // without a Prometheus, the page has no such tab
		return t
	case s.AlertState == nil:
		t.Note = "Alerts need a Prometheus. Run `quorate setup --prometheus URL` to use your own, or `quorate pager install`."
		return t
	case s.AlertState.Broken != "":
		t.Note = "Unknown whether alerts are sent or silenced: " + s.AlertState.Broken
		t.Unknown = true
	case len(s.AlertState.Alerts) == 0:
		t.Note = "No alert fires."
	default:
		t.Note = "To stop the messages of an alert for some time, use `quorate silence`."
	}

	t.addAlerts(s.AlertState.Alerts, s.At)
	return t
}

// setAlertsLoading marks a view whose state has no pager only because that has not answered yet.
func (v *view) setAlertsLoading() {
	v.AlertsLoading = true
	for i, t := range v.Lists {
		if t.Title == alertsTitle && t.Rows == nil && !t.Unknown {
			v.Lists[i].Note = alertsLoading
		}
	}
}

func (t *table) addCoreAlerts(core history.CoreAlerts, now time.Time) {
	switch {
	case errors.Is(core.Err, history.ErrLoading):
		t.Note = alertsLoading
	case core.Err != nil:
		t.Note = "Unknown: " + core.Err.Error()
		t.Unknown = true
	case len(core.All) == 0:
		t.Note = "No alert fires."
	case !core.HasSuppressions:
		t.Note = "Only Alertmanager shows whether an alert is silenced or inhibited."
	}
	t.addAlerts(core.All, now)
}

func (t *table) addAlerts(alerts []cluster.Alert, now time.Time) {
	newestFirst := func(a, b cluster.Alert) int { return b.Since.Compare(a.Since) }
	for _, a := range slices.SortedStableFunc(slices.Values(alerts), newestFirst) {
		var since, duration cell
		if !a.Since.IsZero() {
			since = number(a.Since.In(now.Location()).Format(time.DateTime), float64(a.Since.Unix()))
			duration = durationCell(now.Sub(a.Since).Seconds())
		}
		t.Rows = append(t.Rows, []cell{
			{Text: string(a.Code), Link: a.Code.Runbook()},
			condition(verdict.Condition{Severity: a.Severity, Text: string(a.Severity)}),
			plain(alertState(a)),
			plain(cmp.Or(a.Guest.String(), a.Daemon, a.Node, a.Detail)),
			since,
			duration,
			plain(a.Summary),
		})
	}
}

func alertState(a cluster.Alert) string {
	switch {
	case !a.Firing:
		return "pending"
	case a.Silenced:
		return "silenced"
	case a.Inhibited:
		return "inhibited"
	}
	return "firing"
}
