package chaos

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/internal/pager/relay"
)

const (
	// noticeLag is the time after the end of a trouble in which a message about it is still right: corosync or Ceph, a scrape and the
	// rules need it.
	noticeLag = 2 * time.Minute
	// tooLate is the time after the limit of a trouble at which its message counts as missing. Three pagers have had their turn then.
	tooLate = 2 * time.Minute
	// endLimit is the time after the end of a trouble in which its end must be sent.
	endLimit = 20 * time.Minute
	// reminder is the time after which a message may be repeated.
	reminder = 4 * time.Hour
)

// A notice is an alert whose start a reader has got, and whose end not.
type notice struct {
	labels         map[string]string
	summary        string // in the last message
	text           string // of the messages that listed it
	sentAt, trueAt time.Duration
	listedAt       time.Duration // in the last message
	from           *monitor      // that has sent the last message
	senders        []*monitor
	wasUnseen      bool // at some time since its start, its end could not have been seen
}

// A sentStart is a message that lists an alert as firing.
type sentStart struct {
	labels map[string]string
	at     time.Duration
	text   string
}

// A message is what the reader gets.
type message struct {
	from *monitor
	hook relay.Message // of which it was made; it has no alerts if the message is late
	text string
}

// A reader is the person who gets the messages.
type reader struct {
	reporter                    // of the message that is being read
	standing map[string]*notice // by labels
	closed   map[string]*notice // by labels: the last one that is over
	ended    map[string]sending // by labels: the last end
	missed   []relay.Alert      // critical alerts that were not sent when a pager stopped

	unsentQuorum string // the labels of a loss of quorum whose message had no way out, until it is sent

	starts        []sentStart    // all, without those about unexpected boots
	counts        []guestCount   // of all messages
	announcements []announcement // of this tick
	overdue       []*trouble     // whose message is late, and not yet missing
}

func idOf(labels map[string]string) string { return fmt.Sprint(labels) }

// solvedLine returns the words with which the relay reports the end of an alert.
func solvedLine(a relay.Alert) string {
	title, _ := relay.Message{Alerts: []relay.Alert{a}}.Text(time.Now())
	_, line, _ := strings.Cut(title, ": ")
	return line
}

// listsOtherEnd returns whether a text has the end of an alert that is no repair.
func listsOtherEnd(text string, a relay.Alert) bool {
	if strings.Contains(text, "no repair was seen: "+a.Annotations["summary"]) {
		return true
	}
	node := "node " + a.Labels["node"]
	return strings.HasPrefix(a.Labels["alertname"], "Node") && (strings.Contains(text, node+" was removed") || strings.Contains(text, node+" has ended"))
}

func (r *reader) read(m message) {
	r.node, r.monitor = m.from.node, m.from
	title, _, _ := strings.Cut(m.text, "\n")
	if r.plan.shape.setup == onNodes {
		r.world.note("MESSAGE from %s: %s", m.from, title)
	} else {
		r.world.note("MESSAGE %s", title)
	}
	r.messages = append(r.messages, entry{r.world.now, m.text})
	r.noteCounts(m.text)
	r.noteStarts(m)
	r.checkText(m)
	switch {
	case isLate(m.text):
		r.readLate(m.text)
	case m.hook.Alerts == nil:
		r.report(needlessMessage, "a message without an alert", "%q is sent", title)
	case m.hook.Alerts[0].Labels["subject"] == "boot":
		r.readEvents(m.hook, m.text)
	default:
		r.readAlerts(m, title)
		r.checkQuorumMessage(m.text)
	}
}

func (r *reader) noteStarts(m message) {
	for _, a := range m.hook.Alerts {
		if a.Status == "firing" && a.Labels["alertname"] != rebootAlert && m.lists(a) {
			r.starts = append(r.starts, sentStart{labels: a.Labels, at: r.world.now, text: m.text})
		}
	}
}

// lists returns whether a message has an alert. The relay leaves out some alerts of the webhook.
func (m message) lists(a relay.Alert) bool {
	summary := a.Annotations["summary"]
	if a.Status == "firing" {
		return strings.Contains(m.text, summary) || strings.Contains(m.text, "… and ") || m.countsFiringAlerts()
	}
	return strings.Contains(m.text, resolvedMark+summary) || strings.Contains(m.text, solvedLine(a)) || listsOtherEnd(m.text, a)
}

