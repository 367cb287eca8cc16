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

// backupsEvery is the interval at which the tracker gets the backup tasks that the root process has read.
const backupsInterval = 5 * time.Second

// openBackups starts the tracker of failed backups. It also works if its files do not.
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

	client, err := f.PVE.Client(ctx, root, log) // its own, so that an error of another node does not count for the API of this one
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

// A backupRunsCopy gets the backup tasks from the root process only if they have changed. It is not safe for concurrent use.
type backupRunsCopy struct {
	readVersion func(context.Context) (uint64, error)
	readRuns    func(context.Context) (watch.BackupRuns, error)

	version uint64
	runs    *watch.BackupRuns // nil before the first read
}

func (c *backupRunsCopy) read(ctx context.Context) (watch.BackupRuns, error) {
	version, err := c.readVersion(ctx) // first, so that a change during the read causes another one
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
