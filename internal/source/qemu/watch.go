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

// watchedFactor multiplies the time between two listings while inotify watches the directory. Listings are only a fallback then.
const watchedFactor = 8

// A dirWatcher reports the changes in a directory: at once through inotify, and by regular listings in case inotify misses them.
type dirWatcher struct {
	dir        string
	interval   time.Duration // between two listings while dir is not watched
	log        *slog.Logger
	newWatcher func() (*fsnotify.Watcher, error)

	// list reads the whole directory, and so finds the changes that inotify has not reported. watched says whether inotify watches the
	// directory at the moment.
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
			_ = w.list(false) // list logs its errors itself, and the next attempt already comes after the short interval
			w.follow(ctx, nil, nil, w.interval)
		}
		return
	}
	defer inotify.Close()

	for ctx.Err() == nil {
		err := inotify.Add(w.dir) // repeated in each round, because the directory may have been created or replaced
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

// follow passes events to w.changed. It returns when a new listing is needed: interval has passed, events may have been lost, the
// directory itself has changed, or w.changed asks for it.
func (w *dirWatcher) follow(ctx context.Context, events <-chan fsnotify.Event, failures <-chan error, interval time.Duration) {
	due := time.NewTimer(interval)
	defer due.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-due.C:
			return
		case <-failures: // for example, the kernel's event queue has overflowed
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
