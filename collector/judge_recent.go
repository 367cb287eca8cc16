package collector

import (
	"sync"
	"time"

	"github.com/quorate/quorate/internal/pve/watch"
)

// endedFaultLasts is how long a series stays 0 after the end of its fault, so that a rule can tell the end from missing data.
const endedFaultLasts = 10 * time.Minute

// excuseDelay is how long an excuse can arrive after the fact that it explains. A guest that has moved runs before its start task ends.
const excuseDelay = 5 * time.Minute

// A jobKey has the labels of the series of a fault. storage is "" if the series has no such label.
type jobKey struct{ id, storage string }

// recentFaults selects the series of a metric that has only the objects with a fault. It is safe for concurrent use.
type recentFaults struct {
	mu     sync.Mutex
	faults map[jobKey]recentFault
}

type recentFault struct {
	node    string    // that had the object at its last judgement
	endedAt time.Time // zero while the fault lasts, or is undecided

	firstSeen, lastSeen time.Time // with the judgement Fails
}

// update takes the judgements of each node that was read, and returns whether each series to export is a fault. An object that its node no
// longer has counts as working.
func (r *recentFaults) update(byNode map[string]map[jobKey]watch.Judgement, now time.Time) map[jobKey]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.faults == nil {
		r.faults = map[jobKey]recentFault{}
	}

	for node, judgements := range byNode {
		for key, judgement := range judgements {
			fault, isKnown := r.faults[key]
			switch {
			case judgement == watch.Fails && (!isKnown || !fault.endedAt.IsZero()):
				r.faults[key] = recentFault{node: node, firstSeen: now, lastSeen: now}
			case judgement == watch.Fails:
				r.faults[key] = recentFault{node: node, firstSeen: fault.firstSeen, lastSeen: now}
			case isKnown:
				fault.node = node
				r.faults[key] = fault
			}
		}
	}

	series := map[jobKey]bool{}
	for key, fault := range r.faults {
		judgements, isRead := byNode[fault.node]
		judgement := judgements[key]
		hasEnded := !fault.endedAt.IsZero()

		switch {
		case hasEnded && now.Sub(fault.endedAt).Abs() >= endedFaultLasts:
			delete(r.faults, key)
		case hasEnded:
			series[key] = false
		case !isRead, judgement == watch.Undecided:
		case judgement == watch.Excused && fault.lastSeen.Sub(fault.firstSeen).Abs() < excuseDelay:
			delete(r.faults, key)
		case judgement == watch.Works:
			r.faults[key] = recentFault{node: fault.node, endedAt: now}
			series[key] = false
		default:
			series[key] = true
		}
	}
	return series
}
