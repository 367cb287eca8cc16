// Package atomicfile replaces files. Other programs see either the old or the complete new file.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Write writes a file with this mode. It ignores the umask.
func Write(path string, data []byte, mode fs.FileMode) error {
	return write(path, data, mode, nil)
}

type fileOwner struct{ uid, gid int }

// write keeps the default owner if owner is nil.
func write(path string, data []byte, mode fs.FileMode, owner *fileOwner) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".quorate-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after the rename
	_, err = f.Write(data)
	if owner != nil {
		err = errors.Join(err, f.Chown(owner.uid, owner.gid))
	}
	if err := errors.Join(err, f.Chmod(mode), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
