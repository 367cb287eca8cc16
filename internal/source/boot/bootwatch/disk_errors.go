package bootwatch

import (
	"slices"
	"time"
)

// maxDiskErrors is the number of errors that are kept for each device. The kernel logs at most 600 in five minutes.
const maxDiskErrors = 1000

// DiskErrors are the failed reads and writes that the kernel has logged in this boot.
type DiskErrors struct {
	Current bool   // the last attempt to read the journal has succeeded
	Boot    string // the ID of the boot
	Booted  time.Time
	Uptimes map[string][]time.Duration // the times of the last errors, oldest first, by the name of the block device
}

// DiskErrors returns the errors up to the last Update. It is safe for concurrent use. The result must not be changed.
func (w *Watch) DiskErrors() DiskErrors { return w.last.Load().diskErrors }

// addDiskError adds an error, unless it is known: after a failure of journalctl, entries are read a second time.
func (w *Watch) addDiskError(device string, uptime time.Duration) {
	known := w.diskErrors[device]
	if len(known) > 0 && uptime <= slices.Max(known) {
		return
	}

	known = append(known, uptime)
	w.diskErrors[device] = known[max(len(known)-maxDiskErrors, 0):]
}
