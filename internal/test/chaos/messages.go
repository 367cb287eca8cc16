package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/internal/pager"
)

const (
	// noticeLag is the time after the end of a trouble in which a message about it is still right: corosync or Ceph, a scrape and the
	// rules need it.
	noticeLag = 2 * time.Minute
	// endLimit is the time after the end of a trouble in which its end must be sent.
	endLimit = 20 * time.Minute
)

// A notice is an alert whose start a reader has got, and whose end not.
type notice struct {
	labels         map[string]string
	text           string // of the messages that listed it
	sentAt, trueAt time.Duration
	listedAt       time.Duration // in the last message
}

// A reader is the person who gets the messages.
type reader struct {
	*sequence
	standing map[string]*notice // by labels
	missed   []pager.Alert      // critical alerts that were not sent when the pager stopped
}

// solvedLine returns the words with which the relay reports the end of an alert.
func solvedLine(a pager.Alert) string {
	title, _ := pager.Message{Alerts: []pager.Alert{a}}.Text(time.Now())
	_, line, _ := strings.Cut(title, ": ")
	return line
}

// listsOtherEnd returns whether a text has the end of an alert about a node that is not back.
func listsOtherEnd(text string, a pager.Alert) bool {
	node := "node " + a.Labels["node"]
	return strings.HasPrefix(a.Labels["alertname"], "Node") && (strings.Contains(text, node+" was removed") || strings.Contains(text, node+" has ended"))
}

// read takes a message that the relay has made of a webhook.
func (r *reader) read(hook pager.Message, text string) {
	title, _, _ := strings.Cut(text, "\n")
	r.world.note("MESSAGE %s", title)
	r.messages = append(r.messages, entry{r.world.now, text})
	if hook.Alerts[0].Labels["subject"] == "boot" {
		r.readEvents(hook, text)
		return
	}
	news, wasSuppressed := false, false
	listedAt := r.world.now - 5*time.Minute
	for _, a := range hook.Alerts {
		id := fmt.Sprint(a.Labels)
		switch n := r.standing[id]; {
		case a.Status != "firing":
			if strings.Contains(text, "may not be solved: "+a.Annotations["summary"]) {
				news = true
				r.forget(a)
				delete(r.standing, id)
			} else if strings.Contains(text, solvedLine(a)) || listsOtherEnd(text, a) {
				news = true
				r.forget(a)
				r.readEnd(a, n != nil)
				delete(r.standing, id)
			}
		case n != nil:
			n.text += text
			listedAt = min(listedAt, n.listedAt)
			wasSuppressed = wasSuppressed || r.alertmanager.suppressedAt[labels.FromMap(a.Labels).String()].After(r.start.Add(n.listedAt))
			n.listedAt = r.world.now
			news = r.announce(a) || news
		default:
			news = true
			r.standing[id] = &notice{labels: a.Labels, text: text, sentAt: r.world.now, trueAt: r.world.now, listedAt: r.world.now}
			r.readStart(a)
			r.checkGuestReason(a)
		}
	}
	switch name := hook.Alerts[0].Labels["alertname"]; {
	case news:
	case r.linksAreUnclear(name):
		r.report(noise, name+" with fewer than two good links", "nothing is new in %q", title)
	case wasSuppressed:
		r.report(noise, name+" is repeated, after it was suppressed", "nothing is new in %q", title)
	default:
		r.report(noise, name+" is repeated"+r.afterRestart(listedAt), "nothing is new in %q", title)
	}
	r.checkSentences(text)
}

// afterRestart returns a part of the code of a violation if the whole pager was off after a time.
func (r *reader) afterRestart(at time.Duration) string {
	if r.pagerOffAt > at {
		return ", after a restart of the pager"
	}
	return ""
}

// troubles returns what an alert can be about now.
func (r *reader) troubles(labels map[string]string) []*trouble {
	lag := noticeLag + claimOf(labels["alertname"]).past
	return where(r.truth.all, func(t *trouble) bool { return r.world.now-t.until <= lag && about(labels, t) })
}

