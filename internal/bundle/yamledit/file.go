package yamledit

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// WriteFile replaces a file atomically, with the same mode and owner, and returns the name of a new backup. It follows symbolic links.
// If the file has this text already, it writes nothing and returns no name.
func WriteFile(path string, text []byte) (backup string, err error) {
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return "", err
	}
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file: leave out --write", path)
	}
	old, err := os.ReadFile(path)
	if err != nil || bytes.Equal(old, text) {
		return "", err
	}
	backup = path + ".before-quorate"
	for n := 2; ; n++ {
		if _, err := os.Lstat(backup); err != nil {
			break
		}
		backup = fmt.Sprintf("%s.before-quorate.%d", path, n)
	}
	if err = writeLike(info, backup, old); err == nil {
		err = writeLike(info, path, text)
	}
	if err != nil {
		return "", fmt.Errorf("%s is unchanged: %w (without --write, the command prints the result)", path, err)
	}
	return backup, nil
}

// writeLike writes a file that has the mode and owner of another one from the start.
func writeLike(other fs.FileInfo, path string, text []byte) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".quorate-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after the rename
	_, err = f.Write(text)
	if owner, ok := other.Sys().(*syscall.Stat_t); ok {
		err = errors.Join(err, f.Chown(int(owner.Uid), int(owner.Gid)))
	}
	if err := errors.Join(err, f.Chmod(other.Mode().Perm()), f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
