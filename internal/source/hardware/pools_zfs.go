package hardware

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/source"
)

// zfsStats has a directory for each imported pool.
const zfsStats = "proc/spl/kstat/zfs"

// A ZFSPool is an imported pool.
type ZFSPool struct {
	Name   string
	State  string // online, degraded, suspended, faulted, …
	Errors ZFSErrors
	Space  Space // of the pool's root dataset
}

// ZFSErrors are the errors in `zpool status`.
type ZFSErrors struct {
	Known                 bool
	Read, Write, Checksum uint64 // the highest counter of any device, since the import or `zpool clear`
	Data                  uint64 // damage that ZFS could not repair
}

// IsFull reports whether writes that need new space fail. A little space can be available then, because ZFS also counts the
// writes that are not yet on the disks.
func (p ZFSPool) IsFull() bool {
	const unusableBytes = 32 << 20
	return p.Space.Available < min(unusableBytes, p.Space.Size()/100)
}

// readZFS reads the states of all pools, and the errors and the space of those that work.
func (r *PoolReader) readZFS(ctx context.Context) ([]ZFSPool, error) {
	pools, statesErr := r.zfs.Do(ctx, r.readZFSStates)

	var working []*ZFSPool
	for i, p := range pools {
		if p.State != "online" && p.State != "degraded" {
			continue // for a suspended pool, zpool and zfs can block until its disks are back
		}
		if r.zfsDetails[p.Name] == nil {
			r.zfsDetails[p.Name] = source.NewFlight[ZFSPool](source.NewStats("ZFS", nil), r.limit)
		}
		working = append(working, &pools[i])
	}

	detailsErr := parallel.Each(working, func(p *ZFSPool) error { return r.addZFSDetails(ctx, p) })
	return pools, errors.Join(statesErr, detailsErr)
}

// readZFSStates reads the state of each pool from /proc/spl/kstat/zfs. The ZFS module takes no lock for these files, so they can be read even
// for a suspended pool.
func (r *PoolReader) readZFSStates() ([]ZFSPool, error) {
	dir := filepath.Join(r.root, zfsStats)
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

// addZFSDetails adds the errors and the space to a pool. While a program for this pool hangs, it starts no other.
func (r *PoolReader) addZFSDetails(ctx context.Context, p *ZFSPool) error {
	name := p.Name
	details, err := r.zfsDetails[name].Do(ctx, func() (ZFSPool, error) { return r.readZFSDetails(name) })
	p.Errors = details.Errors
	p.Space = details.Space
	if err != nil {
		return fmt.Errorf("read ZFS pool %s: %w", name, err)
	}
	return nil
}

// readZFSDetails reads what the module does not have in /proc. It parses text, because JSON needs OpenZFS 2.3.
func (r *PoolReader) readZFSDetails(name string) (p ZFSPool, err error) {
	status, err := r.output("zpool", "status", "-p", name)
	if err != nil {
		return p, err
	}
	if p.Errors, err = parseZFSErrors(status); err != nil {
		return p, err
	}

	// The free space in `zpool list` is no substitute: it includes parity, reservations and the reserve of ZFS.
	list, err := r.output("zfs", "list", "-Hp", "-o", "used,available", name)
	if err != nil {
		return p, err
	}
	var space Space
	if _, err := fmt.Sscan(list, &space.Used, &space.Available); err != nil {
		return p, fmt.Errorf("zfs list has no used and available bytes: %q", list)
	}
	p.Space = space
	return p, nil
}

// parseZFSErrors reads the output of `zpool status -p` for one pool. A table of devices follows the line "config:", and the
// line "errors:" ends it.
func parseZFSErrors(status string) (ZFSErrors, error) {
	_, config, _ := strings.Cut(status, "\nconfig:\n")
	table, summary, _ := strings.Cut(config, "\nerrors: ")

	var e ZFSErrors
	for line := range strings.Lines(table) {
		var device, state string
		var read, write, checksum uint64
		if _, err := fmt.Sscan(line, &device, &state, &read, &write, &checksum); err != nil {
			continue // a heading, or a spare
		}
		e.Known = true
		e.Read = max(e.Read, read)
		e.Write = max(e.Write, write)
		e.Checksum = max(e.Checksum, checksum)
	}
	if !e.Known {
		return ZFSErrors{}, errors.New("zpool status lists no devices")
	}

	if strings.HasPrefix(summary, "No known data errors") {
		return e, nil
	}
	if _, err := fmt.Sscanf(summary, "%d data errors", &e.Data); err != nil {
		return ZFSErrors{}, fmt.Errorf("zpool status has no number of data errors: %q", summary)
	}
	return e, nil
}
