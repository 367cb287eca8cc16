// Package atomicfile replaces files. Other programs see either the old or the complete new file, also after a power cut.
//
// Each call has its own temporary file. If two calls replace the same path at the same time, either content can be the result.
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
	// A temporary file that has not been written for leftoverAge is assumed to be from a process that was killed.
	leftoverAge = time.Hour
)

// Write replaces a file with one that has exactly this mode: the umask does not apply.
func Write(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, nil)
}

type fileOwner struct{ uid, gid int }

// write replaces a file. If owner is nil, the file belongs to the user of this process.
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

// syncDir writes a directory to the disk, so that a rename in it survives a power cut. It ignores two errors: some network file systems
// cannot sync a directory, and a user without read permission cannot open it.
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

// RemoveLeftovers removes all temporary files of this package from a directory, even those that are in use. So call it only at the start of
// a process, and only if no other process writes to the directory.
func RemoveLeftovers(dir string) { removeUnused(dir, 0) }

// removeUnused removes the temporary files that have not changed for at least age. It ignores errors, because a temporary file that
// remains only costs space.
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
