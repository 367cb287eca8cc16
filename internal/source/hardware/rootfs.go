package hardware

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// rootInterval is short, because the HA watchdog can reset a node a minute after its root file system has failed.
	rootInterval = 10 * time.Second
	rootTimeout  = 15 * time.Second
)

// A RootState is the state of the root file system.
type RootState int

// The states of the root file system.
const (
	RootUnknown RootState = iota // it was not read, or is not of a kind that nodes boot from, as in a container
	RootOK                       // it works; it can be full
	RootFailed                   // it is read-only, has errors, or cannot be read
)

// A RootReader reads the state of the root file system regularly. It starts no program, because none may start after a
// failure. It writes nothing, so neither a full disk nor a sandbox looks like a failure.
type RootReader struct {
	root     string // "/", except in tests
	readFile func(name string) ([]byte, error)
	flight   *source.Flight[RootState]
	last     atomic.Pointer[rootResult]
}

type rootResult struct {
	state RootState
	err   error
}

// NewRootReader returns a RootReader for this machine.
func NewRootReader() *RootReader {
	r := &RootReader{
		root:     "/",
		readFile: os.ReadFile,
		flight:   source.NewFlight[RootState](source.NewStats("the root file system", nil), rootTimeout),
	}
	r.last.Store(&rootResult{})
	return r
}

// State returns the result of the last reading.
func (r *RootReader) State() (RootState, error) {
	last := r.last.Load()
	return last.state, last.err
}

// Run reads the state until ctx ends.
func (r *RootReader) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, rootInterval) {
		state, err := r.read(ctx)
		r.last.Store(&rootResult{state: state, err: err})
	}
}

func (r *RootReader) read(ctx context.Context) (RootState, error) {
	mounts, err := readMounts(r.root, "self")
	if err != nil {
		return RootUnknown, fmt.Errorf("find the root file system: %w", err)
	}
	var top mount
	for _, m := range mounts {
		if m.point == "/" {
			top = m
		}
	}

	switch {
	case !slices.Contains([]string{"ext2", "ext3", "ext4", "xfs", "zfs", "btrfs"}, top.kind):
		return RootUnknown, nil
	case r.kernelReportsFailure(top):
		return RootFailed, nil
	}
	return r.flight.Do(ctx, r.tryRead)
}

// kernelReportsFailure reports whether /proc or /sys show that a file system has failed.
func (r *RootReader) kernelReportsFailure(m mount) bool {
	// After an error, Btrfs and the ext4 of older kernels have the option ro. The newest ext4 has one of the others.
	for _, option := range []string{"ro", "emergency_ro", "shutdown"} {
		if slices.Contains(m.options, option) {
			return true
		}
	}

	switch m.kind {
	case "ext2", "ext3", "ext4": // the count stays until fsck has repaired the file system
		count, _ := strconv.Atoi(readText(r.root, "sys/fs/ext4", m.device(r.root), "errors_count"))
		return count > 0
	case "zfs": // a dataset of a suspended pool stays writable, and each write hangs
		pool, _, _ := strings.Cut(m.source, "/")
		state := readText(r.root, "proc/spl/kstat/zfs", pool, "state")
		return slices.Contains([]string{"SUSPENDED", "FAULTED", "UNAVAIL"}, state)
	}
	return false
}

// tryRead reads a small file that each root file system has. This finds an XFS or ext4 that has shut down: its options
// can be unchanged, but it refuses even a file that is in the cache.
func (r *RootReader) tryRead() (RootState, error) {
	_, err := r.readFile(filepath.Join(r.root, "etc/passwd"))
	switch {
	case err == nil:
		return RootOK, nil
	case errors.Is(err, syscall.EIO):
		return RootFailed, nil
	case errors.Is(err, os.ErrNotExist): // a container with only this program
		return RootUnknown, nil
	}
	return RootUnknown, fmt.Errorf("check the root file system: %w", err)
}
