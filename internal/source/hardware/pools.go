package hardware

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	poolInterval = time.Minute
	poolTimeout  = 15 * time.Second // the time limit for reading the ZFS pools, and that for reading the thin pools
)

// Pools are the local storage pools of a node.
type Pools struct {
	Root RootState // from a RootReader; a PoolReader leaves it unknown

	Node   string
	ReadAt time.Time // zero before the first reading, and if a part could not be read
	ZFS    []ZFSPool
	Thin   []ThinPool
}

// A ZFSPool is an imported pool.
type ZFSPool struct {
	Name  string
	State string // online, degraded, suspended, faulted, …
}

// A ThinPool is an active thin pool of LVM.
type ThinPool struct {
	Name                        string // pve/data
	MetadataUsed, MetadataTotal uint64 // in blocks; both are 0 if the pool no longer reports them
	Failed                      bool   // the pool has failed, or its metadata needs a repair or is read-only
}

// A PoolReader reads the pools regularly. It asks only the kernel and does not run zpool or lvs, because these programs block while a
// disk hangs.
type PoolReader struct {
	node    string
	root    string // the root of the file system: "/", except in tests
	dmsetup string
	zfs     *source.Flight[[]ZFSPool]
	thin    *source.Flight[[]ThinPool]
	last    atomic.Pointer[poolResult]
}

type poolResult struct {
	pools Pools
	err   error
}

// NewPoolReader returns a PoolReader for this node.
func NewPoolReader(node string) *PoolReader {
	r := &PoolReader{
		node:    node,
		root:    "/",
		dmsetup: "dmsetup",
		zfs:     source.NewFlight[[]ZFSPool](source.NewStats("ZFS", nil), poolTimeout),
		thin:    source.NewFlight[[]ThinPool](source.NewStats("dmsetup", nil), poolTimeout),
	}
	r.last.Store(&poolResult{})
	return r
}

// Pools returns the pools of the last reading. If it also returns an error, the result has only the pools that could be read.
func (r *PoolReader) Pools(context.Context) (Pools, error) {
	last := r.last.Load()
	return last.pools, last.err
}

// Run reads the pools until ctx ends.
func (r *PoolReader) Run(ctx context.Context) {
	for ; ctx.Err() == nil; _ = wait.Sleep(ctx, poolInterval) {
		pools, err := r.read(ctx)
		r.last.Store(&poolResult{pools: pools, err: err})
	}
}

func (r *PoolReader) read(ctx context.Context) (Pools, error) {
	zfs, zfsErr := r.zfs.Do(ctx, r.readZFS)
	thin, thinErr := r.thin.Do(ctx, r.readThin)
	pools := Pools{Node: r.node, ZFS: zfs, Thin: thin}
	if err := errors.Join(zfsErr, thinErr); err != nil {
		return pools, err
	}
	pools.ReadAt = time.Now()
	return pools, nil
}

// readZFS reads the state of each pool from /proc/spl/kstat/zfs. The ZFS module takes no lock for these files, so they can be read even
// for a suspended pool.
func (r *PoolReader) readZFS() ([]ZFSPool, error) {
	dir := filepath.Join(r.root, "proc/spl/kstat/zfs")
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // the module is not loaded
	}

	errs := []error{err}
	var pools []ZFSPool
	for _, e := range entries {
		if !e.IsDir() || strings.HasPrefix(e.Name(), "$") { // $import exists while zpool looks for pools
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, e.Name(), "state"))
		state := strings.ToLower(strings.TrimSpace(string(text)))
		switch {
		case errors.Is(err, fs.ErrNotExist): // the pool has just been exported
		case err != nil:
			errs = append(errs, err)
		case state == "":
			errs = append(errs, fmt.Errorf("pool %s has no state", e.Name()))
		default:
			pools = append(pools, ZFSPool{Name: e.Name(), State: state})
		}
	}

	if err := errors.Join(errs...); err != nil {
		return pools, fmt.Errorf("read the ZFS pools: %w", err)
	}
	return pools, nil
}

