package hardware

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// isDeviceLost reports whether a block device is known to fail, because it or a disk that it needs is gone or offline.
// link is a link to the device in sysfs.
func isDeviceLost(link string) bool {
	dir, err := filepath.EvalSymlinks(link)
	if err != nil {
		// The link to a pulled disk stays while the disk is in use. A device that was removed on purpose leaves no link.
		_, linkErr := os.Lstat(link)
		return errors.Is(err, fs.ErrNotExist) && linkErr == nil
	}

	switch name := filepath.Base(dir); {
	case readText(dir, "partition") != "":
		return isDeviceLost(filepath.Dir(dir))
	case strings.HasPrefix(name, "dm-"):
		return isMappingLost(dir)
	case strings.HasPrefix(name, "md"):
		status, err := readArrayStatus(dir)
		return err == nil && status.state() == ArrayFailed
	}
	return slices.Contains([]string{"offline", "transport-offline", "dead"}, readText(dir, "device/state"))
}

// isMappingLost reports whether a device of the device mapper lacks a device that it needs. Multipath devices and the RAID
// volumes of LVM count as lost only if all their devices are.
func isMappingLost(dir string) bool {
	isRedundant := strings.HasPrefix(readText(dir, "dm/uuid"), "mpath-")
	devices, _ := namesIn(filepath.Join(dir, "slaves"), "")
	lost := 0
	for _, device := range devices {
		link := filepath.Join(dir, "slaves", device)
		if isDeviceLost(link) {
			lost++
		}
		if name := readText(link, "dm/name"); strings.Contains(name, "_rimage_") || strings.Contains(name, "_mimage_") {
			isRedundant = true
		}
	}

	if isRedundant && lost < len(devices) {
		return false
	}
	return lost > 0
}
