package nodes

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// ListClusterFiles returns the sorted paths of the files below /etc/pve, relative to it. It skips hidden files, which are generated, and
// files that are too short for a setting: Proxmox VE creates some that contain nothing, or "{}".
func ListClusterFiles(ctx context.Context, shell Shell) ([]string, error) {
	out, err := Run(ctx, shell, Query("find", "/etc/pve/", "-ignore_readdir_race", "-type", "f", "-not", "-name", ".*", "-size", "+3c", "-printf", `%P\0`))
	if err != nil {
		return nil, err
	}
	return slices.Sorted(strings.FieldsFuncSeq(out, func(r rune) bool { return r == 0 })), nil
}

// HasStorageLocation reports whether a node has the ZFS dataset, volume group, thin pool or directory of a local storage. The storage need
// not be defined on the node.
func HasStorageLocation(ctx context.Context, shell Shell, s pve.Storage) (bool, error) {
	var list Command
	switch s.Type {
	case "zfspool":
		list = Query("zfs", "list", "-H", "-t", "filesystem", "-o", "name")
	case "lvm":
		list = Query("vgs", "--noheadings", "-o", "vg_name")
	case "lvmthin":
		list = Query("lvs", "--noheadings", "-o", "lv_full_name")
	default:
		exist, err := PathsExist(ctx, shell, s.Path)
		return slices.Contains(exist, true), err
	}

	out, err := Run(ctx, shell, list)
	if lacksStorageSoftware(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return slices.Contains(strings.Fields(out), s.Location()), nil
}

// lacksStorageSoftware reports whether a command has failed because its program, or the kernel module of ZFS, is missing. Both are optional
// if Proxmox VE was installed on top of Debian.
func lacksStorageSoftware(err error) bool {
	const notInstalled = 127
	const noModule = "The ZFS modules " // "are not loaded" or "cannot be auto-loaded"
	failed, ok := errors.AsType[*CommandError](err)
	return ok && (failed.Code == notInstalled || strings.Contains(failed.Stderr, noModule))
}
