package hardware

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// Types of partitions that firmware boots from.
const (
	efiPartition  = "c12a7328-f81f-11d2-ba4b-00a0c93ec93b"
	biosPartition = "21686148-6449-6e6f-744e-656564454649"
)

// The texts for the uses of a disk other than OSDs. All but useBoot are followed by a name or a mount point.
const (
	useBoot  = "boot loader"
	usePool  = "ZFS pool "
	useGroup = "LVM group "
	useArray = "md array "
	useMount = "file system "
)

// isSameUse reports whether a disk has the stored use of a missing one. Earlier releases stored no arrays and mounts.
func isSameUse(stored, current string) bool {
	withoutThem := slices.DeleteFunc(strings.Split(current, ", "), func(use string) bool {
		return strings.HasPrefix(use, useArray) || strings.HasPrefix(use, useMount)
	})
	return stored == current || stored == strings.Join(withoutThem, ", ")
}

// namesIn returns the names in a directory that begin with prefix. A directory that does not exist is empty. Unlike filepath.Glob,
// it returns an error if the directory cannot be read.
func namesIn(dir, prefix string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var names []string
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// osdFolder matches the name of the directory of an OSD.
var osdFolder = lazyregexp.New(`^ceph-(\d+)$`)

// findOSDs returns the OSDs of this node, such as osd.4, by the name of each block device that they use for data, DB or WAL. If it also
// returns an error, the result can be incomplete.
func (r *DiskReader) findOSDs() (map[string]string, error) {
	all := map[string]string{}
	parent := filepath.Join(r.root, "var/lib/ceph/osd")
	folders, err := namesIn(parent, "")
	errs := []error{err}
	for _, folder := range folders {
		id := osdFolder.FindStringSubmatch(folder)
		if id == nil {
			continue
		}
		osd, err := pve.ParseOSDID(id[1])
		if err != nil {
			continue // the number is too large for an OSD
		}

		links, err := namesIn(filepath.Join(parent, folder), "block")
		errs = append(errs, err)
		for _, link := range links {
			device, err := filepath.EvalSymlinks(filepath.Join(parent, folder, link))
			if err == nil {
				all[filepath.Base(device)] = osd.String()
			} else if !errors.Is(err, fs.ErrNotExist) { // a dangling link is no error: the volume of a dead disk can be gone
				errs = append(errs, err)
			}
		}
	}
	return all, cmp.Or(errs...)
}

// A useFinder collects the uses of one disk.
type useFinder struct {
	reader      *DiskReader
	osds        map[string]string
	mountPoints map[string]string
	uses        []string
}

// findUse returns what a disk is used for, such as "ZFS pool rpool, boot loader". It reads only sysfs and the database of udev, so it
// works even if the disk hangs. If it also returns an error, the result can be incomplete.
func (r *DiskReader) findUse(disk string, osds, mountPoints map[string]string) (string, error) {
	f := useFinder{reader: r, osds: osds, mountPoints: mountPoints}
	devices, err := r.blockDevices(disk)
	errs := []error{err}
	for _, device := range devices {
		errs = append(errs, f.follow(device, false))
	}
	slices.Sort(f.uses)
	return strings.Join(slices.Compact(f.uses), ", "), cmp.Or(errs...)
}

// follow adds the uses of a block device, of its partitions, and of the devices on top of it. dir is its directory in /sys/block. isNamed
// is true on top of a logical volume or an array. These name the use, so that it does not change with each mount of a guest's volume.
func (f *useFinder) follow(dir string, isNamed bool) error {
	name := filepath.Base(dir)
	if osd := f.osds[name]; osd != "" {
		f.uses = append(f.uses, osd)
		return nil
	}

	facts := f.reader.udev(readText(dir, "dev"))
	if strings.HasPrefix(name, "md") && !isNamed {
		f.uses = append(f.uses, useArray+name)
		isNamed = true
	}
	isNamed = isNamed || facts["DM_VG_NAME"] != ""

	usesBefore := len(f.uses)
	partitions, partitionErr := namesIn(dir, name)
	holders, holderErr := namesIn(filepath.Join(dir, "holders"), "")
	err := cmp.Or(partitionErr, holderErr)
	for _, partition := range partitions {
		err = cmp.Or(err, f.follow(filepath.Join(dir, partition), isNamed))
	}
	for _, holder := range holders {
		err = cmp.Or(err, f.follow(filepath.Join(f.reader.root, "sys/block", holder), isNamed))
	}

	switch kind := facts["ID_PART_ENTRY_TYPE"]; {
	case facts["DM_VG_NAME"] != "":
		// This is a logical volume. Its content is ignored, because a ZFS pool or boot loader in it can belong to a guest. Its LVM group
		// counts as the use of the disk, unless a device on top of the volume has already added a use.
		if len(f.uses) == usesBefore {
			f.uses = append(f.uses, useGroup+facts["DM_VG_NAME"])
		}
	case kind == efiPartition || kind == biosPartition:
		f.uses = append(f.uses, useBoot)
	case facts["ID_FS_TYPE"] == "zfs_member":
		f.uses = append(f.uses, usePool+facts["ID_FS_LABEL"])
	case f.mountPoints[name] != "" && !isNamed:
		f.uses = append(f.uses, useMount+f.mountPoints[name])
	}
	return err
}

// nvmePath matches the controller part in the name of a multipath NVMe namespace, such as "c1n" in nvme0c1n1. Replacing it by "n" gives the
// name of the block device, nvme0n1.
var nvmePath = lazyregexp.New(`c\d+n`)

// blockDevices returns the folders of a disk in /sys/block: one, or one for each namespace of an NVMe controller.
func (r *DiskReader) blockDevices(disk string) (names []string, err error) {
	names = []string{disk}
	if strings.HasPrefix(disk, "nvme") {
		names, err = namesIn(filepath.Join(r.root, "sys/class/nvme", disk), "nvme")
	}
	for i, name := range names {
		names[i] = filepath.Join(r.root, "sys/block", nvmePath.ReplaceAllLiteralString(name, "n"))
	}
	return names, err
}

// udevFoundAt is the property with the uptime at which udev first saw a device, in microseconds.
const udevFoundAt = "USEC_INITIALIZED"

// udev returns the properties of a block device from the database of udev. number is its device number, as MAJOR:MINOR.
func (r *DiskReader) udev(number string) map[string]string {
	facts := map[string]string{}
	for line := range strings.Lines(readText(r.root, "run/udev/data", "b"+number)) {
		if uptime, is := strings.CutPrefix(line, "I:"); is {
			facts[udevFoundAt] = strings.TrimSpace(uptime)
		} else if key, value, ok := strings.Cut(strings.TrimPrefix(line, "E:"), "="); ok {
			facts[key] = strings.TrimSpace(value)
		}
	}
	return facts
}
