package source

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// NewMemFile returns a file in memory that contains text, for libraries that accept only a file name. The name of the file is a path in
// /proc/self/fd, so it is valid only in this process.
func NewMemFile(text []byte) (*os.File, error) {
	fd, err := unix.MemfdCreate("quorate", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a file in memory: %w", err)
	}
	f := os.NewFile(uintptr(fd), fmt.Sprintf("/proc/self/fd/%d", fd))
	if _, err := f.Write(text); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// ReplaceMemFile atomically replaces the content behind the name of a file from NewMemFile. A reader gets either the old or the new text.
func ReplaceMemFile(f *os.File, text []byte) error {
	next, err := NewMemFile(text)
	if err != nil {
		return err
	}
	defer next.Close()
	// The name of f contains the number of its descriptor. Dup3 makes that number refer to the new file.
	return unix.Dup3(int(next.Fd()), int(f.Fd()), unix.O_CLOEXEC)
}
