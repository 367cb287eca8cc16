package collector

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve/watch"
)

func TestTheSumOfTasksKeepsANodeThatLeavesAndCountsItsReturn(t *testing.T) {
	node := func(id string, backups uint64) watch.NodeView {
		counts := watch.TaskCounts{Total: map[string]uint64{"vzdump": backups}, Durations: []time.Duration{time.Second}}
		return watch.NodeView{CountedBy: id, Tasks: counts}
	}

	var sums taskSums
	for i, tt := range []struct {
		nodes             map[string]watch.NodeView
		tasks, migrations float64
	}{
		{map[string]watch.NodeView{"pve1": node("a", 2), "pve2": node("b", 3)}, 5, 2},
		{map[string]watch.NodeView{"pve1": node("a", 2)}, 5, 2},
		{map[string]watch.NodeView{"pve1": node("a", 2), "pve2": node("c", 1)}, 6, 3},
	} {
		var m Metrics
		sums.add(&m, tt.nodes)
		migrations := float64(m.families[taskMigrationDuration.Name].Metric[0].Histogram.GetSampleCount())
		if tasks := m.families.Sum(taskTotal.Name); float64(tasks) != tt.tasks || migrations != tt.migrations {
			t.Errorf("scrape %d: %v tasks and %v migrations", i, tasks, migrations)
		}
	}
}
