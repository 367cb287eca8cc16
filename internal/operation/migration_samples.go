package operation

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/text/promtext"
)

// sampleRetryPause is how long a node is not asked again after its exporter has not answered.
const sampleRetryPause = 30 * time.Second

// sampleLimit is the time limit for reading an exporter. It is short, so that most of progressLimit is left for the task logs.
const sampleLimit = 2 * time.Second

// A migrationSampler reads QEMU's statistics of a running migration from the exporter on the source node.
type migrationSampler struct {
	c *Cluster

	mu        sync.Mutex
	exporters map[string]nodes.Exporter // by node
	retryAt   map[string]time.Time      // by node
}

func newMigrationSampler(c *Cluster) *migrationSampler {
	return &migrationSampler{c: c, exporters: map[string]nodes.Exporter{}, retryAt: map[string]time.Time{}}
}

// sample returns the statistics of the migration of a VM, or false if there are none. It returns no error, because the task log is
// enough to show the progress.
func (m *migrationSampler) sample(ctx context.Context, vmid int, t pve.Task) (migration.Sample, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.c.Clock.Now().Before(m.retryAt[t.Node]) {
		return migration.Sample{}, false
	}
	facts, err := m.readExporter(ctx, t.Node)
	if err != nil {
		m.retryAt[t.Node] = m.c.Clock.Now().Add(sampleRetryPause)
		return migration.Sample{}, false
	}
	for _, s := range migration.Samples(t.Node, facts) {
		if s.VMID == vmid {
			return s, true
		}
	}
	return migration.Sample{}, false
}

func (m *migrationSampler) readExporter(ctx context.Context, node string) (collector.MetricSet, error) {
	ctx, cancel := context.WithTimeout(ctx, sampleLimit)
	defer cancel()
	if _, found := m.exporters[node]; !found {
		shell := m.c.Nodes.Shell(node)
		process, err := shell.Run(ctx, nodes.ExporterProcess())
		if err != nil {
			return nil, err
		}
		m.exporters[node] = nodes.FindExporter(ctx, shell, process.Stdout)
	}
	out, err := m.exporters[node].Read(ctx, "migration")
	if err != nil {
		return nil, err
	}
	return promtext.Parse(out.Stdout)
}
