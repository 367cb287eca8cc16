package hardware

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A mount is a line of /proc/PID/mountinfo.
type mount struct {
	number string // of the device, as MAJOR:MINOR; ZFS and Btrfs have numbers that belong to no block device
	point  string // with the kernel's escapes, such as \040 for a space, so it never has the separator of a disk's uses
	kind   string // ext4, xfs, …
	source string // a device file or a ZFS dataset
	// options are those of the file system itself. A sandbox that makes its own mount read-only does not change them.
	options []string
}

// readMounts returns the mounts that a process sees. A system without /proc has none.
func readMounts(root, process string) ([]mount, error) {
	text, err := os.ReadFile(filepath.Join(root, "proc", process, "mountinfo"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return parseMounts(string(text)), err
}

// parseMounts reads lines of this form, and skips others. SOURCE can be empty.
//
//	ID PARENT MAJOR:MINOR ROOT POINT MOUNT_OPTIONS [TAG…] - KIND SOURCE OPTIONS
func parseMounts(text string) (all []mount) {
	for line := range strings.SplitSeq(text, "\n") {
		before, after, _ := strings.Cut(line, " - ")
		ofMount, ofSystem := strings.Split(before, " "), strings.Split(after, " ")
		if len(ofMount) < 6 || len(ofSystem) < 3 {
			continue
		}

		all = append(all, mount{
			number:  ofMount[2],
			point:   strings.ToValidUTF8(ofMount[4], "?"),
			kind:    ofSystem[0],
			source:  ofSystem[1],
			options: strings.Split(ofSystem[2], ","),
		})
	}
	return all
}

// device returns the kernel's name of the mounted block device, such as sda1 or dm-1. It is "" if the device is gone.
func (m mount) device(root string) string {
	for _, link := range []string{"sys/dev/block/" + m.number, m.source} {
		if path, err := filepath.EvalSymlinks(filepath.Join(root, link)); err == nil {
			return filepath.Base(path)
		}
	}
	return ""
}

// deviceMounts returns the node's mounts of block devices. It reads those of process 1, because the sandbox of the
// exporter hides some mounts and adds others. No caller touches a mount point, because that can hang.
func (r *DiskReader) deviceMounts() ([]mount, error) {
	all, err := readMounts(r.root, "1")
	return slices.DeleteFunc(all, func(m mount) bool { return !strings.HasPrefix(m.source, "/dev/") }), err
}

// findMountPoints returns the shortest mount point of each mounted block device, by the kernel's name of the device.
func (r *DiskReader) findMountPoints() (map[string]string, error) {
	mounts, err := r.deviceMounts()
	points := map[string]string{}
	for _, m := range mounts {
		for _, device := range r.devicesOf(m) {
			if known := points[device]; known == "" || len(m.point) < len(known) {
				points[device] = m.point
			}
		}
	}
	return points, err
}

// devicesOf returns the block devices of a mounted file system. The mount of a Btrfs names only one of them.
func (r *DiskReader) devicesOf(m mount) []string {
	device := m.device(r.root)
	if m.kind != "btrfs" {
		return []string{device}
	}

	dir := filepath.Join(r.root, "sys/fs/btrfs")
	systems, _ := namesIn(dir, "")
	for _, id := range systems {
		if members, _ := namesIn(filepath.Join(dir, id, "devices"), ""); slices.Contains(members, device) {
			return members
		}
	}
	return []string{device}
}
