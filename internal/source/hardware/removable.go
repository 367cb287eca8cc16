package hardware

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// allowRemovals clears the mark Permanent of two kinds of disks, so that the inventory forgets them when they disappear. It does so only if
// nothing on the node uses the disk any more. It runs before the inventory is updated, so the entries still have the states of the previous
// reading.
//
// The first kind is a USB disk that worked in the previous reading. A USB disk that was already lost stays reported, even if its pool is
// exported later or the node reboots.
//
// The second kind is a disk whose controller is passed through to a VM. Its previous state does not matter: the disks disappear some
// seconds before the VM gets the controller, so a reading may already have found them missing.
func (r *DiskReader) allowRemovals() {
	for _, e := range r.inventory.entries {
		worked := e.state == DiskOK || e.state == DiskAsleep || e.state == DiskNoData
		isWorkingUSB := e.usb && worked
		removable := isWorkingUSB || r.isPassedThrough(e.controller)
		if removable && !r.isInUse(e.Use) {
			e.Permanent = false
		}
	}
}

// markLeftMounts marks the entries whose file system is still mounted although its device is gone. Such a disk was not removed in order.
func (r *DiskReader) markLeftMounts() {
	mounts, _ := r.deviceMounts() // findMountPoints reports this error
	for _, e := range r.inventory.entries {
		uses := strings.Split(e.Use, ", ")
		e.leftMount = slices.ContainsFunc(mounts, func(m mount) bool {
			return slices.Contains(uses, useMount+m.point) && m.device(r.root) == ""
		})
	}
}

// hasOnlyMounts reports whether uses, the value of Disk.Use, names nothing but mounted file systems and a boot loader. It is false for the
// disk of the root file system.
func hasOnlyMounts(uses string) bool {
	for use := range strings.SplitSeq(uses, ", ") {
		isDataMount := strings.HasPrefix(use, useMount) && use != useMount+"/"
		if use != "" && use != useBoot && !isDataMount {
			return false
		}
	}
	return true
}

// isInUse reports whether uses, the value of Disk.Use, names an OSD, or a pool, group, array or mount that is active. If the state of one
// of these cannot be read, it counts as in use.
func (r *DiskReader) isInUse(uses string) bool {
	return slices.ContainsFunc(strings.Split(uses, ", "), func(use string) bool {
		if pool, is := strings.CutPrefix(use, usePool); is {
			pools, err := namesIn(filepath.Join(r.root, "proc/spl/kstat/zfs"), "")
			return err != nil || slices.Contains(pools, pool)
		}
		if group, is := strings.CutPrefix(use, useGroup); is {
			return r.isActiveGroup(group)
		}
		if array, is := strings.CutPrefix(use, useArray); is {
			arrays, err := namesIn(filepath.Join(r.root, "sys/block"), "md")
			return err != nil || slices.Contains(arrays, array)
		}
		if point, is := strings.CutPrefix(use, useMount); is {
			mounts, err := r.deviceMounts()
			return err != nil || slices.ContainsFunc(mounts, func(m mount) bool { return m.point == point })
		}
		return use != "" && use != useBoot
	})
}

// isActiveGroup reports whether an LVM group has an active logical volume. If the volumes cannot be listed, it returns true.
func (r *DiskReader) isActiveGroup(group string) bool {
	volumes, err := namesIn(filepath.Join(r.root, "sys/block"), "dm-")
	return err != nil || slices.ContainsFunc(volumes, func(volume string) bool {
		return r.udev(readText(r.root, "sys/block", volume, "dev"))["DM_VG_NAME"] == group
	})
}

var lastPCIAddress = lazyregexp.New(`.*/([0-9a-f]{4,}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7])/`)

// controllerOf returns the PCI address of the controller of a disk, or "".
func (r *DiskReader) controllerOf(device string) string {
	for _, dir := range []string{"sys/block", "sys/class/nvme"} {
		path, _ := filepath.EvalSymlinks(filepath.Join(r.root, dir, device))
		if match := lastPCIAddress.FindStringSubmatch(path); match != nil {
			return match[1]
		}
	}
	return ""
}

// isPassedThrough reports whether the controller with this PCI address is passed through to a VM. The node sees the disks of such a
// controller after each boot, and loses them when the VM starts.
func (r *DiskReader) isPassedThrough(controller string) bool {
	_, err := os.Lstat(filepath.Join(r.root, "sys/bus/pci/drivers/vfio-pci", controller))
	return controller != "" && err == nil
}
