package relay

import (
	"fmt"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// endTitle returns the title of a message about ended alerts. It names the first of them, and says "Solved" only for a verified repair.
func (m Message) endTitle(ended []Alert) string {
	var title string
	switch a := ended[0]; {
	case a.end != endSolved:
		title = "Ended: " + a.endSummary()
	case m.Truncated > 0:
		title = "Partly solved: " + a.endSummary()
	default:
		title = "Solved: " + a.endSummary()
	}

	if len(ended) > 1 {
		title += fmt.Sprintf(" (and %d more)", len(ended)-1)
	}
	return title
}

// writeEndBody describes the first ended alert in detail, says what is still wrong, and then lists the other alerts.
func (m Message) writeEndBody(b *bodyBuilder, firing, ended []Alert, now time.Time) {
	b.line("%s", ended[0].periodText(now))
	for _, text := range m.aftermath {
		b.line("%s", plaintext.Line(text))
	}
	for _, boot := range m.boots {
		b.line("%s", plaintext.Line(boot.Annotations["summary"]))
		// The label "before" is set if a fault, such as a hung driver, preceded the boot. Only the description names that fault.
		if boot.Labels["before"] != "" {
			b.line("%s", plaintext.Line(boot.Annotations["description"]))
		}
	}

	b.story("\nStill wrong:", m.story)
	if m.lacksStory {
		b.line("The pager could not read whether other problems remain: run `quorate status`.")
	}
	if page := ended[0].page; page != "" {
		b.line("History: %s#history", page)
	}

	b.listEnds("Also solved:", "Also ended:", ended[1:])
	b.list("Not solved:", firing, Alert.summary)
}

// periodText returns the line that says when the fault of a resolved alert began or was first seen, and when it ended if that is known.
// A pager that was reset can verify a repair without knowing its time. It then gives the longest possible duration.
func (a Alert) periodText(now time.Time) string {
	withoutEnd := "It was seen at %s."
	withLimit := "It was seen at %s, and ended within %s."
	withEnd := "Seen from %s to %s (%s)."
	if a.faultTime.Kind == collector.FaultStart {
		withoutEnd = "It began at %s."
		withLimit = "It began at %s, and ended within %s."
		withEnd = "From %s to %s (%s)."
	}

	from := human.Clock(a.faultStart(), now)
	switch {
	case a.EndsAt.IsZero() && a.end == endSolved:
		return fmt.Sprintf(withLimit, from, human.RoundedDuration(now.Sub(a.faultStart())))
	case a.EndsAt.IsZero():
		return fmt.Sprintf(withoutEnd, from)
	}
	return fmt.Sprintf(withEnd, from, human.Clock(a.faultEnd(), now), human.RoundedDuration(a.faultEnd().Sub(a.faultStart())))
}

// faultEnd returns when the fault of a resolved alert has ended. Some rules fire for a fixed time after the repair, so that the alerts
// about the effects end first.
func (a Alert) faultEnd() time.Time {
	repaired := a.EndsAt.Add(-a.endText().Delay)
	if a.end != endSolved || !repaired.After(a.faultStart()) {
		return a.EndsAt
	}
	return repaired
}

// endSummary is one line about the end of the alert. It claims a repair only if one was verified.
func (a Alert) endSummary() string {
	text := a.endText().Title
	switch a.end {
	case endUnknown:
		return "Prometheus no longer reports this, and it may not be solved: " + a.summary()
	case endWithoutRepair:
		return "the alert has ended, but no repair was seen: " + a.summary()
	case endNodeRemoved:
		text = "node " + a.Labels["node"] + " was removed from the cluster"
	case endNodeUnknown:
		text = "the alert about node " + a.Labels["node"] + " has ended, but the state of the node is unknown"
	}
	if text == "" {
		return a.summary()
	}
	if cluster := a.Labels["cluster"]; cluster != "" {
		text += " (" + cluster + ")"
	}
	return text
}

// endText returns the text that the shipped rules define for the end of the alert. It is zero for other alerts, such as those of the user's
// own rules.
func (a Alert) endText() rulegen.End {
	all, _ := shippedEnds()    // cannot fail: the source is embedded, and tests read it
	end, _ := all.Of(a.Labels) // cannot fail: tests run each template
	return end
}

var shippedEnds = sync.OnceValues(rulegen.ReadEnds)
