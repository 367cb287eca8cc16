package hardware

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// allowRemovals lets the inventory forget disks that were released since the last reading: a USB disk, or one whose controller a VM
// has now. A USB disk must have worked then, so a lost one stays lost if its pool is exported later, or after a reboot. The disks of a
// controller go some seconds before the VM has it, so a reading can have missed them.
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

// isInUse reports whether the uses of a disk include an OSD, an imported ZFS pool or an active LVM group. In doubt, they do.
func (r *DiskReader) isInUse(uses string) bool {
	return slices.ContainsFunc(strings.Split(uses, ", "), func(use string) bool {
		if pool, is := strings.CutPrefix(use, usePool); is {
			pools, err := namesIn(filepath.Join(r.root, "proc/spl/kstat/zfs"), "")
			return err != nil || slices.Contains(pools, pool)
		}
		if group, is := strings.CutPrefix(use, useGroup); is {
			return r.isActiveGroup(group)
		}
		return use != "" && use != useBoot
	})
}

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

// isPassedThrough reports whether a controller was given to a VM. The node has its disks from each boot until the VM starts.
func (r *DiskReader) isPassedThrough(controller string) bool {
	_, err := os.Lstat(filepath.Join(r.root, "sys/bus/pci/drivers/vfio-pci", controller))
	return controller != "" && err == nil
}
