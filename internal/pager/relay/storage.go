package relay

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/pager"
)

// A Storage keeps the files of a relay across a reset of its node.
type Storage interface {
	// Load returns the data of the last Save, or nil if there was none.
	Load(name string) ([]byte, error)
	Save(name string, data []byte) error
}

// A StateDir is a Storage in a directory.
type StateDir string

func (d StateDir) file(name string) string { return filepath.Join(string(d), name) }

// Load implements Storage.
func (d StateDir) Load(name string) ([]byte, error) {
	data, err := os.ReadFile(d.file(name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// Save implements Storage. The data is on the disk when it returns: a watchdog does not wait for the kernel to write it.
func (d StateDir) Save(name string, data []byte) error {
	if err := pager.ReplaceFile(d.file(name), data); err != nil {
		return err
	}
	dir, err := os.Open(string(d))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
