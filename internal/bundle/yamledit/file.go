package yamledit

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/text/atomicfile"
	"github.com/quorate/quorate/internal/text/textfile"
)

// ReadFile reads a file to merge into. It fails if the output of the command is redirected to that file.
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
	return textfile.Read(path, 16<<20)
}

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
	if err = atomicfile.WriteLike(backup, old, info); err == nil {
		err = atomicfile.WriteLike(path, text, info)
	}
	if err != nil {
		return "", fmt.Errorf("%s is unchanged: %w (without --write, the command prints the result)", path, err)
	}
	return backup, nil
}
