package exporter

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

// backupsInterval is how often the tracker of failed backups gets the backup tasks from the root process.
const backupsInterval = 5 * time.Second

// openBackups starts the tracker of failed backups. If its state files cannot be read or written, the tracker works from memory.
func (f *Config) openBackups(ctx context.Context, s *Sources, root *privsep.Client, log *slog.Logger) error {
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

	files := newTwinFiles(root, openBackups0, openBackups1)
	var saved []byte
	var loadErr error
	if f.StateDir != "" {
		saved, loadErr = files.load(ctx)
	}
	tracker, err := watch.NewBackupTracker(sources, saved)
	if err = errors.Join(loadErr, err); err != nil {
		log.Warn("cannot read the list of failed backups; those older than a day may be missing", "dir", f.StateDir, "err", err)
	}

	s.FailedBackups = tracker.Failed
	s.Loop(func(ctx context.Context) error { f.trackBackups(ctx, tracker, files, log); return nil })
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

// trackBackups updates the tracker and saves each change, until ctx ends.
func (f *Config) trackBackups(ctx context.Context, tracker *watch.BackupTracker, files *twinFiles, log *slog.Logger) {
	defer files.close()
	reads := source.NewChangeLog(log, "cannot check for failed backups", "failed backups are checked again")
	writes := source.NewChangeLog(log.With("dir", f.StateDir), "cannot save the list of failed backups", "the list of failed backups is saved again")

	var saved []byte
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, backupsInterval) {
		err := tracker.Update(ctx, watch.NodeTime())
		if ctx.Err() != nil {
			return
		}
		reads.Report(err)

		data, err := tracker.Memory()
		if err == nil && f.StateDir != "" && !bytes.Equal(data, saved) {
			err = files.save(ctx, data)
		}
		if err == nil {
			saved = data
		}
		writes.Report(err)
	}
}
