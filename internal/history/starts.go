package history

import (
	"slices"
	"time"
)

// A loss is a time in which a cluster had no quorum, or in which a node was not in the cluster.
type loss struct {
	span      // starts at the time that the exporters have recorded, if they have one
	seen span // the loss as Prometheus saw it; if gaps in the data divide it, the first part
}

// nodeLossStartQuery returns the time at which a node was lost, if an exporter saw the loss. It looks back 45 s, because the recording rule
// lags behind the exporters: for them, a short loss can already be over.
const nodeLossStartQuery = `max by (cluster, node) (last_over_time(quorate_node_absent_timestamp_seconds[45s])) and quorate:node_offline:since`

// quorumLossStartQuery returns the time at which quorum was lost. It prefers the time that the alert messages state, and otherwise gives an
// estimate.
const quorumLossStartQuery = `max by (cluster) (quorate:quorum_lost:start and quorate:quorum_lost:since or quorate:quorum_lost:since)`

// withExactStarts turns spans into losses that have the start that the exporters have recorded. rule is the query for these starts, as Unix
// times. healthy are the times in which the node or the quorum was known to be fine. If a gap in the data divides a loss into several
// spans, they become one loss again.
func (b *builder) withExactStarts(spans []span, rule string, healthy []span) ([]loss, error) {
	if len(spans) == 0 {
		return nil, nil
	}
	values, err := b.query(rule)
	if err != nil {
		return nil, err
	}

	var all []loss
	for _, s := range spans {
		l := loss{span: s, seen: s}
		if !s.startedBefore {
			l.from = exactStart(s, values, healthy, all)
		}
		if l.from.Before(b.from) {
			l.from = b.from
			l.startedBefore = true
		}

		// With its exact start, the loss can overlap an earlier one of the same node.
		i := slices.IndexFunc(all, func(o loss) bool { return sameNode(o.span, s) && o.overlaps(l.span) })
		switch {
		case i < 0:
			all = append(all, l)
		// If there was a recovery in between, these are two losses. They overlap only because Prometheus saw the end of the first too late.
		case hasRecoveredBetween(healthy, all[i].seen, s):
			all[i].to = l.from
			all = append(all, l)
		default:
			all[i].span = mergeSpans([]span{all[i].span, s})
		}
	}
	return all, nil
}

// hasRecoveredBetween reports whether the node or the quorum came back between the starts of two losses.
func hasRecoveredBetween(healthy []span, first, second span) bool {
	return slices.ContainsFunc(healthy, func(h span) bool {
		return sameNode(h, second) && h.from.After(first.from) && h.from.Before(second.from)
	})
}

// exactStart returns the start of the loss s. values are the recorded starts, as Unix times, and before are the earlier losses. If several
// starts were recorded during the loss, it takes the one that was recorded for the longest time, because the first can be from before all
// exporters were scraped. If none belongs to this loss, it returns s.from.
func exactStart(s span, values, healthy []span, before []loss) time.Time {
	start := s.from
	var longest time.Duration
	for _, v := range values {
		if !sameNode(v, s) || !v.overlaps(s) {
			continue
		}

		at := time.Unix(int64(v.value), 0)
		if at.After(s.from) {
			continue // the start of a later loss
		}

		// The value is the start of an earlier loss if the node or the quorum has worked since, or if an earlier loss has this start.
		hasWorkedSince := slices.ContainsFunc(healthy, func(h span) bool {
			isClearlyLater := h.from.Sub(at) > detectionDelay || h.to.Sub(at) > 2*detectionDelay
			return sameNode(h, s) && h.from.Before(s.from) && isClearlyLater
		})
		isTaken := slices.ContainsFunc(before, func(l loss) bool {
			return sameNode(l.span, s) && !at.After(l.seen.from) && hasRecoveredBetween(healthy, l.seen, s)
		})
		if !hasWorkedSince && !isTaken && v.length() > longest {
			start = at
			longest = v.length()
		}
	}
	return start
}

// hasKnownStart reports whether the start of a loss is certain: Prometheus saw the node or the quorum healthy until at most one step before
// it. A loss that began before the period counts too, because its event shows no start.
func (b *builder) hasKnownStart(l loss, healthy []span) bool {
	return l.startedBefore || slices.ContainsFunc(healthy, func(h span) bool {
		return sameNode(h, l.span) && h.from.Before(l.seen.from) && l.from.Sub(h.to) <= b.step
	})
}

// readHealthy returns the times in which a rule has recorded the value 1. It leaves out such a time if it covers only the first steps after
// a restart of Prometheus, because the rules then still read samples from before the restart.
func (b *builder) readHealthy(rule string) ([]span, error) {
	healthy, err := b.readNodes(rule + " == 1 and present_over_time(" + rule + "[30s])")
	if err != nil {
		return nil, err
	}

	isFromBeforeRestart := func(h span) bool {
		return slices.ContainsFunc(b.dataGaps, func(gap span) bool {
			return gap.from.After(b.from) && !h.from.Before(gap.from) && h.to.Sub(gap.to) <= skewSteps*scrapeInterval
		})
	}
	return slices.DeleteFunc(healthy, isFromBeforeRestart), nil
}

// markUncertainTimes adds a note to the events whose time is uncertain. These include migrations, failed tasks and steps of a failover
// that were first seen right after a time without data: they can have happened at any moment of that time. For migrations and tasks, a time
// without quorum in their cluster counts too.
func (b *builder) markUncertainTimes() {
	for i, e := range b.events {
		isAfter := func(s span) bool {
			return s.to.Sub(s.from) > detectionDelay && e.Start.Sub(s.to).Abs() <= skewSteps*b.step
		}
		isAfterOwn := func(s span) bool { return s.label("cluster") == e.Cluster && isAfter(s) }
		isMigrationOrTask := e.Kind == "migration" || e.Kind == "task"
		followsGap := (isMigrationOrTask || e.isFailoverStep) && slices.ContainsFunc(b.dataGaps, isAfter)
		followsOutage := isMigrationOrTask && slices.ContainsFunc(b.withoutQuorum, isAfterOwn)
		if e.maybeEarlier || followsGap || followsOutage {
			b.events[i].Text += " (it may have happened earlier)"
		}
	}
}
