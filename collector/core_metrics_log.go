package collector

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/faults"
)

// A decisionLog writes a debug line for each change of a decision about a guest or a node. It is safe for concurrent use.
type decisionLog struct {
	log *slog.Logger

	mu      sync.Mutex
	last    faults.Decisions
	excuses map[string]bool // whether each statement of the alerts file has matched nothing
}

// reportExcuses logs each new statement of the alerts file, and warns once of one that matches nothing.
func (l *decisionLog) reportExcuses(state cluster.State) {
	l.mu.Lock()
	defer l.mu.Unlock()

	current := map[string]bool{}
	for _, e := range state.ListExcuses() {
		wasReported, isKnown := l.excuses[e.Text]
		switch {
		case e.MatchesNothing && !wasReported:
			l.log.Warn("an entry of the alerts file matches nothing", "file", state.Normal.Path, "line", e.Line, "entry", e.Text)
		case !isKnown:
			l.log.Debug("an entry of the alerts file is in effect", "line", e.Line, "entry", e.Text)
		}
		current[e.Text] = wasReported || e.MatchesNothing
	}
	l.excuses = current
}

// report logs what has changed since the last call. It reads the decisions only at the level debug.
func (l *decisionLog) report(tracker *faults.Tracker, judge *CoreMetrics) {
	if !l.log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	current := tracker.Decisions()
	judge.addExcuses(current.Excused)

	for _, id := range changedKeys(l.last.Excused, current.Excused) {
		if why, isExcused := current.Excused[id]; isExcused {
			l.log.Debug("guest is excused", "id", id, "reason", why)
		} else {
			l.log.Debug("guest is no longer excused: it runs, counts as down, or was removed", "id", id)
		}
	}
	for _, node := range changedKeys(l.last.Departures, current.Departures) {
		l.logDeparture(node, current.Departures[node])
	}
	l.last = current
}

// logDeparture logs how a node counts. d is zero if the node is no longer absent.
func (l *decisionLog) logDeparture(node string, d faults.Departure) {
	switch {
	case d.How == cluster.ShutDown:
		l.log.Debug("node counts as shut down", "node", node, "reason", d.Why)
	case d.How == cluster.Failed:
		l.log.Debug("node counts as failed", "node", node, "reason", d.Why)
	case d.Why != "":
		l.log.Debug("node is absent, and is not known to be shut down", "node", node, "reason", d.Why)
	default:
		l.log.Debug("node is no longer absent", "node", node)
	}
}

// changedKeys returns the sorted keys whose value differs between two maps. A missing key has the zero value.
func changedKeys[K cmp.Ordered, V comparable](before, after map[K]V) []K {
	changed := map[K]bool{}
	for _, m := range []map[K]V{before, after} {
		for key := range m {
			if before[key] != after[key] {
				changed[key] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(changed))
}
