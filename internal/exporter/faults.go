package exporter

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorate/quorate/internal/cluster/faults"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/exporter/store"
	remoteapi "github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/wait"
)

// faultsInterval is how often the corosync membership is read.
const faultsInterval = time.Second

// noteInterval is the shortest time between two writes of the running requests. Each write takes a whole block of the disk, so the nodes of
// a round should share it.
const noteInterval = 100 * time.Millisecond

const unreadFaults = "cannot read all saved faults; the time and the guests of an earlier loss of a node may be unknown"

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

// oldStateFile is like stateFile, for a file that only earlier releases write. One that does not exist is empty.
func (f *Config) oldStateFile(name string) privsep.Handler {
	return privsep.Handler{Read: func(context.Context) (any, error) {
		file, err := os.Open(filepath.Join(f.StateDir, name))
		if errors.Is(err, fs.ErrNotExist) {
			return os.Open(os.DevNull)
		}
		return file, err
	}}
}

// openStore gives the sources their saved state, and starts the loop that saves it. If the state files cannot be read or written, the
// sources work from memory.
func (f *Config) openStore(ctx context.Context, s *Sources, root *privsep.Client, log *slog.Logger) *store.Store {
	log = log.With("dir", f.StateDir)
	files := newTwinFiles(root, openFaults0, openFaults1)
	var saved []byte
	var loadErr error
	if f.StateDir != "" {
		saved, loadErr = files.load(ctx)
	}

	kept, err := store.Open(saved)
	if f.StateDir != "" {
		loadErr = errors.Join(loadErr, keepNote(ctx, kept, newTwinFiles(root, openRequests0, openRequests1)))
	}
	if cluster, isRemote := s.remote.(*remoteapi.Cluster); isRemote && f.StateDir != "" {
		kept = s.stateOfCluster(ctx, kept, cluster, log)
	}
	if f.StateDir != "" {
		// The files stay open until the process ends, because a source can save while it stops.
		kept.SaveWith(func(data []byte) error { return files.save(context.WithoutCancel(ctx), data) })
		problems := source.NewChangeLog(log, "cannot save the faults; they are forgotten at the next restart", "the faults are saved again")
		s.Loop(func(ctx context.Context) error {
			kept.Run(ctx, func(err error) { problems.Report(err) })
			return nil
		})
	}

	if err = errors.Join(loadErr, err, kept.Continue(&s.Sources, time.Now)); err != nil {
		log.Warn(unreadFaults, "err", err)
	}
	return kept
}

// keepNote gives the store the files of its note.
func keepNote(ctx context.Context, kept *store.Store, files *twinFiles) error {
	saved, err := files.load(ctx)

	ctx = context.WithoutCancel(ctx)
	pace := rate.NewLimiter(rate.Every(noteInterval), 1)
	kept.KeepNote(saved, func(data []byte) error {
		_ = pace.Wait(ctx) // fails only if ctx ends
		return files.save(ctx, data)
	})

	if err != nil {
		return fmt.Errorf("the running requests: %w", err)
	}
	return nil
}

// openFaults starts the fault tracker.
func (f *Config) openFaults(s *Sources, kept *store.Store, root *privsep.Client, log *slog.Logger) {
	tracker, err := kept.NewTracker(time.Now())
	if err != nil {
		log.Warn(unreadFaults, "dir", f.StateDir, "err", err)
	}

	s.Faults = tracker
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
