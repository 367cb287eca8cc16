package chaos

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pager/relay"
)

// An announcement is the start or the end of a critical alert, as the reader has got it.
type announcement struct {
	reporter
	alert    relay.Alert
	troubles []*trouble // that the alert is about
	text     string     // of the whole message
}

func (a announcement) isEnd() bool { return a.alert.Status != "firing" }

// noteAnnouncement keeps a message for checkOmissions, which cannot read the page while the relay is sending.
func (r *reader) noteAnnouncement(alert relay.Alert, troubles []*trouble, text string) {
	if isCritical(alert.Labels) {
		r.announcements = append(r.announcements, announcement{reporter: r.reporter, alert: alert, troubles: troubles, text: text})
	}
}

// noteEnd is noteAnnouncement for an end that is no repeat. start is nil if the reader has not got one.
func (r *reader) noteEnd(alert relay.Alert, start *notice, text string) {
	last, hasEnded := r.ended[idOf(alert.Labels)]
	switch {
	case start != nil:
		r.noteAnnouncement(alert, r.troublesSince(alert.Labels, start.sentAt), text)
	case !hasEnded || r.world.now-last.at >= endLimit:
		r.noteAnnouncement(alert, r.troublesSince(alert.Labels, r.world.now-endLimit), text)
	}
}

// noteLateMessage is noteAnnouncement for a critical message that could not be sent while its alert fired. It is start and end in one.
func (r *reader) noteLateMessage(text string) {
	alert := relay.Alert{Status: "resolved", Labels: map[string]string{"alertname": "an earlier alert", "severity": "critical"}}
	if strings.HasPrefix(text, lateQuorum) {
		alert.Labels["alertname"] = "ClusterQuorumLost"
	}
	r.noteAnnouncement(alert, r.troublesSince(alert.Labels, r.world.now-endLimit), text)
}

// checkOmissions checks that the critical messages of this tick have left out no guest that is off or hangs.
func (r *reader) checkOmissions(ctx context.Context) error {
	all := r.announcements
	r.announcements = nil

	for _, a := range all {
		if a.isEnd() {
			a.reportOmitted("were reset unnamed", r.resetUntold(a))
		}
		if a.isEnd() && a.isPlain() { // it has no text
			continue
		}

		told := a.text + r.standingText()
		untold := where(r.world.guests, func(g *guest) bool { return !namesGuest(told, g) })
		off, hanging := where(untold, a.mustNameAsOff), where(untold, a.mustNameAsHanging)
		if off == nil && hanging == nil {
			continue
		}

		verdict, err := a.verdict(ctx)
		if err != nil {
			return err
		}
		isInVerdict := func(g *guest) bool { return namesGuest(verdict, g) }
		off = where(off, func(g *guest) bool { return isInVerdict(g) || a.endsOutageOf(g) })
		a.reportOmitted("are off", r.uncounted(told, off))
		a.reportOmitted("hang", r.uncounted(told, where(hanging, isInVerdict)))
	}
	return nil
}

func namesGuest(text string, g *guest) bool {
	return strings.Contains(text, g.haID) || strings.Contains(text, g.name)
}

// resetUntold returns the guests that were reset in the loss of quorum of an announcement and are still off, unless a message since then
// has named or counted them.
func (r *reader) resetUntold(a announcement) (all []*guest) {
	for _, t := range where(a.troubles, func(t *trouble) bool { return t.kind == quorumLost }) {
		told := ""
		for _, m := range where(a.messages, func(m entry) bool { return m.at >= t.origin }) {
			told += "\n" + m.text
		}

		isDuringIt := func(at time.Duration) bool { return t.since < at && at <= t.until+tick }
		isUnnamed := func(g *guest) bool {
			return !g.running && slices.ContainsFunc(g.resets, isDuringIt) && !namesGuest(told, g)
		}
		all = append(all, r.uncounted(told, where(r.world.guests, isUnnamed))...)
	}
	return all
}

func (r *reader) hasStandingMessageAbout(g *guest) bool {
	text := r.standingText()
	return namesGuest(text, g) || r.tellsOf(text, g)
}

// standingText returns the messages about all alerts whose end the reader has not got.
func (r *reader) standingText() (text string) {
	for _, n := range r.standing {
		text += "\n" + n.text
	}
	return text
}

