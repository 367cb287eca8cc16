// Package atomicfile replaces files. Other programs see either the old or the complete new file, also after a power cut.
//
// Each call has its own temporary file. Of two calls for one path at the same time, either can win.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const (
	temporaryName = ".quorate-*.tmp"
	// leftoverAge is the time without a write after which a temporary file is from a process that was killed.
	leftoverAge = time.Hour
)

// Write writes a file with this mode. It ignores the umask.
func Write(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, nil)
}

type fileOwner struct{ uid, gid int }

// write keeps the default owner if owner is nil.
func write(path string, data []byte, mode fs.FileMode, owner *fileOwner) error {
	return Replace(path, func(f *os.File) error {
		_, err := f.Write(data)
		if owner != nil {
			err = errors.Join(err, f.Chown(owner.uid, owner.gid))
		}
		return errors.Join(err, f.Chmod(mode))
	})
}

// Replace gives fill an empty file that only its owner can read. If fill succeeds, that file replaces path, and is on the disk when
// Replace returns. Replace also removes old temporary files from the directory.
func Replace(path string, fill func(*os.File) error) error {
	dir := filepath.Dir(path)
	removeUnused(dir, leftoverAge)

	f, err := os.CreateTemp(dir, temporaryName)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after the rename

	if err := fill(f); err != nil {
		_ = f.Close()
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}

	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return syncDir(dir)
}

// syncDir writes a rename to the disk. Some network file systems cannot do that, nor can a user who may not list the directory.
func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err == nil {
		err = errors.Join(d.Sync(), d.Close())
	}
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// RemoveLeftovers removes all temporary files of this package from a directory. The only process that writes there calls it at its start.
func RemoveLeftovers(dir string) { removeUnused(dir, 0) }

// removeUnused removes the temporary files that have not changed for a time. It ignores errors, because such a file only costs space.
func removeUnused(dir string, age time.Duration) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if isTemporary, _ := filepath.Match(temporaryName, e.Name()); !isTemporary {
			continue
		}
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()).Abs() >= age {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
}
