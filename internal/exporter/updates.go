package exporter

import (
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
