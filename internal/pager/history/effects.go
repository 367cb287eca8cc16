package history

import (
	"cmp"
	"slices"
	"time"
)

// ordered sorts the events by their start, and marks the effects of a lost node. The effects come right after the loss of their node, even
// if Prometheus saw them first.
func ordered(events []Event) []Event {
	type entry struct {
		Event
		sortTime time.Time // the start of the event or, for an effect, the start of its cause
	}
	entries := make([]entry, len(events))
	for i, e := range events {
		entries[i] = entry{Event: e, sortTime: e.Start}
		if loss, ok := causingNodeLoss(e, events); ok {
			entries[i].sortTime = loss.Start
			entries[i].Effect = true
			entries[i].node = loss.node
		}
	}

	slices.SortStableFunc(entries, func(x, y entry) int {
		return cmp.Or(
			x.sortTime.Compare(y.sortTime),
			// The reset of a node can have the same time as the boot that follows it. The boot must come last.
			falseFirst(x.Kind == "boot", y.Kind == "boot"),
			cmp.Compare(x.nodeLossKey(), y.nodeLossKey()),
			falseFirst(x.Effect, y.Effect),
			x.Start.Compare(y.Start),
		)
	})

	all := make([]Event, len(entries))
	for i, e := range entries {
		all[i] = e.Event
	}
	return all
}

// nodeLossKey returns a sort key that the loss of a node shares with its effects. It is "" for all other events.
func (e Event) nodeLossKey() string {
	if e.Effect || e.Kind == "node" {
		return e.Cluster + "/" + e.node
	}
	return ""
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

	beganAfterReturn := loss.End != nil && e.Start.After(*loss.End)
	endedBeforeLoss := e.End != nil && e.End.Before(loss.Start)
	if beganAfterReturn || endedBeforeLoss {
		return false
	}

	delay := e.Start.Sub(loss.Start)
	if delay < 0 {
		// Prometheus can see an effect shortly before it sees the loss. An alert that fired before the loss has another cause.
		return e.Kind != "alert" && delay > -detectionDelay
	}
	return delay < 2*detectionDelay
}

// independentKinds are the kinds of events that are never shown as effects of a lost node.
var independentKinds = []string{"data", "quorum", "shutdown", "node", "maintenance", "migration", "task"}
