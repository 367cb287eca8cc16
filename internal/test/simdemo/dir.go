package simdemo

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// DirVariable is the environment variable that names another directory than DefaultDir.
const DirVariable = "QUORATE_SIM_DIR"

// maxSocketPath is the limit of macOS.
const maxSocketPath = 103

var errRuns = errors.New("another simulated demo is running or starting: remove it with `make demo-down`")

// A Dir is the directory with the socket and the log of a demo. The process of the demo holds a lock on it, so files that a killed
// demo has left do no harm.
type Dir string

// DefaultDir returns the directory of this user. It ignores TMPDIR, which can differ between two terminals.
func DefaultDir() Dir { return Dir(fmt.Sprint("/tmp/quorate-demo-", os.Getuid())) }

func (d Dir) socket() string { return filepath.Join(string(d), "demo.sock") }

func (d Dir) log() string { return filepath.Join(string(d), "demo.log") }

// check returns an error unless the directory is private.
func (d Dir) check() error {
	if len(d.socket()) > maxSocketPath {
		return fmt.Errorf("the path %s is too long for a socket: set %s to a shorter one", d, DirVariable)
	}
	info, err := os.Lstat(string(d))
	if err != nil {
		return err
	}
	owner, known := info.Sys().(*syscall.Stat_t)
	if !info.IsDir() || !known || int(owner.Uid) != os.Getuid() || info.Mode().Perm() != 0o700 {
		return fmt.Errorf("%s is not a directory that only you can open: set %s to a new directory", d, DirVariable)
	}
	return nil
}

func (d Dir) create() error {
	if err := os.Mkdir(string(d), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return d.check()
}

// lock holds the directory until the file is closed. The error is errRuns if another process has it.
func (d Dir) lock() (*os.File, error) {
	if err := d.check(); err != nil {
		return nil, err
	}
	f, err := os.Open(string(d))
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = errRuns
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// remove deletes the files of a demo, and the directory if it has no others. The caller has the lock.
func (d Dir) remove() error {
	for _, name := range []string{d.socket(), d.log(), string(d)} {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTEMPTY) {
			return err
		}
	}
	return nil
}
