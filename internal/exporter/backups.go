package exporter

import (
	"context"
	"log/slog"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/store"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

// backupsInterval is how often the tracker of failed backups gets the backup tasks from the root process.
const backupsInterval = 5 * time.Second

// openBackups starts the tracker of failed backups.
func (f *Config) openBackups(ctx context.Context, s *Sources, kept *store.Store, root *privsep.Client, log *slog.Logger) error {
	runs := &backupRunsCopy{
		readVersion: func(ctx context.Context) (uint64, error) { return call[uint64](ctx, root, readBackupVersion) },
		readRuns: func(ctx context.Context) (watch.BackupRuns, error) {
			return call[watch.BackupRuns](ctx, root, readBackupRuns)
		},
	}
	sources := watch.BackupSources{
		Runs:  runs.read,
		Setup: privsep.NewRemote[watch.BackupSetup](root, "pmxcfs", readBackupSetup).Read,
	}

	// Use a separate client, so that an error from another node does not mark the API of this node as failing.
	client, err := f.PVE.Client(ctx, root, log)
	if err != nil {
		return err
	}
	if client != nil {
		sources.API = client
	}

	tracker, err := kept.NewBackupTracker(sources, func() ([]byte, error) {
		if f.StateDir == "" {
			return nil, nil
		}
		files := newTwinFiles(root, openBackups0, openBackups1)
		defer files.close()
		return files.load(ctx)
	})
	if err != nil {
		log.Warn("cannot read the list of failed backups; those older than a day may be missing", "dir", f.StateDir, "err", err)
	}

	s.FailedBackups = tracker.Failed
	s.Loop(func(ctx context.Context) error { trackBackups(ctx, tracker, log); return nil })
	return nil
}

// A backupRunsCopy caches the backup tasks of the root process, and fetches them again only if their version has changed. It is not safe
// for concurrent use.
type backupRunsCopy struct {
	readVersion func(context.Context) (uint64, error)
	readRuns    func(context.Context) (watch.BackupRuns, error)

	version uint64
	runs    *watch.BackupRuns // nil before the first read
}

func (c *backupRunsCopy) read(ctx context.Context) (watch.BackupRuns, error) {
	// Read the version before the runs. If the runs change in between, the stored version is then too old, and the next call fetches them
	// again.
	version, err := c.readVersion(ctx)
	if err != nil {
		return watch.BackupRuns{}, err
	}
	if c.runs == nil || version != c.version {
		runs, err := c.readRuns(ctx)
		if err != nil {
			return watch.BackupRuns{}, err
		}
		c.version = version
		c.runs = &runs
	}
	return *c.runs, nil
}

// trackBackups updates the tracker until ctx ends.
func trackBackups(ctx context.Context, tracker *watch.BackupTracker, log *slog.Logger) {
	reads := source.NewChangeLog(log, "cannot check for failed backups", "failed backups are checked again")
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, backupsInterval) {
		if err := tracker.Update(ctx, watch.NodeTime()); ctx.Err() == nil {
			reads.Report(err)
		}
	}
}