// announce returns whether an alert is the first one about a trouble.
func (r *reader) announce(a pager.Alert) (first bool) {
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

func (r *reader) readStart(a pager.Alert) {
	name, summary := a.Labels["alertname"], a.Annotations["summary"]
	troubles := r.troubles(a.Labels)
	switch {
	case r.linksAreUnclear(name):
		r.announce(a)
		r.report(noise, name+" with fewer than two good links", "%q is sent, and %s", summary, r.situation())
	case troubles == nil:
		reason := cmp.Or(r.blindSpot(a.Labels), r.afterUnseenShutdown(a.Labels["node"], r.world.now))
		r.report(noise, name+" without its fault"+reason, "%q is sent, and %s", summary, r.situation())
	case !r.announce(a):
		reason := cmp.Or(r.blindSpot(a.Labels), r.afterPrometheusRestart())
		r.report(noise, name+" after "+troubles[0].announcedBy+reason, "%q is a second message about: %s", summary, troubles[0])
	case troubles[0].kind.in(votesAtRisk, monsAtRisk, copyMissing):
		r.report(noise, name+" after its cause", "%q is a second message about a fault", summary)
	}
}

// linksAreUnclear returns whether an alert is about a link, in a time in which nothing shows which end is broken.
func (r *reader) linksAreUnclear(alert string) bool {
	const groupInterval = 5 * time.Minute
	return strings.HasPrefix(alert, "CorosyncLink") && r.world.now-r.truth.linksUnclearAt < noticeLag+groupInterval+claimOf(alert).past
}

// situation returns the troubles that exist now, for the text of a violation.
func (s *sequence) situation() string {
	if len(s.truth.open) == 0 {
		return "nothing is wrong"
	}
	return fmt.Sprint("wrong is: ", s.truth.open)
}

// forget notes the end of an alert. If its trouble goes on, that needs a new message.
func (r *reader) forget(a pager.Alert) {
	for _, t := range r.troubles(a.Labels) {
		if t.announcedBy == a.Labels["alertname"] {
			t.announcedBy = ""
		}
	}
}

func (r *reader) readEnd(a pager.Alert, started bool) {
	name := a.Labels["alertname"]
	if !started {
		r.report(ends, name+" ends without a start"+r.afterRestart(0), "%q is sent as solved", solvedLine(a))
	}
	if claimOf(name).past > 0 {
		return
	}
	if name == "CephOSDHostDown" && slices.ContainsFunc(r.world.ceph.osds, func(o *daemon) bool { return o.node.name == a.Labels["node"] && !o.failed }) {
		return
	}
	for _, t := range r.truth.open {
		// A trouble that has just begun again cannot be known yet.
		if about(a.Labels, t) && r.start.Add(t.since+30*time.Second).Before(a.EndsAt) {
			r.report(ends, name+" ends too early", "%q is sent as solved, in spite of: %s", solvedLine(a), t)
		}
	}
}

var (
	nodeIsBack = regexp.MustCompile(`node (pve\d) is back`)
	nodeRuns   = regexp.MustCompile(`(pve\d) still answers Prometheus|Guests on (pve\d) still run`)
)

// checkSentences checks what a message says beside the claims of its alerts.
func (r *reader) checkSentences(text string) {
	w := r.world
	for _, found := range nodeIsBack.FindAllStringSubmatch(text, -1) {
		if n := w.nodeNamed(found[1]); !n.member {
			r.report(ends, "a removed node is back", "%q", found[0])
		}
	}
	for _, t := range r.truth.open {
		if t.kind == guestLost && w.now-t.since > 30*time.Second && strings.Contains(text, "Guests continue to run, but") {
			r.report(allClear, "message: guests continue to run", "in spite of: %s", t)
		}
		if t.kind == nodeLost && t.how == "off" && w.now-t.changedAt > 45*time.Second {
			for _, found := range nodeRuns.FindAllStringSubmatch(text, -1) {
				if found[1]+found[2] == t.node.name {
					r.report(allClear, "message: a node that is off runs", "%q", found[0])
				}
			}
		}
		if t.how == "off" && strings.HasPrefix(text, "CRITICAL The cluster has no quorum") && !strings.Contains(text, t.node.name) &&
			w.now-t.changedAt > 30*time.Second {
			r.report(silence, "the message about quorum lacks a node", "it does not name: %s", t)
		}
	}
}

func (w *world) nodeNamed(name string) *node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *node) bool { return n.name == name })]
}

// knows returns whether a standing message names a trouble, or its cause.
func (r *reader) knows(t *trouble) bool {
	for _, n := range r.standing {
		switch {
		case t.kind == guestLost:
			if strings.Contains(n.text, t.guest.name) {
				return true
			}
		case about(n.labels, t), isCause(n.labels, t):
			return true
		}
	}
	return false
}

// isCause returns whether an alert is about the cause of a trouble, or about a worse form of it.
func isCause(labels map[string]string, t *trouble) bool {
	switch name := labels["alertname"]; t.kind {
	case guestOff:
		return !t.guest.node.reachable() && about(labels, &trouble{subject: subject{kind: nodeLost, node: t.guest.node}})
	case linkFlaps:
		return name == "CorosyncLinkDown" && labels["node"] == t.node.name
	case monDown:
		return name == "CephMonQuorumAtRisk" || isNetworkCause(labels, t)
	}
	return isNetworkCause(labels, t)
}

// step checks that each trouble has its message in time, and each message its end.
func (r *reader) step() {
	now := r.world.now
	for _, t := range r.truth.open {
		if r.hidden(t) {
			t.seenSince = now
			if !r.restarts() || r.prometheusOffSince-t.shownSince < settleTime {
				t.shownSince = now
			}
		}
		if t.seenSince == now && !r.failsLater(t) || t.kind.limit() == 0 || r.knows(t) {
			t.silentSince = now
		}
		if now-t.silentSince == t.kind.limit()+tick && t.kind.limit() > 0 {
			r.report(silence, t.code(), "for %s, no message has named: %s", t.kind.limit(), t)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(r.standing)) {
		n := r.standing[id]
		if r.troubles(n.labels) != nil || r.blind() || r.linksAreUnclear(n.labels["alertname"]) {
			n.trueAt = now
		}
		if now-n.trueAt > endLimit {
			code := n.labels["alertname"] + " never ends" + r.afterRestart(n.sentAt)
			if r.alertmanager.suppressedEnds[labels.FromMap(n.labels).String()] {
				code = n.labels["alertname"] + " never ends, because its end was suppressed"
			}
			r.report(ends, code, "no end of %s is sent, and %s", id, r.situation())
			delete(r.standing, id)
		}
	}
}
