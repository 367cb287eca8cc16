// Package atomicfile replaces files. Other programs see either the old or the complete new file.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Write writes a file with this mode. It ignores the umask.
func Write(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, nil)
}

// WriteLike writes a file with the mode and owner of another one.
func WriteLike(path string, data []byte, other fs.FileInfo) error {
	owner, _ := other.Sys().(*syscall.Stat_t)
	return write(path, data, other.Mode().Perm(), owner)
}

// write keeps the default owner if owner is nil.
func write(path string, data []byte, mode fs.FileMode, owner *syscall.Stat_t) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".quorate-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after the rename
	_, err = f.Write(data)
	if owner != nil {
		err = errors.Join(err, f.Chown(int(owner.Uid), int(owner.Gid)))
	}
	if err := errors.Join(err, f.Chmod(mode), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
