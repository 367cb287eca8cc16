package provision

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/provision/steps"
)

// OSFiles are the files of this machine. They implement steps.Files.
type OSFiles struct{}

// Read returns the content of a file. The size limit is 256 MiB for a Debian package, and 8 MiB for other files.
func (OSFiles) Read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	start, err := io.ReadAll(io.LimitReader(f, 64)) // enough to recognise a Debian package
	if err != nil {
		return nil, err
	}
	var limit int64 = textfile.MaxConfig
	if steps.IsDeb(start) {
		limit = textfile.MaxPackage
	}

	rest, err := textfile.ReadRest(f, limit)
	if err != nil {
		return nil, err
	}
	return append(start, rest...), nil
}

// Write replaces a file atomically.
func (OSFiles) Write(path string, data []byte, mode uint32) error {
	return atomicfile.Write(path, data, fs.FileMode(mode))
}

// Remove removes a file, which need not exist.
func (OSFiles) Remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Home replaces ~/ at the beginning of a path with the home directory of the user.
func Home(path string) string {
	if name, ok := strings.CutPrefix(path, "~/"); ok {
		if home, err := os.UserHomeDir(); err == nil {
			return filepath.Join(home, name)
		}
	}
	return path
}

// withTilde reverses Home, for a path in a cluster file that other people use too.
func withTilde(path string) string {
	if name, ok := strings.CutPrefix(path, Home("~/")+"/"); ok {
		return "~/" + name
	}
	return path
}
