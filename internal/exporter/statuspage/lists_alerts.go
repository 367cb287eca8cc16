package statuspage

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

// alertTable lists all alerts of the pager, newest first, including those that the verdict does not show as a problem.
func alertTable(s cluster.State) table {
	t := table{
		Title:   "Alerts",
		Columns: []string{"Alert", "Severity", "State", "Subject", "Seen since", "For", "Summary"},
		Filters: []string{"Severity", "State"},
	}

	switch err := s.Unread[cluster.PartPager]; {
	case err != nil:
		t.Note = "Unknown: " + err.Error()
		t.Unknown = true
		return t
	case s.Pager == nil && s.Remote: // the user's Prometheus has the alerts, so the page has no such tab
		return t
	case s.Pager == nil:
		t.Note = "Alerts need a Prometheus. Run `quorate setup --prometheus URL` to use your own, or `quorate pager install`."
		return t
	case s.Pager.Broken != "":
		t.Note = "Unknown whether alerts are sent or silenced: " + s.Pager.Broken
		t.Unknown = true
	case len(s.Pager.Alerts) == 0:
		t.Note = "No alert fires."
	default:
		t.Note = "To stop the messages of an alert for some time, use `quorate silence`."
	}

	newestFirst := func(a, b cluster.Alert) int { return b.Since.Compare(a.Since) }
	for _, a := range slices.SortedStableFunc(slices.Values(s.Pager.Alerts), newestFirst) {
		var since, duration cell
		if !a.Since.IsZero() {
			since = number(a.Since.In(s.At.Location()).Format(time.DateTime), float64(a.Since.Unix()))
			duration = durationCell(s.At.Sub(a.Since).Seconds())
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
	return t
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
