package qemu

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/fsnotify/fsnotify"
)

// DefaultDir has the monitor sockets of Proxmox VE, VMID.qmp.
const DefaultDir = "/var/run/qemu-server"

// watchedFactor is by how much the time between two listings is longer while inotify reports the changes.
const watchedFactor = 8

// vmidOf returns the VM of a monitor socket.
func vmidOf(name string) (vmid int, ok bool) {
	digits, ok := strings.CutSuffix(filepath.Base(name), ".qmp")
	n, err := strconv.ParseUint(digits, 10, 31)
	return int(n), ok && err == nil && strconv.FormatUint(n, 10) == digits
}

// sockets returns the VMs that have a monitor socket in dir. Proxmox VE creates dir when the first VM starts.
func sockets(dir string) ([]int, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the QEMU monitor sockets (run the exporter as root, or set --qmp.dir): %w", err)
	}
	var vmids []int
	for _, e := range entries {
		if id, ok := vmidOf(e.Name()); ok {
			vmids = append(vmids, id)
		}
	}
	return vmids, nil
}

// A socketWatcher reports new and removed monitor sockets at once. The target of a small guest exists for only 100 ms
// before the guest is paused, and a listing would often miss this time.
type socketWatcher struct {
	dir        string
	interval   time.Duration // between two listings while dir is not watched
	log        *slog.Logger
	newWatcher func() (*fsnotify.Watcher, error)

	list    func() // finds the changes that inotify has not reported
	created func(vmid int)
	removed func(vmid int)

	warned bool
}

// run calls list, created and removed, one at a time, until ctx ends.
func (w *socketWatcher) run(ctx context.Context) {
	inotify, err := w.newWatcher()
	if err != nil {
		w.warn(err)
		for ctx.Err() == nil {
			w.list()
			w.follow(ctx, nil, nil, w.interval)
		}
		return
	}
	defer inotify.Close()
	for ctx.Err() == nil {
		interval := w.interval
		if err := inotify.Add(w.dir); err == nil { // each time, because the directory can be new
			interval *= watchedFactor
		} else if !errors.Is(err, fs.ErrNotExist) {
			w.warn(err)
		}
		w.list()
		w.follow(ctx, inotify.Events, inotify.Errors, interval)
	}
}

// follow reports events until the next listing is due, or until events may have been lost.
func (w *socketWatcher) follow(ctx context.Context, events <-chan fsnotify.Event, failures <-chan error, interval time.Duration) {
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
			gone := e.Has(fsnotify.Remove) || e.Has(fsnotify.Rename)
			vmid, isSocket := vmidOf(e.Name)
			switch {
			case gone && e.Name == filepath.Clean(w.dir):
				return
			case isSocket && gone:
				w.removed(vmid)
			case isSocket && e.Has(fsnotify.Create):
				w.created(vmid)
			}
		}
	}
}

func (w *socketWatcher) warn(err error) {
	if !w.warned {
		w.warned = true
		w.log.Warn("cannot watch the QEMU monitor sockets, so new VMs are found later: check the sysctls fs.inotify.max_user_*",
			"dir", w.dir, "err", err)
	}
}
