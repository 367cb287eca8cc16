package server

import (
	"context"
	_ "embed"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/migration"
)

//go:embed migrations.html
var migrationsText string

// migrationsLimit is the time by which a source that does not answer can delay the page.
const migrationsLimit = 2 * time.Second

// migrations are those of all nodes, as the page shows them.
type migrations struct {
	All    []migrationRow
	Unread string // why they are unknown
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

// Percent is the length of the bar, or -1 if it is unknown.
func (m migrationRow) Percent() int {
	fraction, known := m.Fraction()
	if !known {
		return -1
	}
	return int(100 * fraction)
}

// A migrationReader asks the API only for a page, and only while a migration may run.
type migrationReader struct {
	api pve.API // may be nil

	mu       sync.Mutex
	follower migration.Follower
	tasks    []pve.Task // of the last page
}

func newMigrationReader(api pve.API, now func() time.Time) *migrationReader {
	return &migrationReader{api: api, follower: migration.Follower{API: func(string) pve.API { return api }, Now: now}}
}

func (r *migrationReader) read(ctx context.Context, s cluster.State, f collector.Facts) migrations {
	var shown migrations
	all, err := r.readLogs(ctx, s)
	if err != nil {
		shown.Unread = err.Error()
	}
	for _, p := range migration.WithSamples(all, f.MigrationSamples(s.Reader), s) {
		shown.All = append(shown.All, migrationRow{p})
	}
	return shown
}

func (r *migrationReader) readLogs(ctx context.Context, s cluster.State) ([]migration.Progress, error) {
	if r.api == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, migrationsLimit)
	defer cancel()
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.MayMigrate() || slices.ContainsFunc(r.tasks, pve.Task.Runs) {
		tasks, err := pve.Read[[]pve.Task](ctx, r.api, "/cluster/tasks")
		if err != nil {
			return nil, err
		}
		r.tasks = tasks
	}
	r.tasks = migration.Current(r.tasks, r.follower.Now())
	return r.follower.Read(ctx, r.tasks, s), nil
}
