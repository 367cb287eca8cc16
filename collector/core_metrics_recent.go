package collector

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// endedFaultLasts is how long a series stays 0 after the end of its fault, so that a rule can tell the end from missing data.
const endedFaultLasts = 10 * time.Minute

// excuseDelay is how long an excuse can arrive after the fact that it explains. A guest that has moved runs before its start task ends.
const excuseDelay = 5 * time.Minute

// A jobKey has the labels of the series of a fault. storage is "" if the series has no such label.
type jobKey struct{ id, storage string }

func (k jobKey) object() string { return strings.TrimSpace(k.id + " " + k.storage) }

func jobKeyOf(object string) jobKey {
	id, storage, _ := strings.Cut(object, " ")
	return jobKey{id: id, storage: storage}
}

// recentFaults selects the series of a metric that has only the objects with a fault. It is safe for concurrent use.
type recentFaults struct {
	open *faults.Open
	kind faults.Kind

	mu      sync.Mutex
	endedAt map[jobKey]time.Time
}

func newRecentFaults(open *faults.Open, kind faults.Kind) *recentFaults {
	return &recentFaults{open: open, kind: kind, endedAt: map[jobKey]time.Time{}}
}

// update takes the judgements of each node that was read, and returns whether each series to export is a fault. nodes has all nodes of
// the cluster, and is empty if they are unknown. An object counts as working if its node no longer has it, or was removed.
func (r *recentFaults) update(byNode map[string]map[jobKey]watch.JobHealth, nodes []string, now time.Time) map[jobKey]bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	var begun []faults.Fault
	for node, judgements := range byNode {
		for key, judgement := range judgements {
			if judgement == watch.Fails {
				begun = append(begun, faults.Fault{Object: key.object(), Node: node})
			}
		}
	}

	counted := r.open.Follow(r.kind, begun, func(f *faults.Fault) pve.Bool {
		switch followJob(f, byNode, nodes) {
		case watch.Undecided:
			return pve.Bool{}
		case watch.Works:
			r.endedAt[jobKeyOf(f.Object)] = now
			return pve.Bool{Known: true}
		case watch.Excused:
			return pve.Bool{V: f.Lasted >= excuseDelay, Known: true}
		}
		return pve.Bool{V: true, Known: true}
	})

	series := map[jobKey]bool{}
	for _, f := range counted {
		series[jobKeyOf(f.Object)] = true
	}
	for key, at := range r.endedAt {
		if series[key] || now.Sub(at).Abs() >= endedFaultLasts {
			delete(r.endedAt, key)
		} else {
			series[key] = false
		}
	}
	return series
}

// followJob returns the judgement on the object of an open fault, and sets the node that has it now.
func followJob(f *faults.Fault, byNode map[string]map[jobKey]watch.JobHealth, nodes []string) watch.JobHealth {
	key := jobKeyOf(f.Object)
	highest := watch.Works
	isFound := false
	for node, judgements := range byNode {
		if judgement, has := judgements[key]; has && judgement >= highest {
			f.Node = node
			highest = judgement
			isFound = true
		}
	}

	_, isRead := byNode[f.Node]
	isRemoved := len(nodes) > 0 && !slices.Contains(nodes, f.Node)
	if !isFound && !isRead && !isRemoved {
		return watch.Undecided
	}
	return highest
}
