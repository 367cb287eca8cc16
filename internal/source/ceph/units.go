package ceph

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ManagerEnabled reports whether a systemd unit of a Ceph manager is enabled on this machine. units is the path of /etc/systemd/system.
//
// Ceph removes a manager that is down from its map, so only the unit shows that a manager should run here. `pveceph mgr create` enables
// the unit, and `pveceph mgr destroy` disables it (PVE::Ceph::Services).
func ManagerEnabled(units string) (bool, error) {
	links, err := os.ReadDir(filepath.Join(units, "ceph-mgr.target.wants"))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(links, func(link fs.DirEntry) bool { return strings.HasPrefix(link.Name(), "ceph-mgr@") }), err
}
