package ceph

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// ManagerEnabled reports whether systemd starts a manager on this machine. units is /etc/systemd/system.
//
// Ceph forgets a manager that is down, so only its unit shows that it should run. `pveceph mgr create` enables the unit, and
// `pveceph mgr destroy` disables it (PVE::Ceph::Services).
func ManagerEnabled(units string) (bool, error) {
	links, err := os.ReadDir(filepath.Join(units, "ceph-mgr.target.wants"))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(links, func(link fs.DirEntry) bool { return strings.HasPrefix(link.Name(), "ceph-mgr@") }), err
}