// hasThinPool reports whether a thin pool is active. It looks for the metadata volume, NAME_tmeta, that each active thin pool has.
func (r *PoolReader) hasThinPool() (bool, error) {
	dir := filepath.Join(r.root, "sys/block")
	devices, err := namesIn(dir, "dm-")
	for _, device := range devices {
		name, nameErr := os.ReadFile(filepath.Join(dir, device, "dm/name"))
		if strings.HasSuffix(strings.TrimSpace(string(name)), "_tmeta") {
			return true, nil
		}
		if !errors.Is(nameErr, fs.ErrNotExist) { // a device that has just been removed is no error
			err = cmp.Or(err, nameErr)
		}
	}
	if err != nil {
		return false, fmt.Errorf("look for thin pools: %w", err)
	}
	return false, nil
}

// readThin runs dmsetup if there is a thin pool.
func (r *PoolReader) readThin() ([]ThinPool, error) {
	if found, err := r.hasThinPool(); !found {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), poolTimeout)
	defer cancel()
	// Without --noflush, the kernel would first write the pool's metadata to the disk, and block if the disk hangs.
	out, err := exec.CommandContext(ctx, r.dmsetup, "status", "--target", "thin-pool", "--noflush").Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %s", err, strings.Join(strings.Fields(string(exit.Stderr)), " "))
	}
	if err != nil {
		return nil, fmt.Errorf("read the thin pools with dmsetup (run the exporter as root, with the unit quorate.service of this version): %w", err)
	}
	return parseThinPools(string(out))
}

// parseThinPools reads lines of this form, which the kernel describes in thin-provisioning.rst:
//
//	NAME: START LENGTH thin-pool TRANSACTION USED/TOTAL_METADATA USED/TOTAL_DATA HELD_ROOT ro|rw|out_of_data_space … needs_check|- …
//	NAME: START LENGTH thin-pool Fail|Error
func parseThinPools(text string) ([]ThinPool, error) {
	var pools []ThinPool
	var errs []error
	for line := range strings.Lines(text) {
		const nameField, targetField, stateField, metadataField, modeField = 0, 3, 4, 5, 8
		fields := strings.Fields(line)
		if len(fields) <= stateField || fields[targetField] != "thin-pool" {
			continue // for example "No devices found"
		}

		p := ThinPool{Name: volumeName(strings.TrimSuffix(fields[nameField], ":"))}
		if fields[stateField] == "Fail" || fields[stateField] == "Error" {
			p.Failed = true
			pools = append(pools, p)
			continue
		}

		if len(fields) <= modeField {
			errs = append(errs, fmt.Errorf("the status of thin pool %s is incomplete: %q", p.Name, line))
			continue
		}
		if _, err := fmt.Sscanf(fields[metadataField], "%d/%d", &p.MetadataUsed, &p.MetadataTotal); err != nil {
			errs = append(errs, fmt.Errorf("the status of thin pool %s has no size of the metadata: %q", p.Name, line))
			continue
		}
		p.Failed = fields[modeField] == "ro" || slices.Contains(fields[modeField+1:], "needs_check")
		pools = append(pools, p)
	}
	return pools, errors.Join(errs...)
}

// volumeName converts a device-mapper name such as my--vg-data-tpool into GROUP/VOLUME, here my-vg/data. LVM joins the parts of such a
// name with a hyphen, and doubles each hyphen inside a part.
func volumeName(mapped string) string {
	parts := strings.Split(strings.ReplaceAll(mapped, "--", "/"), "-") // "/" stands in for a doubled hyphen during the split
	if len(parts) < 2 {
		return mapped
	}
	return strings.ReplaceAll(parts[0], "/", "-") + "/" + strings.ReplaceAll(parts[1], "/", "-")
}
