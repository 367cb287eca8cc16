package collector

import (
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/text/metricname"
)

// addPmxcfsFaults adds the nodes whose pmxcfs does not work. self is the name of this node, or "". Only that node can get the value 0,
// because a pmxcfs that hangs stays online for the other nodes.
func (m *Metrics) addPmxcfsFaults(f MetricSet, nodes []cluster.Node, self string) {
	down := map[string]bool{}
	if up, isRead := f.By(metricname.SourceUp, "source")["pmxcfs"]; isRead && self != "" {
		down[self] = up != 1
	}
	for _, n := range nodes {
		if n.OnlyInCorosync {
			down[n.Name] = true
		}
	}

	for node, is := range down {
		m.Add(nodePmxcfsDown, boolean(is), node)
	}
}

// bootWithoutStarts returns the time of this node's boot if no task has started a guest since. Otherwise, or if the tasks were not read,
// it returns zero. The task files are local, so this works without pmxcfs.
func (s *Scrape) bootWithoutStarts() time.Time {
	tasks := s.metrics.tasks
	if tasks == nil || s.Errors["tasks"] != nil {
		return time.Time{}
	}

	for _, started := range tasks.Started {
		if started.After(tasks.Boot) {
			return time.Time{}
		}
	}
	return tasks.Boot
}
