package chaos

import (
	"fmt"
	"slices"
	"time"
)

// A reporter is a part of the product that says something, at its place.
type reporter struct {
	*sequence
	view    string   // message, page, status, dashboard or history
	node    *node    // on which it runs; nil outside of the cluster
	monitor *monitor // whose data it has; nil if it has none, or takes that of any pager
}

// Circumstances of a reporter. Each is a cause of many violations, so these have other sorts than the same violations without it.
const (
	byCutOff = "cut off"
	afterGap = "after a gap"
)

func (v reporter) circumstance() string {
	const (
		delayed   = 7 * time.Minute  // a message can wait this long for its group and for the peers
		remembers = 20 * time.Minute // most rules look back for less
	)
	// A gap matters for as long as a trouble lasts that has begun in it, and in the history for ever.
	from := v.world.now - remembers
	for _, t := range v.truth.open {
		from = min(from, t.since-noticeLag)
	}
	if v.view == "history" {
		from = 0
	}
	wasAlone := func(n *node, from time.Duration) bool {
		return n != nil && v.truth.held(subject{kind: nodeAlone, node: n}, span{from, v.world.now})
	}
	hasGap := func(m *monitor) bool { return m.missed(max(from, tick), v.world.now) || wasAlone(m.node, from) }
	readsAny := v.monitor == nil && slices.ContainsFunc(v.monitors, func(m *monitor) bool { return m.prometheusRuns() && hasGap(m) })
	switch {
	case v.view != "history" && wasAlone(v.node, v.world.now-delayed):
		return byCutOff
	case readsAny, v.monitor != nil && hasGap(v.monitor):
		return afterGap
	}
	return ""
}

// cutOffTitle begins the summary of ClusterQuorumLost if that is only about the nodes that answer.
const cutOffTitle = "No quorum on "

// wasCutOff returns whether the reporter has been apart from the other nodes, and without quorum, in the last minutes.
func (v reporter) wasCutOff() bool {
	in := v.truth.last(noticeLag + v.slack())
	return v.node != nil && v.truth.held(subject{kind: nodeApart, node: v.node}, in) && v.truth.lacked(subject{kind: nodeInCluster, node: v.node}, in)
}

// ownOutages returns the times in which the reporter's node had no quorum and was apart from the others. Its ClusterQuorumLost is about these.
func (v reporter) ownOutages() (all []*trouble) {
	quorate := v.truth.states[subject{kind: nodeInCluster, node: v.node}]
	for i, before := range quorate {
		without := span{before.to, v.world.now}
		if i+1 < len(quorate) {
			without.to = quorate[i+1].from
		}
		if without.from < without.to && v.truth.held(subject{kind: nodeApart, node: v.node}, without) {
			all = append(all, &trouble{subject: subject{kind: quorumLost}, since: without.from, origin: without.from, changedAt: without.from, until: without.to})
		}
	}
	return all
}

// withOwnOutage adds the last of these to the troubles of an alert on a view, while the reporter is cut off.
func (v reporter) withOwnOutage(alert string, troubles []*trouble) []*trouble {
	if own := v.ownOutages(); alert == "ClusterQuorumLost" && own != nil && v.wasCutOff() {
		return append(troubles, own[len(own)-1])
	}
	return troubles
}

// lacksPager returns whether a view has no Prometheus to ask.
func (v reporter) lacksPager() bool {
	return v.isPlain() && (v.view == "page" || v.view == "status")
}

// messageView is the view of a reporter that is a message.
const messageView = "message"

// ofFalseText returns the effect of a false sentence of which nothing worse is known.
func (v reporter) ofFalseText() effect {
	if v.view == messageView {
		return falseSentence
	}
	return falseView
}

func (v reporter) violation(e effect, code, text string) violation {
	if v.node != nil {
		text = "on " + v.node.name + ": " + text
	}
	return violation{effect: e, code: code, by: v.circumstance(), onView: v.view != messageView, at: v.world.now, text: text}
}

func (v reporter) report(e effect, code, format string, args ...any) {
	v.add(v.violation(e, code, fmt.Sprintf(format, args...)))
}

// Limits for the start of a trouble.
const (
	// exactStart is the time in which corosync and an exporter notice the loss of a node.
	exactStart = tokenTime + 2*tick
	// roughStart is the time in which a daemon, a scrape and the rules notice anything else.
	roughStart = 100 * time.Second
)

// checkStart checks the start that a reporter gives for one of some troubles. Its precision is that of the text.
func (v reporter) checkStart(troubles []*trouble, start, precision time.Duration, text string) {
	var nearest *trouble
	var late time.Duration // negative if it is too early
	for _, t := range troubles {
		from, to := t.since, t.since
		if !t.kind.in(nodeLost, quorumLost, allOff) { // the nodes themselves have seen these
			to = max(t.changedAt, t.hiddenUntil)
		} else if (start - t.changedAt).Abs() < (start - t.since).Abs() {
			from, to = t.changedAt, t.changedAt
		}
		if start < from && (start-t.origin).Abs() < from-start {
			from, to = t.origin, t.origin
		}
		if d := start - min(max(start, from), to); nearest == nil || d.Abs() < late.Abs() {
			nearest, late = t, d
		}
	}
	if nearest == nil {
		return
	}
	isOff := func(how string) {
		v.report(v.ofFalseText(), v.view+": the start of "+string(nearest.kind)+" is "+how, "%q is %s after: %s", text, late, nearest)
	}
	switch off := late.Abs() - precision - v.plan.shape.clockAhead - v.slack(); {
	case off > roughStart && late > 0:
		isOff("too late")
	case off > roughStart:
		isOff("too early")
	case off > exactStart && nearest.kind == nodeLost:
		isOff("wrong by seconds")
	}
}
