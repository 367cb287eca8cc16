package history

import (
	"slices"
	"time"
)

// A loss is a time without quorum, or without a node.
type loss struct {
	span      // from the time that the exporters have recorded, if there is one
	seen span // the first part that Prometheus has seen
}

// nodeLossStartQuery is the start of the loss of a node, if an exporter has seen it.
// The rule lags behind the exporters, so a short loss can be over for them.
const nodeLossStartQuery = `max by (cluster, node) (last_over_time(quorate_node_absent_timestamp_seconds[45s])) and quorate:node_offline:since`

// quorumLossStartQuery is the start of a loss of quorum as the messages have it, or else an estimate.
const quorumLossStartQuery = `max by (cluster) (quorate:quorum_lost:start and quorate:quorum_lost:since or quorate:quorum_lost:since)`

// withExactStarts gives spans the start from the values of a rule with the same labels. Parts of one loss on both sides of a time
// without data become one. healthy are the times in which the subject was known to work.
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
		case hasRecoveredBetween(healthy, all[i].seen, s): // Prometheus saw the end of that loss only after this one had begun
			all[i].to = l.from
			all = append(all, l)
		default:
			all[i].span = mergeSpans([]span{all[i].span, s})
		}
	}
	return all, nil
}

// hasRecoveredBetween reports whether the subject of two spans began to work between them.
func hasRecoveredBetween(healthy []span, first, second span) bool {
	return slices.ContainsFunc(healthy, func(h span) bool {
		return sameNode(h, second) && h.from.After(first.from) && h.from.Before(second.from)
	})
}

// exactStart returns the value that a rule had for the longest time during a span: its first one can lack some exporters. Values of an
// earlier or a later loss do not count.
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

// hasKnownStart reports whether Prometheus has seen the subject of a loss work until shortly before its start.
func (b *builder) hasKnownStart(l loss, healthy []span) bool {
	return l.startedBefore || slices.ContainsFunc(healthy, func(h span) bool {
		return sameNode(h, l.span) && h.from.Before(l.seen.from) && l.from.Sub(h.to) <= b.step
	})
}

// readHealthy returns the times in which a rule has recorded a 1. Right after a restart of Prometheus, rules read the values
// from before it, so a 1 that ends at once does not count.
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

// markUncertainTimes marks the moves and failed tasks that were first seen after a time without data or quorum. They can be from any moment of it.
func (b *builder) markUncertainTimes() {
	blind := slices.Concat(b.dataGaps, b.withoutQuorum)
	for i, e := range b.events {
		isAfter := func(s span) bool {
			return s.to.Sub(s.from) > detectionDelay && e.Start.Sub(s.to).Abs() <= skewSteps*b.step
		}
		isMigrationOrTask := e.Kind == "migration" || e.Kind == "task"
		followsGap := isMigrationOrTask && slices.ContainsFunc(blind, isAfter)
		if e.maybeEarlier || followsGap {
			b.events[i].Text += " (it may have happened earlier)"
		}
	}
}