func (a announcement) reportOmitted(state string, guests []*guest) {
	if guests == nil {
		return
	}

	var names []string
	for _, g := range guests {
		names = append(names, g.haID)
	}
	part := "the start of "
	if a.isEnd() {
		part = "the end of "
	}
	title, _, _ := strings.Cut(a.text, "\n")
	a.report(omittedGuests, part+a.alert.Labels["alertname"]+" lacks guests that "+state, "%q lacks %s", title, strings.Join(names, ", "))
}

// knowable returns the time for which a state must have lasted to be in the message. A plain Alertmanager has only the text that
// Prometheus made when the alert began to fire, from a scrape and from rules that were evaluated before that.
func (a announcement) knowable() span {
	in := a.truth.last(exactStart + a.slack())
	if a.isPlain() {
		in.from = a.alert.StartsAt.Sub(a.start) - exactStart - tick - 2*a.scrape
	}
	return in
}

// outageOf returns the trouble of a guest that has not run since a time, or nil.
func (a announcement) outageOf(g *guest) *trouble {
	for _, t := range a.truth.open {
		if t.guest == g && t.kind.in(guestLost, guestOff, guestHalted) && t.origin <= a.knowable().from {
			return t
		}
	}
	return nil
}

// mustNameAsOff returns whether a guest is off. The relay can read all problems, but the text for a plain Alertmanager has only the
// guests of its own alert.
func (a announcement) mustNameAsOff(g *guest) bool {
	outage := a.outageOf(g)
	if outage == nil {
		return false
	}
	return !a.isPlain() || slices.ContainsFunc(a.troubles, func(t *trouble) bool { return t.hasEnded(outage) })
}

// mustNameAsHanging is mustNameAsOff for a guest that runs without its disks.
func (a announcement) mustNameAsHanging(g *guest) bool {
	in, hang := a.knowable(), subject{kind: disksHang, node: g.node}
	if a.truth.lacked(subject{kind: guestRuns, guest: g}, in) || a.truth.lacked(hang, in) {
		return false
	}

	isCause := func(t *trouble) bool {
		beganWithIt := a.truth.lacked(hang, span{t.since - tick, t.since}) && a.truth.held(hang, span{t.since, t.since + tick})
		return t.kind.blocksDisks() || beganWithIt
	}
	return !a.isPlain() || slices.ContainsFunc(a.troubles, isCause)
}

// hasEnded returns whether a trouble is the outage of a guest, or the loss of its node or of quorum with which that outage began.
func (t *trouble) hasEnded(outage *trouble) bool {
	if t.guest == outage.guest {
		return true
	}
	beganDuringIt := outage.diedWith != nil && t.origin <= outage.origin && outage.origin <= t.until
	return beganDuringIt && (t.kind.in(quorumLost, allOff) || (t.kind == nodeLost && t.node == outage.diedWith))
}

// endsOutageOf returns whether the message is the end of a loss of quorum in which a guest went off. The nodes have just booted then,
// and their verdict can be empty, but the guest is off until someone sees it run.
func (a announcement) endsOutageOf(g *guest) bool {
	isCause := func(t *trouble) bool { return t.kind.in(quorumLost, allOff) && t.hasEnded(a.outageOf(g)) }
	return a.isEnd() && slices.ContainsFunc(a.troubles, isCause)
}

var (
	pageRisk     = regexp.MustCompile(`(?s)<li class="risk(?: warning)?">.*?</li>`)
	pageAffected = regexp.MustCompile(`(?s)<section class="affected">.*?</section>`)
)

// verdict returns the problems and the affected guests on the page of the sender's node. A pager outside reads the node that knows the
// most. The text is empty if no exporter answers.
func (a announcement) verdict(ctx context.Context) (string, error) {
	n := a.node
	if n == nil {
		n = a.bestNode()
	}
	if n == nil || !n.exporterRuns || !reaches(a.node, n) {
		return "", nil
	}

	page, err := a.views.page(ctx, n)
	_, body, _ := strings.Cut(page, "<body")
	return textOf(pageRisk.ReplaceAllString(pageHead.FindString(body), "") + pageAffected.FindString(body)), err
}
