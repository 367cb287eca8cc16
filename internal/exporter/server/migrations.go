package server

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pager/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

//go:embed migrations.html
var migrationsText string

// migrationsLimit is the time by which a source that does not answer can delay the page.
const migrationsTimeout = 2 * time.Second

// migrations are those of all nodes, as the page shows them.
type migrations struct {
	All    []migrationRow
	Unread string // why they are unknown
}

// progress returns them for the verdict.
func (m migrations) progress() (all []migration.Progress) {
	for _, row := range m.All {
		all = append(all, row.Progress)
	}
	return all
}

type migrationRow struct{ migration.Progress }

func (m migrationRow) Severity() cluster.Severity {
	switch {
	case m.Troubled():
		return cluster.Warning
	case m.Phase == migration.Unknown:
		return cluster.Unknown
	}
	return cluster.Info
}

// Percent is the length of the bar.
func (m migrationRow) Percent() int { return int(100 * m.Fraction()) }

// A migrationReader asks the API only for a page, and only while a migration may run.
type migrationReader struct {
	api     pve.API         // may be nil
	history *history.Recent // may be nil

	mu       sync.Mutex
	follower migration.Follower
	tasks    []pve.Task // of the last page
}

func newMigrationReader(cfg Config, now func() time.Time) *migrationReader {
	r := &migrationReader{api: cfg.API, history: cfg.History}
	r.follower = migration.Follower{API: func(string) pve.API { return cfg.API }, Now: now}
	return r
}

// sampleQuery selects one series of each metric of a VM, from a recent scrape that is not older than its task.
const sampleQuery = `{__name__=~"qemu_migration_.+", vmid="%d", status=""}
	and on (cluster, instance, vmid) (timestamp(qemu_migration_active) > %d > time() - 30)
	and on (cluster, instance) quorate:instance_node{node=%q}`

// sampleLimit leaves most of migrationsLimit for the logs.
const sampleTimeout = migrationsTimeout / 4

// querySample reads QEMU's numbers from Prometheus. Without them, the page shows those of the task log.
func (r *migrationReader) querySample(ctx context.Context, vmid int, t pve.Task) (migration.Sample, bool) {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	found, err := r.history.Pager.Query(ctx, fmt.Sprintf(sampleQuery, vmid, t.StartTime.V, t.Node), time.Time{})
	if err != nil {
		return migration.Sample{}, false
	}
	values := map[string]float64{}
	for _, s := range found {
		values[string(s.Metric["__name__"])] = float64(s.Value)
	}
	if len(values) != len(found) { // several clusters have this node and this VM
		return migration.Sample{}, false
	}
	return migration.NewSample(vmid, t.Node, func(metric string) (float64, bool) {
		v, known := values[metric]
		return v, known
	})
}

func (r *migrationReader) read(ctx context.Context, s cluster.State, f collector.Facts) migrations {
	var shown migrations
	all, err := r.readLogs(ctx, s)
	if err != nil {
		shown.Unread = err.Error()
	}
	for _, p := range migration.WithSamples(all, migration.Samples(s.Reader, f), s) {
		shown.All = append(shown.All, migrationRow{p})
	}
	return shown
}

func (r *migrationReader) readLogs(ctx context.Context, s cluster.State) ([]migration.Progress, error) {
	if r.api == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, migrationsTimeout)
	defer cancel()
	r.mu.Lock()
	defer r.mu.Unlock()

	// Ask the API only if a migration may run, or if the last list has a running one whose end is still to be read.
	if s.MayMigrate() || slices.ContainsFunc(r.tasks, pve.Task.Runs) {
		tasks, err := pve.Read[[]pve.Task](ctx, r.api, "/cluster/tasks")
		if err != nil {
			return nil, err
		}
		r.tasks = tasks
	}
	r.tasks = migration.Current(r.tasks, r.follower.Now())
	return r.follow(ctx, r.tasks, s), nil
}

// follow returns the progress of tasks. It is not safe for concurrent use.
func (r *migrationReader) follow(ctx context.Context, tasks []pve.Task, s cluster.State) []migration.Progress {
	r.follower.Sample = func(ctx context.Context, vmid int, t pve.Task) (migration.Sample, bool) {
		if r.history == nil || t.Node == s.Reader { // its own metrics are newer
			return migration.Sample{}, false
		}
		return r.querySample(ctx, vmid, t)
	}
	return r.follower.Read(ctx, tasks, s)
}
