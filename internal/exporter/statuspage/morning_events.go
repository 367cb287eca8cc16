package statuspage

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// eventsCard lists the events of the last 24 hours without their effects. The worst are first, and among equal ones the newest. Migrations
// are counted but not listed, because a cluster can have hundreds of them in a night. err is the error from reading day.
func eventsCard(f collector.MetricSet, s cluster.State, day history.Day, err error) card {
	c := card{Title: "Events of the last 24 hours", Tab: "history", Severity: cluster.Info}

	groups := history.Groups(day.Events)
	slices.Reverse(groups)
	slices.SortStableFunc(groups, compareEvents)

	var migrations int
	var gaps []string
	for _, group := range groups {
		switch cause := group[0]; cause.Kind {
		case "migration":
			migrations += cause.Migrations
		case "data": // nothing that happened in the cluster
			gaps = append(gaps, gapPeriod(cause, s.At))
		default:
			c.add(eventSeverity(group), eventStart(cause, s.At), eventText(cause, s.At))
		}
	}
	c.Note = missingEventsNote(gaps, day)

	switch {
	case errors.Is(err, history.ErrLoading):
		c.setLoading()
		return c
	case errors.Is(err, history.ErrNoPrometheus):
		c.setUnknown()
		c.Note = needsPrometheus(s, "Most events")
	case err != nil:
		c.setUnknown()
		c.Note = "Prometheus cannot be read, so events can be missing."
	case c.lines == nil && c.Note != "":
		c.setUnknown()
	case c.lines != nil && migrations > 0:
		c.Answer = human.Count(len(c.lines), "event") + " and " + human.Count(migrations, "migration")
	case c.lines != nil:
		c.Answer = human.Count(len(c.lines), "event")
	case migrations > 0:
		c.Answer = "only " + human.Count(migrations, "migration")
	default:
		c.Answer = "no events"
	}

	if err != nil && c.lines == nil {
		c.lines = slices.Concat(recentBoots(s), countedEvents(f, s))
	}
	return c
}

// missingEventsNote says why events can be missing, or is "" if the day is complete. gaps are results of gapPeriod.
func missingEventsNote(gaps []string, day history.Day) string {
	switch {
	case gaps != nil:
		return "Events can be missing: no data " + human.ShortList(gaps) + "."
	case day.Note != "":
		return "Events can be missing: the tab History has the reason."
	}
	return ""
}

// gapPeriod returns the time of a gap in the data, such as "since today 06:00".
func gapPeriod(gap history.Event, now time.Time) string {
	if gap.End == nil {
		return "since " + dayAndTime(gap.Start, now)
	}
	return "from " + dayAndTime(gap.Start, now) + " to " + dayAndTime(*gap.End, now)
}

// eventSeverity rates an event with its effects. A loss of quorum and a crash are critical without an alert among
// them: such an alert is an event of its own, or is missing because the pagers were off too.
func eventSeverity(group []history.Event) cluster.Severity {
	if cause := group[0]; cause.Kind == "quorum" || cause.IsCrash {
		return cluster.Critical
	}
	return worstAlertOf(group)
}

// compareEvents orders two events with their effects, the worse one first.
func compareEvents(a, b []history.Event) int {
	return cmp.Or(urgency(eventSeverity(a))-urgency(eventSeverity(b)), eventRank(a[0])-eventRank(b[0]))
}

// eventRank orders events of one severity: outages of the whole cluster, what is not over, lost nodes, and the rest.
func eventRank(e history.Event) int {
	switch {
	case e.Kind == "quorum":
		return 0
	case e.Lasts:
		return 1
	case e.Kind == "node":
		return 2
	}
	return 3
}

func eventStart(e history.Event, now time.Time) string {
	if e.Before {
		return "earlier"
	}
	return dayAndTime(e.Start, now)
}

// eventText returns the text of an event, and whether it is over. The duration of an event that began before the 24 hours is unknown.
func eventText(e history.Event, now time.Time) string {
	switch duration := e.Lasted(now); {
	case e.Lasts:
		return e.Text + " (not over)"
	case duration == "":
		return e.Text
	case e.Before:
		return e.Text + " (until " + dayAndTime(*e.End, now) + ")"
	default:
		return e.Text + " (lasted " + duration + ")"
	}
}

// dayAndTime returns a local time such as "yesterday 23:10".
func dayAndTime(t, now time.Time) string {
	t, now = t.Local(), now.Local()
	switch t.Format(time.DateOnly) {
	case now.Format(time.DateOnly):
		return t.Format("today 15:04")
	case now.AddDate(0, 0, -1).Format(time.DateOnly):
		return t.Format("yesterday 15:04")
	}
	return t.Format("Mon 15:04")
}

// recentBoots returns a line for each node that has booted in the last 24 hours.
func recentBoots(s cluster.State) (lines []verdict.Line) {
	for _, n := range s.Nodes {
		uptime := time.Duration(n.Uptime) * time.Second
		if !n.Online || uptime == 0 || uptime > 24*time.Hour {
			continue
		}

		text := n.Name + " booted"
		switch last, known := s.LastBoot(n); {
		case known && !s.Remote:
			text = last.Why.BootOf(n.Name)
		case known && last.Why.Unexpected(): // the tasks show no more than that
			text += " without a shutdown"
		}
		lines = append(lines, verdict.Line{Severity: cluster.Info, Name: dayAndTime(s.At.Add(-uptime), s.At), Text: text})
	}
	return lines
}

// countedEvents returns the fences and the failed tasks that this exporter has counted. The lines have no times, because the counters do
// not record when these events happened.
func countedEvents(f collector.MetricSet, s cluster.State) (lines []verdict.Line) {
	const since = " since the exporter started"
	fences := f.By(metricname.PVEHAFenceTotal, "node")
	for _, node := range s.NodeNames() {
		if fences[node] > 0 {
			lines = append(lines, verdict.Line{Severity: cluster.Info, Name: node, Text: human.Count(int(fences[node]), "fence") + since})
		}
	}

	if n := f.Sum(metricname.PVETaskFailedTotal); n > 0 {
		lines = append(lines, verdict.Line{Severity: cluster.Info, Name: cmp.Or(s.SourceNode, "this node"), Text: human.Count(n, "failed task") + since})
	}
	return lines
}
