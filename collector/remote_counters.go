package collector

import (
	"sync"

	"github.com/quorate/quorate/internal/pve/watch"
)

// taskSums adds up those counters and histograms of the nodes' tasks that have no label node. The zero value is ready to use.
type taskSums struct {
	once                 sync.Once
	durations, downtimes *durationHistogram
}

func (s *taskSums) add(m *Metrics, nodes map[string]watch.NodeView) {
	if len(nodes) == 0 {
		return
	}
	s.once.Do(func() { s.durations, s.downtimes = newMigrationHistograms() })

	total, failed := map[string]uint64{}, map[string]uint64{}
	for name, n := range nodes {
		s.durations.observe(name, n.Tasks.Durations)
		s.downtimes.observe(name, n.Tasks.Downtimes)
		for kind, count := range n.Tasks.Total {
			total[kind] += count
			failed[kind] += n.Tasks.Failed[kind]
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
