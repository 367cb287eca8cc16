package relay

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Message is a group of alerts, in the format of Alertmanager's webhooks.
type Message struct {
	Status string  `json:"status"`
	Alerts []Alert `json:"alerts"`
	// Truncated is the number of further alerts of the group, which Alertmanager has left out.
	Truncated int `json:"truncatedAlerts,omitempty"`

	story      verdict.Story // the current problems of the cluster, from an exporter
	lacksStory bool          // the message should have a story, but no exporter has answered
	aftermath  []string      // for an end: lines about the affected nodes and guests
	boots      []Alert       // for an end: the warnings about the boots of the affected nodes
}

// An Alert is one alert of a Message. The relay fills the unexported fields while it prepares the message.
type Alert struct {
	Status      string            `json:"status"` // firing or resolved
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`

	page        string    // the URL of a status page that answers; empty until withLiveLinks sets it
	suppressed  bool      // Alertmanager lists the alert as silenced or inhibited
	alreadySent bool      // the alert fires, and the receiver has got its start
	truncated   int       // the Truncated of the webhook that has listed the alert
	end         endReason // for a resolved alert: why it has ended
	// firstStart is the start that an earlier message gave for this alert, if the receiver has got no end since. Otherwise it is zero. It
	// differs from StartsAt after a restart of Prometheus.
	firstStart time.Time
	earlierEnd time.Time           // see sentRecord.EarlierEnd
	faultTime  collector.FaultTime // when the fault began or was first seen; zero until withFaultTimes sets it
}

// id identifies one occurrence of an alert by its labels and its start. The start is cut to milliseconds, because Alertmanager's API has no
// more digits, while its webhooks do.
func (a Alert) id() string { return fmt.Sprint(a.Labels, a.StartsAt.UnixMilli()) }

// hasOnly returns whether the message has alerts, and all of them have the given name.
func (m Message) hasOnly(name string) bool {
	hasOtherName := func(a Alert) bool { return a.Labels["alertname"] != name }
	return len(m.Alerts) > 0 && !slices.ContainsFunc(m.Alerts, hasOtherName)
}

// isHighPriority returns whether the message should make a phone ring, even at night. That is so if it has a firing critical alert, unless
// the only news in the message is the end of another alert.
func (m Message) isHighPriority() bool {
	critical := func(a Alert) bool { return a.Status == "firing" && a.Labels["severity"] == "critical" }
	return !m.onlyEndsAreNew() && slices.ContainsFunc(m.Alerts, critical)
}

// onlyEndsAreNew returns whether the message has a resolved alert, and the receiver has already got each of its firing alerts.
func (m Message) onlyEndsAreNew() bool {
	hasEnd := slices.ContainsFunc(m.Alerts, func(a Alert) bool { return a.Status != "firing" })
	hasNewStart := slices.ContainsFunc(m.Alerts, func(a Alert) bool { return a.Status == "firing" && !a.alreadySent })
	return hasEnd && !hasNewStart
}

// maxListed limits the length of a list of alerts in a message: five alerts, and a line that counts the rest.
const maxListed = human.MaxNames + 1

// split returns the alerts that fire, with the new ones first, and those that have ended.
func (m Message) split() (firing, ended []Alert) {
	var known []Alert
	for _, a := range m.Alerts {
		switch {
		case a.Status != "firing":
			ended = append(ended, a)
		case a.alreadySent:
			known = append(known, a)
		default:
			firing = append(firing, a)
		}
	}
	return append(firing, known...), ended
}

// titleEnds returns the resolved alerts if the title of the message is about an end. If the title is about a firing alert, it returns nil.
func (m Message) titleEnds() []Alert {
	if !m.onlyEndsAreNew() {
		return nil
	}
	_, ended := m.split()
	return ended
}

// Text returns the title and the body of the message. The title is about what is new, and is short enough for a lock screen. The body has
// the time, what is wrong, the first step of the runbook, and the other alerts.
func (m Message) Text(now time.Time) (title, body string) { return m.write(&bodyBuilder{}, now) }

// wholeBody returns the body with all alerts, problems and guests.
func (m Message) wholeBody(now time.Time) string {
	_, body := m.write(&bodyBuilder{whole: true}, now)
	return body
}

func (m Message) write(b *bodyBuilder, now time.Time) (title, body string) {
	firing, ended := m.split()
	switch {
	case len(firing) > 0 && !m.onlyEndsAreNew():
		title = m.startTitle(firing)
		m.writeStartBody(b, firing, ended, now)
	case len(ended) > 0:
		title = m.endTitle(ended)
		m.writeEndBody(b, firing, ended, now)
	}

	if m.Truncated > 0 {
		b.line("\nThe group has %d further alerts. `quorate status` shows what is not solved.", m.Truncated)
	}
	return title, strings.TrimSpace(strings.ReplaceAll(b.String(), "\n\n\n", "\n\n"))
}

// startTitle returns the title of a message about firing alerts. It names the first of them.
func (m Message) startTitle(firing []Alert) string {
	title := firing[0].summary()
	if m.story.GuestsHang {
		title = "Guests hang: " + title
	}
	if firing[0].Labels["severity"] == "critical" {
		title = "CRITICAL " + title
	}
	if len(firing) > 1 {
		title += fmt.Sprintf(" (and %d more)", len(firing)-1)
	}
	return title
}

// writeStartBody describes the first firing alert in detail, and then lists the other alerts.
func (m Message) writeStartBody(b *bodyBuilder, firing, ended []Alert, now time.Time) {
	a := firing[0]
	b.line("%s", a.sinceText(now))
	if description := m.description(a); description != "" {
		b.line("%s", description)
	}
	if a.Labels["severity"] == "critical" {
		b.story("\nWhat is wrong:", m.story)
	} else {
		b.story("\nEffects:", m.story)
	}

	b.advice(a)
	b.list("Other alerts:", firing[1:], Alert.summary)
	b.listEnds("Solved:", "Ended:", ended)
}

// A bodyBuilder collects the lines of the body of a message.
type bodyBuilder struct {
	strings.Builder
	whole bool // lists are not shortened
}

func (b *bodyBuilder) line(format string, args ...any) { fmt.Fprintf(b, format+"\n", args...) }

// advice writes the first step and the links of an alert.
func (b *bodyBuilder) advice(a Alert) {
	if step := a.Annotations["first_step"]; step != "" {
		b.line("First step: %s", plaintext.Line(step))
	}
	if a.page != "" {
		b.line("Status page: %s", a.subjectPage())
	}
	if runbook := a.Annotations[runbookAnnotation]; runbook != "" {
		b.line("Runbook: %s", runbook)
	}
}

// list writes a heading and one line for each alert, at most maxListed lines. Without alerts, it writes nothing.
func (b *bodyBuilder) list(heading string, all []Alert, text func(Alert) string) {
	if len(all) == 0 {
		return
	}

	b.line("\n%s", heading)
	for i, a := range all {
		if i == maxListed-1 && len(all) > maxListed && !b.whole {
			b.line("… and %d more", len(all)-i)
			break
		}
		b.line("- %s", plaintext.Line(text(a)))
	}
}

// listEnds lists ended alerts. It uses solvedHeading only if all of them are verified repairs.
func (b *bodyBuilder) listEnds(solvedHeading, otherHeading string, all []Alert) {
	heading := solvedHeading
	if slices.ContainsFunc(all, func(a Alert) bool { return a.end != endSolved }) {
		heading = otherHeading
	}
	b.list(heading, all, Alert.endSummary)
}

// story writes a heading and the problems that an exporter has reported. Without problems, it writes nothing.
func (b *bodyBuilder) story(heading string, story verdict.Story) {
	if len(story.Lines) == 0 {
		return
	}

	b.line("%s", heading)
	lines := story.Lines
	if b.whole && story.Whole != nil {
		lines = story.Whole
	}
	for _, text := range lines {
		b.line("%s", plaintext.Line(text))
	}
	b.line("")
}

// portFaults matches the end of the description of a loss of quorum, which names the failed ports of all nodes.
var portFaults = regexp.MustCompile(`(?s)\bOn\s\S+,\s.*`)

// guestsOfReset matches the sentence of that description which names the guests that a reset will stop.
var guestsOfReset = regexp.MustCompile(`(?s)\bThat\sstops\s.*?\.(\s+|$)`)

// description returns what the description of an alert adds to the exporter's list of problems (the story). If the story explains the
// alert, that is only the ports in a loss of quorum: an exporter does not see those of the nodes that it has lost.
//
// A repeated message about a loss of quorum has no description if it has a story. Such a message usually follows a reset of the node. The
// description is made from samples before the reset, so it would announce a reset that is already over. Without a story, the
// message keeps the description, except for the guests of that reset.
func (m Message) description(a Alert) string {
	text := strings.TrimSpace(a.Annotations["description"])
	repeatsQuorumLoss := a.isQuorumLoss() && !a.firstStart.IsZero()

	switch {
	case repeatsQuorumLoss && len(m.story.Lines) > 0:
		return ""
	case repeatsQuorumLoss:
		return strings.TrimSpace(guestsOfReset.ReplaceAllString(text, ""))
	case !m.story.Explains:
		return text
	case a.isQuorumLoss():
		return portFaults.FindString(text)
	}
	return ""
}

// sinceText returns the line that says when the fault of a firing alert began, or when it was first seen if its start is unknown.
func (a Alert) sinceText(now time.Time) string {
	since := fmt.Sprintf("%s (%s).", human.Clock(a.faultStart(), now), human.RoundedDuration(now.Sub(a.faultStart())))
	if a.faultTime.Kind == collector.FaultStart {
		return "Since " + since
	}
	return "Seen since " + since
}

// summary is one line about the alert, with the name of the cluster.
func (a Alert) summary() string {
	text := cmp.Or(a.Annotations["summary"], a.Labels["alertname"])
	cluster := a.Labels["cluster"]
	if cluster == "" || strings.Contains(text, cluster) {
		return text
	}
	return cluster + ": " + text
}

// faultStart returns when the fault began. If a.faultTime is not set, it estimates that: the time at which the alert fired, minus the "for"
// of its rule.
func (a Alert) faultStart() time.Time {
	fired := a.StartsAt
	if a.Status != "firing" {
		fired = cmp.Or(a.firstStart, fired)
	}
	becamePending := fired.Add(-a.timing().forDuration)
	return cmp.Or(a.faultTime.At, becamePending)
}

// A ruleID identifies an alert rule. The name is not enough: NodeDown has rules with different "for", with and without the label guests.
type ruleID struct{ alert, guests string }

func ruleOf(alert string, labels map[string]string) ruleID { return ruleID{alert, labels["guests"]} }

// A ruleTiming has the "for" of an alert rule, and the evaluation interval of its group.
type ruleTiming struct{ forDuration, interval time.Duration }

func (a Alert) timing() ruleTiming { return timings()[ruleOf(a.Labels["alertname"], a.Labels)] }

// timings returns the timing of each shipped alert rule that has a "for".
var timings = sync.OnceValue(func() map[ruleID]ruleTiming {
	all := map[ruleID]ruleTiming{}
	groups, err := alerts.Load(alerts.Rules())
	if err != nil {
		return all // cannot happen: the rules are embedded, and tests load them
	}
	for _, g := range groups {
		interval, _ := model.ParseDuration(g.Interval) // each shipped group has an interval
		for _, r := range g.Rules {
			if d, err := model.ParseDuration(r.For); err == nil {
				all[ruleOf(r.Alert, r.Labels)] = ruleTiming{forDuration: time.Duration(d), interval: time.Duration(interval)}
			}
		}
	}
	return all
})
