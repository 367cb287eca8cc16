package yamledit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/textfile"
)

const maxFileSize = 16 << 20

// ReadFile reads a file that is to be edited. It fails if output, the standard output of the command, is redirected to the same file.
func ReadFile(path string, output io.Writer) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if f, ok := output.(*os.File); ok {
		if target, err := f.Stat(); err == nil && os.SameFile(info, target) {
			if info.Size() == 0 {
				return nil, fmt.Errorf("the shell has emptied %s, because the output is redirected to it: restore it from a backup, "+
					"and use --write; until then, do not restart its service", path)
			}
			return nil, fmt.Errorf("the output is redirected to %s itself: use --write instead", path)
		}
	}
	return textfile.Read(path, maxFileSize)
}

// WriteFile changes the content of a file, and returns the name of a new backup. It follows symbolic links. If the file has this text
// already, it writes nothing and returns no name.
func WriteFile(path string, text []byte) (backup string, err error) {
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return "", err
	}
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	old, err := os.ReadFile(path)
	if err != nil || bytes.Equal(old, text) {
		return "", err
	}

	if backup, err = WriteBackup(path); err != nil {
		return "", fmt.Errorf("%s is unchanged: %w", path, err)
	}
	return backup, overwrite(path, text, old, backup)
}

// WriteBackup copies a file to the first free name of a backup, with its owner and mode, and returns that name.
func WriteBackup(path string) (string, error) {
	info, statErr := os.Stat(path)
	text, err := os.ReadFile(path)
	if err := cmp.Or(statErr, err); err != nil {
		return "", err
	}
	backup := backupName(path, backupCount(path)+1)
	return backup, atomicfile.WriteLike(backup, text, info)
}

// RemoveBackups removes each backup of a file for whose content isObsolete is true.
func RemoveBackups(path string, isObsolete func(text []byte) bool) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	for n := backupCount(path); n > 0; n-- {
		text, err := os.ReadFile(backupName(path, n))
		if err == nil && isObsolete(text) {
			err = os.Remove(backupName(path, n))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// overwrite writes text into a file in place. old is the current content, and backup is the path of a copy of it. The file is not replaced
// by a new one, because a container that has mounted only this file would keep seeing the old inode.
func overwrite(path string, text, old []byte, backup string) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return errors.Join(fmt.Errorf("%s is unchanged: %w", path, err), os.Remove(backup))
	}
	fill := func(content []byte) error {
		if _, err := f.WriteAt(content, 0); err != nil {
			return err
		}
		return errors.Join(f.Truncate(int64(len(content))), f.Sync())
	}

	err = fill(text)
	if err == nil {
		return f.Close()
	}

	// The failed write may have changed a part of the file. Try to restore the old content.
	if fill(old) == nil {
		err = fmt.Errorf("%s is unchanged: %w", path, err)
	} else {
		err = fmt.Errorf("%s is damaged: %w: copy %s over it before you reload its service", path, err, backup)
	}
	return errors.Join(err, f.Close())
}

// BackupSuffix follows the name of a file in that of its first backup.
const BackupSuffix = ".before-quorate"

func backupName(path string, number int) string {
	if number == 1 {
		return path + BackupSuffix
	}
	return fmt.Sprintf("%s%s.%d", path, BackupSuffix, number)
}

// backupCount returns the number of consecutive backups of a file, counted from the first one.
func backupCount(path string) (n int) {
	for {
		if _, err := os.Lstat(backupName(path, n+1)); err != nil {
			return n
		}
		n++
	}
}

// ReadOriginal returns the file as it was before Quorate edited it: the newest of its backups without Quorate's blocks. It returns nil if
// no such backup can be read.
func ReadOriginal(path string) []byte {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil
	}
	for n := backupCount(path); n > 0; n-- {
		if text, err := textfile.Read(backupName(path, n), maxFileSize); err == nil && !HasBlocks(text) {
			return text
		}
	}
	return nil
}
