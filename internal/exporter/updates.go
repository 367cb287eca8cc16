package exporter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/quorate/quorate/internal/source"
)

const (
	// updatesFile is a JSON list of the packages with an update. Proxmox VE writes it every day.
	updatesFile = "/var/lib/pve-manager/pkgupdates"
	// packagesFile changes whenever a package is installed or removed.
	packagesFile = "/var/lib/dpkg/status"
)

// updatesReader returns a function that calls countUpdates. The function returns when its context ends, even if the system disk hangs.
func updatesReader(updates, packages string) func(context.Context) (int, bool, error) {
	type count struct {
		n     int
		known bool
	}
	calls := source.NewFlight[count](source.NewStats("the list of updates", nil), 0)
	return func(ctx context.Context) (int, bool, error) {
		c, err := calls.Do(ctx, func() (count, error) {
			n, known, err := countUpdates(updates, packages)
			return count{n, known}, err
		})
		return c.n, c.known, err
	}
}

// countUpdates returns the number of packages with an update. known is false if the list of updates does not exist, or if it is outdated
// because packages were installed or removed after it was written.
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
	if installed.ModTime().After(list.ModTime()) {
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