// countsFiringAlerts returns whether the list of alerts was shortened, and the title has their right number.
func (m message) countsFiringAlerts() bool {
	title, body, _ := strings.Cut(m.text, "\n")
	_, others, _ := strings.Cut(body, "\nOther alerts:")
	firing := where(m.hook.Alerts, func(a relay.Alert) bool { return a.Status == "firing" })
	return strings.Contains(others, "\n…") && strings.HasSuffix(title, fmt.Sprintf(" (and %d more)", len(firing)-1))
}

func (r *reader) readAlerts(m message, title string) {
	now := r.world.now
	news := false
	var repeated *notice
	for _, a := range m.hook.Alerts {
		id := idOf(a.Labels)
		switch n := r.standing[id]; {
		case a.Status != "firing" && strings.Contains(m.text, "may not be solved: "+a.Annotations["summary"]):
			news = true
			r.checkDoubt(a.Labels, n, title)
			r.noteEnd(a, n, m.text)
			r.forget(a)
		case !m.lists(a):
		case a.Status != "firing":
			news = true
			r.noteEnd(a, n, m.text)
			r.forget(a)
			r.readEnd(a, n != nil)
		case n != nil:
			before := *n
			repeated = &before
			n.summary = a.Annotations["summary"]
			n.text += m.text
			n.listedAt = now
			n.from = m.from
			n.senders = append(slices.Clip(n.senders), m.from)
			news = r.announce(a) || news
		default:
			news = true
			r.standing[id] = &notice{
				labels: a.Labels, summary: a.Annotations["summary"], text: m.text,
				sentAt: now, trueAt: now, listedAt: now, from: m.from, senders: []*monitor{m.from},
			}
			if id == r.unsentQuorum {
				r.unsentQuorum = ""
			}
			r.readStart(a)
			r.checkGuestReason(a)
			r.noteAnnouncement(a, r.troubles(a.Labels), m.text)
		}
	}
	if !news && repeated != nil && now-repeated.listedAt < reminder {
		r.reportRepeatedStart(repeated, title)
	}
}

// How the titles of messages about alerts from before a restart begin.
const (
	lateQuorum = "CRITICAL Quorum was lost on "
	lateOther  = "CRITICAL Earlier alert: "
)

func isLate(text string) bool {
	return strings.HasPrefix(text, lateQuorum) || strings.HasPrefix(text, lateOther)
}

// readLate takes a message about an alert that is over. It is right only if the reader has missed that alert.
func (r *reader) readLate(text string) {
	title, _, _ := strings.Cut(text, "\n")
	r.noteLateMessage(text)
	if strings.HasPrefix(title, lateQuorum) {
		r.overdue = slices.DeleteFunc(r.overdue, func(t *trouble) bool { return t.kind == quorumLost })
	}

	before := len(r.missed)
	r.missed = slices.DeleteFunc(r.missed, func(a relay.Alert) bool {
		if a.Labels["alertname"] == "ClusterQuorumLost" {
			return strings.HasPrefix(title, lateQuorum)
		}
		return strings.Contains(text, a.Annotations["summary"])
	})
	if r.unsentQuorum != "" && strings.HasPrefix(title, lateQuorum) {
		r.unsentQuorum = ""
		return
	}
	if len(r.missed) == before {
		r.report(needlessMessage, "a late message about an alert that was not missed", "%q is sent", title)
	}
}

// troubles returns what an alert can be about now.
func (r *reader) troubles(labels map[string]string) []*trouble {
	return r.troublesSince(labels, r.world.now)
}

// troublesSince returns what an alert can have been about since a time.
func (r *reader) troublesSince(labels map[string]string, at time.Duration) []*trouble {
	lag := noticeLag + r.slack() + claims[labels["alertname"]].past
	return where(r.truth.all, func(t *trouble) bool { return at-t.until <= lag && about(labels, t) })
}

// announce returns whether an alert is the first one about a trouble.
func (r *reader) announce(a relay.Alert) (first bool) {
	for _, t := range r.troubles(a.Labels) {
		if t.announcedBy == "" {
			first = true
			// A node that goes off while this message is on its way needs a further one.
			if a.Labels["alertname"] != "NodeCorosyncDown" || t.how != "off" {
				t.announcedBy = a.Labels["alertname"]
			}
		}
		if a.Labels["guests"] == "off" && !t.guestsNamed {
			t.guestsNamed = true
			first = true
		}
	}
	return first
}

