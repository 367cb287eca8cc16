package hardware

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// An Array is a software RAID of the Linux driver md.
type Array struct {
	Name  string // md0
	State ArrayState
}

// An ArrayState says whether an Array works, and whether it has all its disks.
type ArrayState string

// The states of an array.
const (
	ArrayOnline   ArrayState = "online"   // it has all its disks; a check or a resync can run
	ArrayBuilding ArrayState = "building" // it appears to be a new RAID 5 in its first sync
	ArrayDegraded ArrayState = "degraded" // it works, but a disk is missing, has failed, or is being rebuilt
	ArrayFailed   ArrayState = "failed"   // it has too few disks to work
	ArrayInactive ArrayState = "inactive" // it was not started, or is only a container of other arrays
)

// readArrays reads the md arrays from sysfs.
func (r *PoolReader) readArrays() ([]Array, error) {
	names, err := namesIn(filepath.Join(r.root, "sys/block"), "md")
	errs := []error{err}
	var arrays []Array
	for _, name := range names {
		status, err := readArrayStatus(filepath.Join(r.root, "sys/block", name))
		if errors.Is(err, fs.ErrNotExist) || status.mode == "clear" {
			continue // the array was stopped
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}

		if status.onGuestDisks {
			continue
		}

		state := status.state()
		if status.mayBeInFirstSync() && !r.builtArrays[status.uuid] {
			state = ArrayBuilding
		} else if state != ArrayInactive {
			r.builtArrays[status.uuid] = true
		}
		arrays = append(arrays, Array{Name: name, State: state})
	}

	if err := errors.Join(errs...); err != nil {
		return arrays, fmt.Errorf("read the md arrays: %w", err)
	}
	return arrays, nil
}

// An arrayStatus has the values of an array in sysfs, which the kernel describes in md.rst.
type arrayStatus struct {
	uuid     string
	mode     string // array_state: clear, inactive, broken, or one of the modes of an array that works
	level    string // raid1, linear, …
	degraded int    // the number of disks that the kernel misses
	action   string // sync_action: idle, resync, recover, check, …
	layout   int

	onGuestDisks bool // udev has assembled the array of a guest, often from only a part of its disks

	// The numbers of members by state.
	working int
	lost    int // the disk is gone, but the array has not accessed it since
	faulty  int
}

// guestDisk matches a member that is a ZFS volume, an RBD or NBD device, and the name of a guest's logical volume.
var guestDisk = lazyregexp.New(`^dev-(zd|rbd|nbd)\d|-(vm|base)--\d+--disk`)

// readArrayStatus reads an array. device is its directory in /sys/block.
func readArrayStatus(device string) (arrayStatus, error) {
	dir := filepath.Join(device, "md")
	mode, err := os.ReadFile(filepath.Join(dir, "array_state"))
	if err != nil {
		return arrayStatus{}, err
	}
	a := arrayStatus{uuid: readText(dir, "uuid"), mode: strings.TrimSpace(string(mode)), level: readText(dir, "level")}
	if !a.isActive() {
		return a, nil
	}

	degraded, err := os.ReadFile(filepath.Join(dir, "degraded"))
	if err == nil {
		a.degraded, err = strconv.Atoi(strings.TrimSpace(string(degraded)))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // levels without redundancy do not have this file
		return a, fmt.Errorf("%s: %w", filepath.Base(device), err)
	}

	a.action = readText(dir, "sync_action")
	a.layout, _ = strconv.Atoi(readText(dir, "layout")) // 0 during a reshape, when the file has two numbers

	members, err := namesIn(dir, "dev-")
	for _, member := range members {
		if guestDisk.MatchString(member) || guestDisk.MatchString(readText(dir, member, "block/dm/name")) {
			a.onGuestDisks = true
		}
		a.countMember(filepath.Join(dir, member))
	}
	return a, err
}

func (a *arrayStatus) countMember(dir string) {
	switch flags := strings.Split(readText(dir, "state"), ","); {
	case slices.Contains(flags, "faulty"):
		a.faulty++
	case !slices.Contains(flags, "in_sync"): // a spare, a journal, or a member that has just been removed
	case isDeviceLost(filepath.Join(dir, "block")):
		a.lost++
	default:
		a.working++
	}
}

func (a arrayStatus) isActive() bool { return a.mode != "clear" && a.mode != "inactive" }

func (a arrayStatus) state() ArrayState {
	switch {
	case !a.isActive():
		return ArrayInactive
	case a.mode == "broken" || a.hasTooFewDisks():
		return ArrayFailed
	case a.degraded+a.lost > 0:
		return ArrayDegraded
	}
	return ArrayOnline
}

// hasTooFewDisks finds failed arrays that are not in the mode broken. That mode needs a failed access, and is not shown while
// writes are pending.
func (a arrayStatus) hasTooFewDisks() bool {
	missing := a.degraded + a.lost
	switch a.level {
	case "raid0", "linear":
		return missing > 0
	case "raid4", "raid5":
		return missing > 1
	case "raid6":
		return missing > 2
	case "raid10":
		near, far := a.layout&0xff, a.layout>>8&0xff
		if copies := near * far; copies > 0 {
			return a.working*copies < a.working+missing
		}
	}
	return missing > 0 && a.working == 0
}

// mayBeInFirstSync reports whether the array looks like a new RAID 4 or 5, which mdadm creates as a degraded array with a
// spare. The rebuild after the replacement of a disk looks the same.
func (a arrayStatus) mayBeInFirstSync() bool {
	hasSingleParity := a.level == "raid4" || a.level == "raid5"
	return hasSingleParity && a.state() == ArrayDegraded && a.action == "recover" && a.faulty+a.lost == 0
}
