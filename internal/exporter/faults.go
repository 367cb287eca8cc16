package exporter

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/wait"
)

// faultsInterval is how often the corosync membership is read, and how often changes of the fault tracker are saved.
const faultsInterval = time.Second

// stateFile returns a handler that opens a file in the state directory and passes the open file to the web process. That process cannot
// open the file itself, because it has no access to the directory.
func (f *Config) stateFile(name string) privsep.Handler {
	return privsep.Handler{Read: func(context.Context) (any, error) {
		if f.StateDir == "" {
			return nil, errors.New("no state directory is set")
		}
		if err := os.MkdirAll(f.StateDir, 0o700); err != nil {
			return nil, err
		}
		return openStateFile(filepath.Join(f.StateDir, name))
	}}
}

// openStateFile opens or creates a file for reading and writing. If that fails, as on a read-only file system, it opens the file for
// reading only: the saved state can then be loaded, but each save fails.
func openStateFile(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err == nil {
		return file, nil
	}
	if readable, readErr := os.Open(path); readErr == nil {
		return readable, nil
	}
	return nil, err
}

// openFaults starts the fault tracker. If its state files cannot be read or written, the tracker works from memory.
func (f *Config) openFaults(ctx context.Context, s *Sources, root *privsep.Client, log *slog.Logger) {
	files := newTwinFiles(root, openFaults0, openFaults1)
	var saved []byte
	var loadErr error
	if f.StateDir != "" {
		saved, loadErr = files.load(ctx)
	}
	tracker, err := faults.New(saved, time.Now())
	if err = errors.Join(loadErr, err); err != nil {
		log.Warn("cannot read all saved faults; the time and the guests of an earlier loss of a node may be unknown", "dir", f.StateDir, "err", err)
	}

	s.Faults = tracker
	if f.StateDir != "" {
		s.Loop(func(ctx context.Context) error {
			saveFaults(ctx, tracker, files, log.With("dir", f.StateDir))
			return nil
		})
	}
	if s.Corosync != nil && s.remote == nil {
		s.Loop(func(ctx context.Context) error { watchRing(ctx, tracker, root); return nil })
	}
}

// watchRing passes the corosync membership to the tracker until ctx ends. It ignores errors, because the collector corosync reports them.
func watchRing(ctx context.Context, tracker *faults.Tracker, root *privsep.Client) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, faultsInterval) {
		if ring, err := call[corosync.Snapshot](ctx, root, readRing); err == nil {
			tracker.ObserveRing(time.Now(), ring)
		}
	}
}

// saveFaults saves each change until ctx ends.
func saveFaults(ctx context.Context, tracker *faults.Tracker, files *twinFiles, log *slog.Logger) {
	defer files.close()
	problems := source.NewChangeLog(log, "cannot save the faults; they are forgotten at the next restart", "the faults are saved again")

	var saved uint64
	for ctx.Err() == nil {
		_ = wait.Sleep(ctx, faultsInterval) // if ctx ends here, this iteration still saves the last change
		changes := tracker.Changes()
		if changes == saved {
			continue
		}

		data, err := tracker.Memory()
		if err == nil {
			err = files.save(ctx, data)
		}
		if err == nil {
			saved = changes
		}
		tracker.SetUnsaved(err != nil)
		problems.Report(err)
	}
}
