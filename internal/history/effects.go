package history

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/text/human"
)

// accuracy is how much later than another one Prometheus can see an event of the same moment: one scrape and one rule evaluation.
const accuracy = 2 * scrapeInterval

// ordered sorts the events by their start, and marks the effects of a lost node.
func ordered(events []Event) []Event {
	all := slices.Clone(events)
	for i, e := range events {
		if e.Kind == "node" {
			all[i].loss = e.asLoss()
		}
		if loss, ok := causingNodeLoss(e, events); ok {
			all[i].loss = loss.asLoss()
			all[i].Start = later(e.Start, loss.Start) // Prometheus can see an effect before its cause
		}
	}

	slices.SortStableFunc(all, func(x, y Event) int {
		return cmp.Or(
			x.Start.Compare(y.Start),
			cmp.Compare(x.phase(), y.phase()),
			cmp.Compare(x.loss.cluster, y.loss.cluster),
			human.CompareNames(x.loss.node, y.loss.node),
			falseFirst(x.isOfLoss(), y.isOfLoss()),
		)
	})

	// An effect that follows another event is not marked, because it would look like an effect of that one.
	for i := 1; i < len(all); i++ {
		previous := all[i-1]
		followsLoss := previous.Effect || previous.Kind == "node"
		all[i].Effect = all[i].isOfLoss() && followsLoss && all[i].loss == previous.loss
	}
	return all
}

// Groups splits ordered events into groups, in the order of their start. Each has an event, followed by all its effects.
func Groups(events []Event) (groups [][]Event) {
	indexOf := map[lossKey]int{}
	for _, e := range events {
		i, hasCause := indexOf[e.loss]
		switch {
		case hasCause && e.isOfLoss():
			groups[i] = append(groups[i], e)
		case e.Effect:
			last := len(groups) - 1
			groups[last] = append(groups[last], e)
		default:
			indexOf[e.loss] = len(groups)
			groups = append(groups, []Event{e})
		}
	}
	return groups
}

// A lossKey identifies one loss of a node.
type lossKey struct {
	cluster, node string
	start         int64 // Unix time
}

func (e Event) asLoss() lossKey { return lossKey{e.Cluster, e.node, e.Start.Unix()} }

// isOfLoss reports whether the event is an effect of the loss of a node.
func (e Event) isOfLoss() bool { return e.loss != lossKey{} && e.Kind != "node" }

// A phase orders the events that have the same time.
type phase int

const (
	phaseLateEffect phase = iota // of an earlier loss, such as a fence
	phaseOther
	phaseLoss  // with the effects of its first moment
	phaseBoot  // the reset of a node can have the time of the boot that follows it
	phaseAlert // it reports one of the others
)

func (e Event) phase() phase {
	switch {
	case e.loss != lossKey{} && e.Start.Unix() == e.loss.start:
		return phaseLoss
	case e.loss != lossKey{}:
		return phaseLateEffect
	case e.Kind == "boot":
		return phaseBoot
	case e.Kind == "alert":
		return phaseAlert
	}
	return phaseOther
}

// falseFirst compares two booleans for sorting, with false before true.
func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// causingNodeLoss returns the loss of a node that has caused event e. An event about one node can only be caused by the loss of that node.
// An event about the whole cluster gets a cause only if exactly one node was lost at that time.
func causingNodeLoss(e Event, events []Event) (Event, bool) {
	if slices.Contains(independentKinds, e.Kind) || e.Before || e.independent {
		return Event{}, false
	}

	var found []Event
	for _, other := range events {
		if mayBeEffectOf(e, other) {
			found = append(found, other)
		}
	}

	isAmbiguous := len(found) > 1 && e.node == ""
	if len(found) == 0 || isAmbiguous {
		return Event{}, false
	}
	return found[0], true
}

// mayBeEffectOf reports whether loss is the loss of a node, and event e matches it in cluster, node and time.
func mayBeEffectOf(e, loss Event) bool {
	if loss.Kind != "node" || loss.Before || loss.Cluster != e.Cluster {
		return false
	}
	if e.node != "" && e.node != loss.node {
		return false
	}
	if !e.lostAt.IsZero() {
		return e.lostAt.Equal(loss.Start)
	}

	beganAfterReturn := loss.End != nil && e.Start.After(*loss.End)
	endedBeforeLoss := e.End != nil && e.End.Before(loss.Start)
	if beganAfterReturn || endedBeforeLoss {
		return false
	}

	delay := e.Start.Sub(loss.Start)
	if delay < 0 {
		// Prometheus can see an effect shortly before it sees the loss. An alert that fired before the loss has another cause.
		return e.Kind != "alert" && delay >= -accuracy
	}
	return delay < 2*detectionDelay
}

// independentKinds are the kinds of events that are never shown as effects of a lost node.
var independentKinds = []string{"data", "quorum", "shutdown", "node", "maintenance", "migration", "task"}
