package chaos

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/pager/relay"
)

// A sending is the last message about the start or the end of an alert.
type sending struct {
	by *monitor
	at time.Duration
}

// reportRepeat reports a message that only repeats an earlier one. A message comes at least once, so the repeat is allowed if the
// model shows why its sender did not know of the first.
func (r *reader) reportRepeat(what string, first sending, text string) {
	if reason := r.whyRepeated(first); reason != "" {
		r.report(allowedRepeat, what+", "+reason, "%q", text)
		return
	}

	by := ", by another pager"
	if first.by == r.monitor {
		by = ", by the same pager"
	}
	r.report(needlessRepeat, what+by, "%q was sent at %s before", text, first.at)
}

// whyRepeated returns why the sender of the current message may not know of an earlier one, or "".
func (r *reader) whyRepeated(first sending) string {
	// The record of a message needs some time to reach the other pagers, also after their start.
	in := span{first.at - noticeLag - r.slack(), r.world.now}
	wasOff := func(m *monitor) bool { return m.missed(max(in.from, tick), in.to) || m.relayOffAt >= in.from }
	wasApart := func(m *monitor) bool {
		return m.node != nil && r.truth.held(subject{kind: nodeApart, node: m.node}, in)
	}

	switch {
	case r.isPlain():
		return "by a plain Alertmanager"
	case wasOff(r.monitor), wasOff(first.by):
		return "after a restart of a pager"
	case first.by == r.monitor:
		return ""
	case wasApart(r.monitor), wasApart(first.by):
		return "without a path between the pagers"
	case r.truth.lacked(subject{kind: exporterRuns, node: first.by.ownNode()}, in):
		return "without the exporter that has the record of the first"
	}
	return ""
}

// reportRepeatedStart is reportRepeat for the start of an alert.
func (r *reader) reportRepeatedStart(n *notice, title string) {
	name := n.labels["alertname"]
	switch {
	case r.linksAreUnclear(name): // each node blames the others, and the alerts change with the witnesses
	case name == "ClusterQuorumLost" && !slices.Contains(n.senders, r.monitor):
		r.report(allowedRepeat, name+", from each pager before its node is reset", "%q", title)
	default:
		r.reportRepeat(name, sending{n.from, n.listedAt}, title)
	}
}

// reportStartAfterEnd reports the start of an alert whose end the reader has. While the trouble is recent, the text is still true.
func (r *reader) reportStartAfterEnd(a relay.Alert) {
	code, summary := a.Labels["alertname"]+" starts after its end", a.Annotations["summary"]
	if reason := r.whyRepeated(r.ended[idOf(a.Labels)]); reason != "" && r.troubles(a.Labels) != nil {
		r.report(allowedRepeat, code+", "+reason, "%q", summary)
		return
	}
	r.report(ofFalseAlert(a.Labels), code, "%q is sent, and %s", summary, r.situation())
}

// checkDoubt checks the end of an alert that "may not be solved". It is true only if the reader has not got a certain end, and either
// the trouble goes on or its end could not be seen.
func (r *reader) checkDoubt(labels map[string]string, n *notice, title string) {
	name := labels["alertname"]
	end, hasEnded := r.ended[idOf(labels)]
	troubles := r.troubles(labels)
	hasOutlastedEnd := slices.ContainsFunc(troubles, func(t *trouble) bool { return t.since < end.at && t.until > end.at })

	switch {
	case n == nil && hasEnded && !hasOutlastedEnd:
		r.report(falseSentence, name+" may not be solved, after its end", "%q, but it was solved at %s", title, end.at)
	case troubles != nil:
	case n == nil:
		r.report(needlessMessage, name+" ends without a start", "%q is sent", title)
	case !n.wasUnseen && !r.monitor.missed(n.sentAt, r.world.now) && r.monitor.relayOffAt < n.sentAt:
		r.report(falseSentence, name+" may not be solved, although its end was seen", "%q, but %s", title, r.situation())
	}
}
