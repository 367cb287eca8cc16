package history

import (
	"context"
	"fmt"
	"time"
)

// A builder collects the events of one period. Its add methods also store facts in the fields below, which later methods use.
type builder struct {
	reader
	ctx    context.Context
	since  time.Time // the start that was asked for; the reader begins later if Prometheus has no older data
	events []Event

	pagers      []reader // one for each pager, each for the whole period and with that pager's steady periods for the nodes
	steadyNodes []period // the periods in which the metrics about nodes did not change
	dataGaps    []span   // the times in which Prometheus did not run, or had no targets
	withRules   []span   // the times in which the recording rules had data
	switchedOff []span   // the times in which a cluster was switched off by `quorate shutdown`

	withoutQuorum []span // the times in which Prometheus saw no node with quorum
	quorumLosses  []span // withoutQuorum, but with the starts that the exporters have recorded
	withQuorum    []span // the times with quorum; read only if withoutQuorum is not empty
	answered      []span // the times in which any pager could scrape a node; read only if withoutQuorum is not empty

	online          []span        // the times in which a node was in the cluster
	outages         []span        // the times in which a node was not in the cluster, or was off after a crash
	missedByCluster []span        // the times in which nodes with quorum reported a node as offline
	crashOutages    []crashOutage // the outages that began with a crash
	fences          []int         // the indexes in events of the fences that HA has completed

	bootIDs   []span // the runs of the boot ID of each node, from each pager
	bootTimes map[bootKey]time.Time
}

// query evaluates an expression over the whole period. It returns the runs: the spans in which a series had one constant value.
func (b *builder) query(expr string) ([]span, error) {
	return b.runs(b.ctx, expr)
}

// queryNodes is like query, but much faster, because it skips the periods in which nothing changed on the nodes. The expression may only
// read the metrics that the rule quorate:history_steady:nodes watches.
func (b *builder) queryNodes(expr string) ([]span, error) {
	r := b.reader
	r.steady = b.steadyNodes
	return r.runs(b.ctx, expr)
}

// readNodes is like read, but skips the periods in which nothing changed on the nodes. As for queryNodes, the expression may only read the
// metrics that the rule quorate:history_steady:nodes watches.
func (b *builder) readNodes(expr string) ([]span, error) {
	runs, err := b.queryNodes(expr)
	if err != nil {
		return nil, err
	}
	return b.join(runs), nil
}

// read returns the spans in which an expression had any value, for each of its series.
func (b *builder) read(expr string) ([]span, error) {
	runs, err := b.query(expr)
	if err != nil {
		return nil, err
	}
	return b.join(runs), nil
}

// add adds an event that lasted as long as s.
func (b *builder) add(kind string, s span, format string, args ...any) {
	b.events = append(b.events, newEvent(kind, s, fmt.Sprintf(format, args...)))
}

// lastEvent returns the event that was added last, so that the caller can set further fields.
func (b *builder) lastEvent() *Event { return &b.events[len(b.events)-1] }

// newEvent returns an event that lasted as long as s.
func newEvent(kind string, s span, text string) Event {
	e := Event{Start: s.from, Lasts: s.lasts, Before: s.startedBefore, Kind: kind, Cluster: s.label("cluster"), Text: text}
	e.node = s.label("node")
	if !s.lasts {
		e.End = &s.to
	}
	return e
}
