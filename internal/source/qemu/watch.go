package qemu

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/fsnotify/fsnotify"
)

// watchedFactor is by how much the time between two listings is longer while inotify reports the changes.
const watchedFactor = 8

// A dirWatcher reports the changes in a directory at once.
type dirWatcher struct {
	dir        string
	interval   time.Duration // between two listings while dir is not watched
	log        *slog.Logger
	newWatcher func() (*fsnotify.Watcher, error)

	// list reads the whole directory, and so finds the changes that inotify has not reported. watched says whether it
	// reports the next ones.
	list func(watched bool) error
	// changed gets an event about a file, and returns whether list must be called now.
	changed func(fsnotify.Event) bool

	warned bool
}

// run calls list and changed, one at a time, until ctx ends.
func (w *dirWatcher) run(ctx context.Context) {
	inotify, err := w.newWatcher()
	if err != nil {
		w.warn(err)
		for ctx.Err() == nil {
			_ = w.list(false) // the interval is already short
			w.follow(ctx, nil, nil, w.interval)
		}
		return
	}
	defer inotify.Close()

	for ctx.Err() == nil {
		err := inotify.Add(w.dir) // each time, because the directory can be new
		watched := err == nil
		if !watched && !errors.Is(err, fs.ErrNotExist) {
			w.warn(err)
		}

		interval := w.interval
		if err := w.list(watched); err == nil && watched {
			interval *= watchedFactor
		}
		w.follow(ctx, inotify.Events, inotify.Errors, interval)
	}
}

// follow reports events until the next listing is due, or until events may have been lost.
func (w *dirWatcher) follow(ctx context.Context, events <-chan fsnotify.Event, failures <-chan error, interval time.Duration) {
	due := time.NewTimer(interval)
	defer due.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-due.C:
			return
		case <-failures: // the queue of the kernel was full
			return
		case e := <-events:
			if e.Name == filepath.Clean(w.dir) || w.changed(e) {
				return
			}
		}
	}
}

func (w *dirWatcher) warn(err error) {
	if !w.warned {
		w.warned = true
		w.log.Warn("cannot watch a directory, so migrations are found later: check the sysctls fs.inotify.max_user_*",
			"dir", w.dir, "err", err)
	}
}