func (r *reader) readStart(a relay.Alert) {
	name, summary := a.Labels["alertname"], a.Annotations["summary"]
	troubles := r.troubles(a.Labels)
	switch {
	case r.linksAreUnclear(name): // all nodes report each other, and nothing shows which end is broken
		r.announce(a)
	case troubles == nil && strings.HasPrefix(summary, cutOffTitle) && r.wasCutOff(): // checkText has compared it with the truth
	case r.isOverAndSolved(a):
		r.forget(a)
		r.reportStartAfterEnd(a)
	case troubles == nil && name == "NodeDown" && r.leftUnseenSince(a.Labels["node"], r.world.now):
		r.report(needlessMessage, name+unseenShutdown, "%q is sent, and %s", summary, r.situation())
	case troubles == nil:
		r.report(ofFalseAlert(a.Labels), name+" without its fault"+r.blindSpot(a.Labels), "%q is sent, and %s", summary, r.situation())
	case troubles[0].kind == badTarget:
		r.report(needlessMessage, name+" after its cause", "%q is a second message about a fault", summary)
	case !r.announce(a):
		if first := troubles[0].announcedBy; !isWorseThan(name, first) {
			r.report(needlessMessage, name+" after "+first+r.blindSpot(a.Labels), "%q is a second message about: %s", summary, troubles[0])
		}
	case troubles[0].kind == copyMissing && name == "CephPGsUndersized": // the other alerts say that it lasts, or what the next fault does
		r.report(needlessMessage, name+" after its cause", "%q is a second message about a fault", summary)
	}
}

// isOverAndSolved returns whether the reader has got the end of an alert a short time ago, and its trouble has not come back.
func (r *reader) isOverAndSolved(a relay.Alert) bool {
	end, has := r.ended[idOf(a.Labels)]
	isBack := func(t *trouble) bool {
		return about(a.Labels, t) && (t.until == r.world.now || t.since > end.at-noticeLag)
	}
	return has && r.world.now-end.at < endLimit && !slices.ContainsFunc(r.truth.all, isBack)
}

// linksAreUnclear returns whether an alert is about a link, in a time in which nothing shows which end is broken.
func (s *sequence) linksAreUnclear(alert string) bool {
	const groupInterval = 5 * time.Minute
	return strings.HasPrefix(alert, "CorosyncLink") && s.linksWereUnclear(s.truth.last(noticeLag+groupInterval+claims[alert].past))
}

func (s *sequence) linksWereUnclear(in span) bool {
	return s.truth.held(subject{kind: linksUnclear}, in)
}

// situation returns the troubles that exist now, for the text of a violation.
func (s *sequence) situation() string {
	if len(s.truth.open) == 0 {
		return "nothing is wrong"
	}
	return fmt.Sprint("wrong is: ", s.truth.open)
}

// forget notes the end of an alert. If its trouble goes on, that needs a new message.
func (r *reader) forget(a relay.Alert) {
	id := idOf(a.Labels)
	r.closed[id] = &notice{labels: a.Labels, summary: a.Annotations["summary"]}
	delete(r.standing, id)
	for _, t := range r.troubles(a.Labels) {
		if t.announcedBy == a.Labels["alertname"] {
			t.announcedBy = ""
		}
	}
}

func (r *reader) readEnd(a relay.Alert, started bool) {
	name := a.Labels["alertname"]
	last, hasEnded := r.ended[idOf(a.Labels)]
	r.ended[idOf(a.Labels)] = sending{r.monitor, r.world.now}
	switch {
	case started:
	case r.isPlain(): // Alertmanager also lists the end of an alert that it has suppressed, or has listed before
	case hasEnded && r.world.now-last.at < endLimit:
		r.reportRepeat("the end of "+name, last, solvedLine(a))
	default:
		r.report(needlessMessage, name+" ends without a start", "%q is sent as solved", solvedLine(a))
	}

	if claims[name].past > 0 {
		return
	}
	if name == "CephOSDHostDown" && slices.ContainsFunc(r.world.ceph.osds, func(o *daemon) bool { return o.node.name == a.Labels["node"] && !o.failed }) {
		return
	}
	for _, t := range r.truth.open {
		// A trouble that has just begun again cannot be known yet.
		if about(a.Labels, t) && r.start.Add(t.since+30*time.Second+r.slack()).Before(a.EndsAt) {
			r.report(falseAllClear, name+" ends too early", "%q is sent as solved, in spite of: %s", solvedLine(a), t)
		}
	}
}

