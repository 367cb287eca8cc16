package hardware

import (
	"path/filepath"
	"slices"
	"strconv"
	"time"
)

// ioErrorRetention is the time without a new I/O error after which the count of a disk is 0 again. The alert DiskErrors
// lasts as long for the errors that SMART reports.
const ioErrorRetention = 7 * 24 * time.Hour

// KernelErrors are the failed reads and writes that the kernel has logged in this boot.
type KernelErrors struct {
	Current bool   // the last attempt to read the log has succeeded
	Boot    string // the ID of the boot
	Booted  time.Time
	Uptimes map[string][]time.Duration // the time of each error, by the name of the block device
}

// An ioErrorCount has the recent I/O errors of a disk. It is stored with the disk, so that a reboot does not end them.
type ioErrorCount struct {
	Count int       `json:"count"`
	Last  time.Time `json:"last,omitzero"`
	// Boot and Uptime identify the last error that was seen. After a restart, the exporter reads the same log again.
	Boot   string        `json:"boot"`
	Uptime time.Duration `json:"uptime"`
}

// An ioError is one failed read or write.
type ioError struct {
	boot   string
	uptime time.Duration
	at     time.Time
}

// ioErrorsOf returns the errors of a disk, oldest first. An error from before udev found the disk is left out, because
// it belongs to an earlier disk with the same name.
func (r *DiskReader) ioErrorsOf(disk string, logged KernelErrors) (all []ioError) {
	dirs, _ := r.blockDevices(disk) // findUse reports this error
	for name, uptimes := range logged.Uptimes {
		dir := filepath.Join(r.root, "sys/block", nvmePath.ReplaceAllLiteralString(name, "n"))
		if !slices.Contains(dirs, dir) {
			continue
		}

		foundAt, _ := strconv.ParseInt(r.udev(readText(dir, "dev"))[udevFoundAt], 10, 64)
		for _, uptime := range uptimes {
			if uptime.Microseconds() >= foundAt {
				all = append(all, ioError{boot: logged.Boot, uptime: uptime, at: logged.Booted.Add(uptime)})
			}
		}
	}

	slices.SortFunc(all, func(a, b ioError) int { return a.at.Compare(b.at) })
	return all
}

// hasHarmlessErrors reports whether I/O errors of the device are normal. A LUN has them on each path that is on
// standby, and an unused card reader or virtual drive when its medium is removed.
func (p probe) hasHarmlessErrors() bool {
	isRemovable := p.usb || p.State == DiskVirtual
	isUnusedDrive := isRemovable && p.Use == ""
	return p.remote || isUnusedDrive
}

// update counts the errors of a probe that are new.
func (c *ioErrorCount) update(p probe, now time.Time) {
	if now.Sub(c.Last) > ioErrorRetention {
		c.Count = 0
	}

	for _, e := range p.ioErrors {
		if e.boot == c.Boot && e.uptime <= c.Uptime {
			continue
		}
		c.Boot = e.boot
		c.Uptime = e.uptime
		if !p.hasHarmlessErrors() && now.Sub(e.at) <= ioErrorRetention {
			c.Count++
			c.Last = e.at
		}
	}
}
