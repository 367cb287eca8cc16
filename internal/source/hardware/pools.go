package hardware

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	poolInterval     = 15 * time.Second
	poolTimeout      = 15 * time.Second // the time limit for each part of a reading
	firstReadingWait = 2 * time.Second  // shorter than source.StuckAfter
)

// Pools are the local storage pools of a node, and the space of its root file system.
type Pools struct {
	Node      string
	ReadAt    time.Time // zero if a part could not be read
	ZFS       []ZFSPool
	Thin      []ThinPool
	Arrays    []Array
	ZFSCache  ZFSCache
	RootSpace Space
	Root      RootState // from a RootReader; a PoolReader leaves it unknown
}

// Space is the used and the available space in bytes. Reserved space is in neither. Both are 0 if they are unknown.
type Space struct{ Used, Available uint64 }

// Size returns the number of bytes that can be used.
func (s Space) Size() uint64 { return s.Used + s.Available }

// A PoolReader reads the pools regularly. Their states come from the kernel and not from zpool, lvs or mdadm, because these
// programs block while a disk hangs. Each part of a reading has its own Flight, so a part that hangs costs only its values.
type PoolReader struct {
	node     string
	root     string        // the root of the file system: "/", except in tests
	programs string        // the prefix of the paths of programs: "", except in tests
	limit    time.Duration // the time limit of a program

	zfs        *source.Flight[[]ZFSPool]
	zfsDetails map[string]*source.Flight[ZFSPool] // by the name of the pool
	thin       *source.Flight[[]ThinPool]
	arrays     *source.Flight[[]Array]
	rootSpace  *source.Flight[Space]

	builtArrays map[string]bool // the UUIDs of the md arrays that were seen after their first sync
	firstRead   chan struct{}   // closed when last is set
	last        atomic.Pointer[poolResult]
}

type poolResult struct {
	pools Pools
	err   error
}

// NewPoolReader returns a PoolReader for this node.
func NewPoolReader(node string) *PoolReader {
	return &PoolReader{
		node:        node,
		root:        "/",
		limit:       poolTimeout,
		zfs:         source.NewFlight[[]ZFSPool](source.NewStats("ZFS", nil), poolTimeout),
		zfsDetails:  map[string]*source.Flight[ZFSPool]{},
		thin:        source.NewFlight[[]ThinPool](source.NewStats("dmsetup", nil), poolTimeout),
		arrays:      source.NewFlight[[]Array](source.NewStats("md", nil), poolTimeout),
		rootSpace:   source.NewFlight[Space](source.NewStats("the root file system", nil), poolTimeout),
		builtArrays: map[string]bool{},
		firstRead:   make(chan struct{}),
	}
}

// Pools returns the pools of the last reading. If it also returns an error, the result has only what could be read.
// It waits briefly for the first reading, because an empty list would look like a node without faults.
func (r *PoolReader) Pools(ctx context.Context) (Pools, error) {
	ctx, cancel := context.WithTimeout(ctx, firstReadingWait)
	defer cancel()

	select {
	case <-r.firstRead:
		last := r.last.Load()
		return last.pools, last.err
	case <-ctx.Done():
		return Pools{}, fmt.Errorf("the first reading of the local pools has not ended (try again in a minute): %w", ctx.Err())
	}
}

// Run reads the pools until ctx ends.
func (r *PoolReader) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, poolInterval) {
		pools, err := r.read(ctx)
		previous := r.last.Swap(&poolResult{pools: pools, err: err})
		if previous == nil {
			close(r.firstRead)
		}
	}
}

func (r *PoolReader) read(ctx context.Context) (Pools, error) {
	pools := Pools{Node: r.node, ZFSCache: r.readZFSCache()}
	var zfsErr, thinErr, arraysErr, rootErr error
	var parts sync.WaitGroup
	parts.Go(func() { pools.ZFS, zfsErr = r.readZFS(ctx) })
	parts.Go(func() { pools.Thin, thinErr = r.thin.Do(ctx, r.readThin) })
	parts.Go(func() { pools.Arrays, arraysErr = r.arrays.Do(ctx, r.readArrays) })
	parts.Go(func() { pools.RootSpace, rootErr = r.rootSpace.Do(ctx, r.readRootSpace) })
	parts.Wait()

	if err := errors.Join(zfsErr, thinErr, arraysErr, rootErr); err != nil {
		return pools, err
	}
	pools.ReadAt = time.Now()
	return pools, nil
}

// readRootSpace measures the root file system as df does. Proxmox VE counts the blocks that ext4 reserves for root as free,
// but the monitor of Ceph and the pager cannot use them.
func (r *PoolReader) readRootSpace() (Space, error) {
	// The root of a container of Docker or Podman can be on another disk than that of the node.
	for _, marker := range []string{".dockerenv", "run/.containerenv"} {
		if _, err := os.Stat(filepath.Join(r.root, marker)); err == nil {
			return Space{}, nil
		}
	}

	var stat unix.Statfs_t
	if err := unix.Statfs(r.root, &stat); err != nil {
		return Space{}, fmt.Errorf("read the free space of %s: %w", r.root, err)
	}

	block := uint64(stat.Bsize)
	return Space{Used: (stat.Blocks - stat.Bfree) * block, Available: stat.Bavail * block}, nil
}

// output runs a program, and kills it at the time limit. The kill has no effect while the kernel waits for a disk, so the
// caller must run in a Flight.
func (r *PoolReader) output(program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), r.limit)
	defer cancel()

	cmd := exec.CommandContext(ctx, r.programs+program, args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	out, err := cmd.Output()
	if err == nil {
		return string(out), nil
	}

	if ctx.Err() != nil {
		return "", fmt.Errorf("%s does not answer (look for I/O errors with dmesg): %w", program, ctx.Err())
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %s", err, strings.Join(strings.Fields(string(exit.Stderr)), " "))
	}
	return "", fmt.Errorf("%s has failed (run the exporter as root, with the unit quorate.service of this version): %w", program, err)
}
