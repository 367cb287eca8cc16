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

	// Each group is one event, which lasts until the last of its guests is back.
	report := func(group []absence, kind, text string) {
		if len(group) == 0 {
			return
		}
		longest := slices.MaxFunc(group, func(a, b absence) int { return a.to.Compare(b.to) })
		b.add(kind, longest.span, text, namesOf(group))
		b.lastEvent().lostAt = outage.from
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
