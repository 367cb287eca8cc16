// Package kernels determines which kernel a node starts at its next boot. A reboot is pending if that is not the
// running kernel. The exporter reads the files locally, and `quorate rolling-update` reads them over SSH.
package kernels

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/source"
)

const (
	// Dir has the installed kernels.
	Dir = "/boot"
	// PinFile contains the kernel that proxmox-boot-tool has pinned. It does not exist without a pin.
	PinFile = "/etc/kernel/proxmox-boot-pin"
	// runningFile contains what `uname -r` prints.
	runningFile = "/proc/sys/kernel/osrelease"
)

// Next returns the kernel that a reboot starts, or "" if there is none. pinned is the content of PinFile, and files
// are the names in Dir.
func Next(pinned string, files []string) string {
	return cmp.Or(strings.TrimSpace(pinned), newestKernel(files))
}

// RebootPending reports whether a reboot starts another kernel than the running one. root is the root directory of
// the node. known is false if no kernel is installed, as in a container, or if the files are restricted to root.
func RebootPending(root string) (pending, known bool, err error) {
	running, next, err := read(root)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return false, false, nil
	}
	if err != nil || running == "" || next == "" {
		return false, false, err
	}
	return running != next, true, nil
}

// read returns the running kernel and that of the next boot.
func read(root string) (running, next string, err error) {
	release, err := source.ReadFile(filepath.Join(root, runningFile))
	if err != nil {
		return "", "", err
	}
	pinned, err := source.ReadFile(filepath.Join(root, PinFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", "", err
	}
	entries, err := os.ReadDir(filepath.Join(root, Dir))
	if err != nil {
		return "", "", err
	}

	var files []string
	for _, e := range entries {
		files = append(files, e.Name())
	}
	return strings.TrimSpace(string(release)), Next(string(pinned), files), nil
}

var digits = regexp.MustCompile(`\d+`)

// newestKernel returns the highest kernel version among the files of Dir, or "" if there is none. It compares the numbers
// of the versions, so 6.8.12-10-pve is newer than 6.8.12-9-pve.
func newestKernel(files []string) (newest string) {
	var highest []int
	for _, file := range files {
		name, isKernel := strings.CutPrefix(file, "vmlinuz-")
		if !isKernel {
			continue
		}

		var version []int
		for _, number := range digits.FindAllString(name, -1) {
			n, _ := strconv.Atoi(number)
			version = append(version, n)
		}
		if slices.Compare(version, highest) >= 0 {
			newest = name
			highest = version
		}
	}
	return newest
}
