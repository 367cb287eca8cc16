package pager

import (
	"errors"
	"os"
	"path/filepath"
)

// ReplaceFile leaves the old or the new content, also after a power cut.
func ReplaceFile(path string, data []byte) error {
	temporary := filepath.Join(filepath.Dir(path), ".new")
	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	if err := errors.Join(err, file.Chmod(0o644), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
