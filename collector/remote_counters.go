package collector

import (
	"sync"

	"github.com/quorate/quorate/internal/pve/watch"
)

// taskSums adds up those counters and histograms of the nodes' tasks that have no label node. The zero value is ready to use.
type taskSums struct {
	mu                   sync.Mutex
	durations, downtimes *durationHistogram
	// counts has the last ones of each watch, also of a node that has left the cluster, so that no sum falls.
	counts map[string]taskTotals
}

type taskTotals struct{ all, failed map[string]uint64 }

func (s *taskSums) add(m *Metrics, nodes map[string]watch.NodeView) {
	if len(nodes) == 0 {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counts == nil {
		s.counts = map[string]taskTotals{}
		s.durations, s.downtimes = newMigrationHistograms()
	}

	for _, n := range nodes {
		s.durations.observe(n.CountedBy, n.Tasks.Durations)
		s.downtimes.observe(n.CountedBy, n.Tasks.Downtimes)
		s.counts[n.CountedBy] = taskTotals{all: n.Tasks.Total, failed: n.Tasks.Failed}
	}

	total, failed := map[string]uint64{}, map[string]uint64{}
	for _, c := range s.counts {
		for kind, count := range c.all {
			total[kind] += count
			failed[kind] += c.failed[kind]
		}
	}

	// The API has no task for a replication, so its count would always be 0.
	delete(total, watch.ReplicationType)
	delete(failed, watch.ReplicationType)

	m.addCounts(taskTotal, total)
	m.addCounts(taskFailed, failed)
	m.addMetrics(taskMigrationDuration, s.durations.histogram)
	m.addMetrics(taskMigrationDowntime, s.downtimes.histogram)
}
