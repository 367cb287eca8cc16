package statuspage

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

//go:embed migrations.html
var migrationsText string

// migrationsTimeout limits the read of the migrations, so that a source that does not answer does not block the page.
const migrationsTimeout = 2 * time.Second

// migrations are the current migrations of all nodes, as the status page shows them.
type migrations struct {
	All    []migrationRow
	Unread string // error text if the migrations could not be read
}

// progress returns the migrations in the form that cluster.State needs for the verdict.
func (m migrations) progress() (all []migration.Progress) {
	for _, row := range m.All {
		all = append(all, row.Progress)
	}
	return all
}

// withoutFalseSuccesses leaves out the finished migration of a guest that has a problem. HA also migrates a guest after its start has
// failed, and that task succeeds.
func (m migrations) withoutFalseSuccesses(problems []cluster.Problem) migrations {
	named := verdict.GuestsNamedBy(problems)
	m.All = slices.DeleteFunc(slices.Clone(m.All), func(row migrationRow) bool {
		return row.Phase == migration.Done && named[row.Guest.String()]
	})
	return m
}

// readMigrations returns the migrations for the state and the metrics of a recent scrape.
//
// The scrape of a remote exporter has read their logs. That of a node has not, so the page follows a migration itself while one runs.
func (h home) readMigrations(ctx context.Context, s cluster.State, f collector.MetricSet) (shown migrations) {
	if s.Remote {
		for _, p := range s.Migrations {
			shown.All = append(shown.All, migrationRow{p})
		}
		return shown
	}

	if s.MayMigrate() || len(migration.Samples(s.SourceNode, f)) > 0 {
		families, _ := h.cfg.Scraper.Scrape(ctx, collector.Filter{Collect: []string{"migration"}}).Gather() // never fails
		f = collector.NewMetricSet(families)
	}
	return h.migrations.read(ctx, s, f)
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

// A migrationReader reads the progress of migrations. It calls the API only when a page is requested and a migration may be running.
type migrationReader struct {
	api     pve.API         // may be nil
	history *history.Recent // may be nil

	mu       sync.Mutex
	follower migration.Follower
	tasks    []pve.Task // the migration tasks from the last read
}

func newMigrationReader(cfg Config, now func() time.Time) *migrationReader {
	r := &migrationReader{api: cfg.API, history: cfg.History}
	r.follower = migration.Follower{API: func(string) pve.API { return cfg.API }, Now: now}
	return r
}

// sampleQuery selects the qemu_migration_* metrics of one VM on its source node. The scrape must be at most 30 s old and later than the
// start of the task. The chained comparison tests both: each ">" drops the series if the time of its scrape is not greater. The arguments
// are the VMID, the start time of the task and the node.
const sampleQuery = `{__name__=~"qemu_migration_.+", vmid="%d", status=""}
	and on (cluster, instance, vmid) (timestamp(qemu_migration_active) > %d > time() - 30)
	and on (cluster, instance) quorate:instance_node{node=%q}`

// sampleTimeout limits a query to Prometheus. It leaves most of migrationsTimeout for reading the task logs.
const sampleTimeout = migrationsTimeout / 4

// querySample reads QEMU's progress of a migration from the pager's Prometheus. If that fails, the page shows the progress from the task
// log.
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
	// If a metric came twice, Prometheus scrapes several clusters that have this node name and VMID. It is then unknown which value is
	// ours.
	if len(values) != len(found) {
		return migration.Sample{}, false
	}
	return migration.NewSample(vmid, t.Node, func(metric string) (float64, bool) {
		v, known := values[metric]
		return v, known
	})
}

func (r *migrationReader) read(ctx context.Context, s cluster.State, f collector.MetricSet) migrations {
	var shown migrations
	all, err := r.readLogs(ctx, s)
	if err != nil {
		shown.Unread = err.Error()
	}
	for _, p := range migration.WithSamples(all, migration.Samples(s.SourceNode, f), s) {
		shown.All = append(shown.All, migrationRow{p})
	}
	return shown
}

// readLogs returns the progress of the current migrations, according to their task logs.
func (r *migrationReader) readLogs(ctx context.Context, s cluster.State) ([]migration.Progress, error) {
	if r.api == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, migrationsTimeout)
	defer cancel()
	r.mu.Lock()
	defer r.mu.Unlock()

	// Read the tasks only if the state shows that a migration may be running. Also read them if the last list had a running task, to learn
	// how it has ended.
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
		if r.history == nil || t.Node == s.SourceNode { // for this node's migrations, the current scrape is newer than Prometheus
			return migration.Sample{}, false
		}
		return r.querySample(ctx, vmid, t)
	}
	return r.follower.Read(ctx, tasks, s)
}
