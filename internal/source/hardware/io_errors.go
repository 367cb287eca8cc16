package hardware

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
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

// A nameOwner is a disk that has had the name of a block device. The kernel gives a free name to the next disk, and a
// disk that was gone for a moment can return with another one.
type nameOwner struct {
	since time.Duration // the uptime at which udev found the device
	disk  *entry
}

// blockNames returns the uptime at which udev found each block device of a disk, by its name.
func (r *DiskReader) blockNames(disk string) map[string]time.Duration {
	names := map[string]time.Duration{}
	dirs, _ := r.blockDevices(disk) // findUse reports this error
	for _, dir := range dirs {
		foundAt, _ := strconv.ParseInt(r.udev(readText(dir, "dev"))[udevFoundAt], 10, 64)
		names[filepath.Base(dir)] = time.Duration(foundAt) * time.Microsecond
	}
	return names
}

// hasHarmlessErrors reports whether I/O errors of a device are normal. A LUN has them on each path that is on standby,
// and an unused card reader or virtual drive when its medium is removed.
func (r *DiskReader) hasHarmlessErrors(p probe) bool {
	isUSBWithoutHealth := p.usb && p.State != DiskOK && p.State != DiskAsleep
	isDrive := isUSBWithoutHealth || p.State == DiskVirtual
	isUnusedDrive := isDrive && p.Use == ""
	return p.remote || isUnusedDrive || r.isPathOfArray(p.Device)
}

// isPathOfArray reports whether a device is one of several paths to a LUN, as of a shared SAS array. Unlike a disk with
// two ports, such a LUN reports the state of each path.
func (r *DiskReader) isPathOfArray(device string) bool {
	holders, _ := namesIn(filepath.Join(r.root, "sys/block", device, "holders"), "dm-")
	isMultipath := slices.ContainsFunc(holders, func(holder string) bool {
		return strings.HasPrefix(readText(r.root, "sys/block", holder, "dm/uuid"), "mpath-")
	})
	return isMultipath && readText(r.root, "sys/block", device, "device/access_state") != ""
}

// noteNames records that a disk has these block devices now.
func (inv *inventory) noteNames(e *entry, names map[string]time.Duration) {
	if inv.owners == nil {
		inv.owners = map[string][]nameOwner{}
	}
	for name, since := range names {
		if owner := (nameOwner{since: since, disk: e}); !slices.Contains(inv.owners[name], owner) {
			inv.owners[name] = append(inv.owners[name], owner)
		}
	}
}

// countIOErrors counts each error for the disk that had the name at its time, if a reading has seen that disk.
func (inv *inventory) countIOErrors(logged KernelErrors, now time.Time) {
	byDisk := map[*entry][]time.Duration{}
	for name, uptimes := range logged.Uptimes {
		owners := inv.owners[nvmePath.ReplaceAllLiteralString(name, "n")]
		for _, uptime := range uptimes {
			var last nameOwner
			for _, owner := range owners {
				if last.since <= owner.since && owner.since <= uptime {
					last = owner
				}
			}
			byDisk[last.disk] = append(byDisk[last.disk], uptime)
		}
	}

	for _, e := range inv.entries {
		e.addIOErrors(byDisk[e], logged, now)
	}
}

// addIOErrors counts those errors of the disk that are new.
func (e *entry) addIOErrors(uptimes []time.Duration, logged KernelErrors, now time.Time) {
	c := &e.IOErrors
	if now.Sub(c.Last) > ioErrorRetention {
		c.Count = 0
	}

	slices.Sort(uptimes)
	for _, uptime := range uptimes {
		if logged.Boot == c.Boot && uptime <= c.Uptime {
			continue
		}
		c.Boot = logged.Boot
		c.Uptime = uptime
		if at := logged.Booted.Add(uptime); !e.harmlessErrors && now.Sub(at) <= ioErrorRetention {
			c.Count++
			c.Last = at
		}
	}
}
