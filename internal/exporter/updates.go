package exporter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/boot/kernels"
)

const (
	// updatesFile is a JSON list of the packages with an update. Proxmox VE writes it every day.
	updatesFile = "/var/lib/pve-manager/pkgupdates"
	// packagesFile changes whenever a package is installed or removed.
	packagesFile = "/var/lib/dpkg/status"
	// maxUpdatesAge is the age up to which updatesFile counts. Proxmox VE keeps the old file if `apt-get update` fails,
	// for example with an enterprise repository and no subscription.
	maxUpdatesAge = 3 * 24 * time.Hour
)

// updatesReader returns a function that calls countUpdates.
func updatesReader(updates, packages string) func(context.Context) (int, bool, error) {
	return systemDiskReader("the list of updates", func() (int, bool, error) { return countUpdates(updates, packages) })
}

// rebootReader returns a function that reports whether a reboot of this node is pending.
func rebootReader() func(context.Context) (bool, bool, error) {
	return systemDiskReader("the list of kernels", func() (bool, bool, error) { return kernels.RebootPending("/") })
}

// systemDiskReader returns a function that calls read. It returns when its context ends, even if the system disk hangs.
func systemDiskReader[T any](what string, read func() (value T, known bool, err error)) func(context.Context) (T, bool, error) {
	type result struct {
		value T
		known bool
	}
	calls := source.NewFlight[result](source.NewStats(what, nil), 0)
	return func(ctx context.Context) (T, bool, error) {
		r, err := calls.Do(ctx, func() (result, error) {
			value, known, err := read()
			return result{value, known}, err
		})
		return r.value, r.known, err
	}
}

// countUpdates returns the number of packages with an update. known is false if the list of updates does not exist, if it is too old,
// or if packages were installed or removed after it was written.
func countUpdates(updates, packages string) (n int, known bool, err error) {
	list, err := os.Stat(updates)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	installed, err := os.Stat(packages)
	if err != nil {
		return 0, false, err
	}
	if installed.ModTime().After(list.ModTime()) || time.Since(list.ModTime()) > maxUpdatesAge {
		return 0, false, nil
	}

	text, err := source.ReadFile(updates)
	if err != nil {
		return 0, false, err
	}
	var all []struct{}
	if err := json.Unmarshal(text, &all); err != nil {
		return 0, false, fmt.Errorf("%s: %w", updates, err)
	}
	return len(all), true, nil
}
