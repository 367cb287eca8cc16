package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// startedInTime reports whether a guest ran soon after it had got another node.
func (a absence) startedInTime() bool {
	return !a.ranAt.IsZero() && !a.lasts && a.to.Sub(a.movedAt) <= detectionDelay
}

// addLostGuests adds the events for the guests that ran on a node when its outage began, grouped by what happened to them.
func (b *builder) addLostGuests(outage span, guests []absence) {
	var (
		restarted   []absence // under HA, and running again on another node
		haFailed    []absence // under HA and moved, but not running in time
		haNotMoved  []absence // under HA, and still on the lost node
		stillOff    []absence // not under HA, and off although the node is back
		othersNotHA []absence
	)
	for _, a := range guests {
		switch {
		case a.ha && a.startedInTime():
			restarted = append(restarted, a)
		case a.ha && !a.movedAt.IsZero():
			haFailed = append(haFailed, a)
		case a.ha:
			haNotMoved = append(haNotMoved, a)
		case a.lasts && !outage.lasts:
			stillOff = append(stillOff, a)
		default:
			othersNotHA = append(othersNotHA, a)
		}
	}

	report := func(guests []absence, kind, text string) {
		for _, group := range groupByEnd(guests) {
			b.add(kind, group[len(group)-1].span, text, namesOf(group))
			b.lastEvent().lostAt = outage.from
		}
	}

	state := "guests off"
	switch b.powerDuring(outage) {
	case keptRunning:
		state = "guests on the node, which kept running"
	case powerUnknown:
		state = "guests off or unreachable"
	}
	report(othersNotHA, "guest", state+": %s (not under HA)")
	report(stillOff, "guest", "guests still off: %s (not under HA)")
	report(haNotMoved, "ha", state+": %s (under HA)")
	report(restarted, "ha", state+": %s (under HA)")
	report(haFailed, "ha", "guests off: %s (under HA)")

	b.addFailovers(outage, restarted, haFailed)
	b.addLateStarts(outage, slices.Concat(haFailed, othersNotHA))
}

// groupByEnd groups the guests that were back at about the same time. Each group is sorted by that time.
func groupByEnd(guests []absence) (groups [][]absence) {
	for _, a := range slices.SortedStableFunc(slices.Values(guests), func(x, y absence) int { return x.to.Compare(y.to) }) {
		last := len(groups) - 1
		if last < 0 || a.to.Sub(groups[last][0].to) > accuracy || a.lasts != groups[last][0].lasts {
			groups = append(groups, nil)
			last++
		}
		groups[last] = append(groups[last], a)
	}
	return groups
}

// addLateStarts adds where guests ran again that had left a lost node without a successful failover.
func (b *builder) addLateStarts(outage span, guests []absence) {
	started := slices.DeleteFunc(guests, func(a absence) bool { return a.ranAt.IsZero() || a.lasts })
	for _, step := range groupSteps(started, func(a absence) failoverStep { return failoverStep{at: a.ranAt, node: a.toNode} }) {
		e := newFailoverStep(outage, step.at, fmt.Sprintf("%s ran again on %s", namesOf(step.guests), step.node))
		e.Kind = "guest"
		e.lostAt = outage.from
		b.events = append(b.events, e)
	}
}

// addFailovers adds what HA did with the guests of a lost node, each step at its own time.
func (b *builder) addFailovers(outage span, restarted, failed []absence) {
	for _, a := range slices.Concat(restarted, failed) {
		b.placeFenceBefore(a.movedAt, outage)
	}

	add := func(at time.Time, text string) {
		b.events = append(b.events, newFailoverStep(outage, at, text))
		b.lastEvent().lostAt = outage.from
	}
	for _, step := range groupSteps(restarted, func(a absence) failoverStep { return failoverStep{at: a.ranAt, node: a.toNode} }) {
		add(step.at, fmt.Sprintf("HA restarted %s on %s", namesOf(step.guests), step.node))
	}
	for _, step := range groupSteps(failed, func(a absence) failoverStep { return failoverStep{at: a.movedAt} }) {
		add(step.at, fmt.Sprintf("HA moved %s away from %s, but the start failed or was late", namesOf(step.guests), outage.label("node")))
	}
}

// newFailoverStep returns an event without duration about the node of a span.
func newFailoverStep(s span, at time.Time, text string) Event {
	return Event{Start: at, Kind: "ha", Cluster: s.label("cluster"), Text: text, node: s.label("node"), isFailoverStep: true}
}

// A failoverStep is what HA did with some guests at one moment.
type failoverStep struct {
	at     time.Time
	node   string // on which the guests run afterwards, or ""
	guests []absence
}

// groupSteps joins the guests whose steps have the same time and node. The result is sorted by both.
func groupSteps(guests []absence, stepOf func(absence) failoverStep) (all []failoverStep) {
	for _, a := range guests {
		step := stepOf(a)
		i := slices.IndexFunc(all, func(o failoverStep) bool { return o.at.Equal(step.at) && o.node == step.node })
		if i < 0 {
			i = len(all)
			all = append(all, step)
		}
		all[i].guests = append(all[i].guests, a)
	}

	slices.SortFunc(all, func(x, y failoverStep) int { return cmp.Or(x.at.Compare(y.at), human.CompareNames(x.node, y.node)) })
	return all
}

// namesOf lists some guests in the order of their VMIDs.
func namesOf(guests []absence) string {
	var names []string
	for _, a := range slices.SortedFunc(slices.Values(guests), compareVMIDs) {
		names = append(names, a.name)
	}
	return strings.Join(names, ", ")
}
