package qemu

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// DefaultDir is the directory in which Proxmox VE creates the monitor socket VMID.qmp of each running VM.
const DefaultDir = "/var/run/qemu-server"

// vmidOf returns the VMID in the name of a monitor socket. ok is false for any other file name.
func vmidOf(name string) (vmid int, ok bool) {
	digits, ok := strings.CutSuffix(filepath.Base(name), ".qmp")
	n, err := strconv.ParseUint(digits, 10, 31)
	return int(n), ok && err == nil && strconv.FormatUint(n, 10) == digits
}

// listVMIDs returns the VMs that have a monitor socket in dir. A missing dir is no error, because Proxmox VE creates it only when the
// first VM starts.
func listVMIDs(dir string) ([]int, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list the QEMU monitor sockets (run the exporter as root, or set --qmp.dir): %w", err)
	}
	var vmids []int
	for _, e := range entries {
		if id, ok := vmidOf(e.Name()); ok {
			vmids = append(vmids, id)
		}
	}
	return vmids, nil
}
