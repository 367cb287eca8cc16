package machine

import (
	"errors"
	"io/fs"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Space returns the bytes of the files in a directory, and those that a service can still write there. The directory need not exist.
func (m *Machine) Space(dir string) (used, free int64, err error) {
	path := m.Path(dir)
	var disk unix.Statfs_t
	for parent := path; ; parent = filepath.Dir(parent) {
		if err = unix.Statfs(parent, &disk); !errors.Is(err, fs.ErrNotExist) || parent == filepath.Dir(parent) {
			break
		}
	}
	if err != nil {
		return 0, 0, err
	}

	// With a slash at its end, the directory can be a link.
	err = filepath.WalkDir(path+"/", func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		switch {
		case errors.Is(err, fs.ErrNotExist): // the service has just removed it, or has never run
			return nil
		case err == nil && !info.IsDir():
			used += info.Size()
		}
		return err
	})
	return used, int64(disk.Bavail) * int64(disk.Bsize), err
}