// checkQuorumMessage checks that the message about quorum names the nodes that are off.
func (r *reader) checkQuorumMessage(text string) {
	if !strings.HasPrefix(text, "CRITICAL The cluster has no quorum") && !strings.HasPrefix(text, "CRITICAL "+cutOffTitle) {
		return
	}
	for _, t := range r.truth.open {
		if t.how == "off" && !strings.Contains(text, t.node.name) && r.world.now-t.changedAt > 30*time.Second+r.slack() {
			r.report(missingFact, "the message about quorum lacks a node", "it does not name: %s", t)
		}
	}
}

func (w *world) nodeNamed(name string) *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.name == name })]
}

var notRestarted = regexp.MustCompile(`HA is disarmed|cannot start on another node`)

// knows returns whether a standing message names a trouble, or its cause.
func (r *reader) knows(t *trouble) bool {
	for _, n := range r.standing {
		switch {
		case t.kind == guestLost:
			if r.tellsOf(n.text, t.guest) {
				return true
			}
		case t.kind == notRecovered && r.tellsOf(n.text, t.guest) && notRestarted.MatchString(n.text):
			return true
		case about(n.labels, t), isCause(n.labels, t):
			return true
		}
	}
	return false
}

// step checks that each trouble has its message in time, and each message its end.
func (r *reader) step() {
	now := r.world.now
	for _, t := range r.truth.open {
		r.stepTrouble(t)
	}
	r.overdue = slices.DeleteFunc(r.overdue, r.stepOverdue)

	for _, id := range slices.Sorted(maps.Keys(r.standing)) {
		n := r.standing[id]
		blind := r.blind()
		n.wasUnseen = n.wasUnseen || blind
		if r.troubles(n.labels) != nil || blind || r.linksAreUnclear(n.labels["alertname"]) {
			n.trueAt = now
		}
		if now-n.trueAt <= endLimit {
			continue
		}

		// A plain Alertmanager sends no end of an alert that it suppresses or has forgotten, so only the alert must end.
		if !r.isPlain() || n.from.prometheus.fires(n.labels) {
			r.sequence.report(missingEnd, n.labels["alertname"]+r.whyEndless(n), "no end of %s is sent, and %s", id, r.situation())
		}
		delete(r.standing, id)
	}
}

func (r *reader) stepTrouble(t *trouble) {
	now, limit := r.world.now, t.kind.limit()+r.slack()
	if r.hidden(t) {
		t.seenSince = now
		if t.announcedBy == "" {
			t.hiddenUntil = now
		}
	}
	if (t.seenSince == now && !r.failsLater(t)) || t.kind.limit() == 0 || r.knows(t) {
		t.silentSince = now
	}
	if now-t.silentSince == limit+tick {
		r.sequence.report(lateMessage, t.code()+r.whySilent(t), "for %s, no message has named: %s", limit, t)
		r.overdue = append(r.overdue, t)
	}
}

// stepOverdue reports a late message as missing after tooLate, even if its trouble is over. It returns true when the result is known.
func (r *reader) stepOverdue(t *trouble) bool {
	silent := r.world.now - t.silentSince
	if silent == 0 || r.knows(t) || (t.until < r.world.now && r.unwatched()) {
		return true
	}
	if silent < t.kind.limit()+r.slack()+tooLate {
		return false
	}

	code := t.code() + r.whySilent(t)
	if t.until < r.world.now {
		code += ", and now it is over"
	}
	e := ofSilence(t)
	if t.kind.in(haError, recoveryStuck, frozen, notRecovered) && r.hasStandingMessageAbout(t.guest) {
		e = missingFact // the reader knows of the guest, but not why HA leaves it off
	}
	r.sequence.report(e, code, "for %s, no message has named: %s", silent, t)
	return true
}

// whySilent returns a part of the code of a violation.
func (r *reader) whySilent(t *trouble) string {
	since := span{t.since, r.world.now}
	switch {
	case t.kind == quorumLost && r.truth.held(subject{kind: routerOff}, since):
		return ", after a time without a way out"
	case t.kind != quorumLost && r.truth.lacked(subject{kind: hasQuorum}, since):
		return ", after an outage"
	}
	return ""
}

// whyEndless returns a part of the code of a violation.
func (r *reader) whyEndless(n *notice) string {
	for _, m := range r.monitors {
		if m.alertmanager != nil && m.alertmanager.suppressedEnds[labels.FromMap(n.labels).String()] {
			return ", because its end was suppressed"
		}
	}
	switch {
	case n.from.relayOffAt > n.sentAt:
		return ", after a restart of the pager"
	case n.from.node != nil && r.truth.held(subject{kind: nodeAlone, node: n.from.node}, span{n.sentAt - endLimit, r.world.now}):
		return ", from a pager that was cut off"
	}
	return ""
}
