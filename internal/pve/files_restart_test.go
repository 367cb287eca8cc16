package pve

import (
	"errors"
	"io/fs"
	"syscall"
	"testing"
	"testing/fstest"
	"time"
)

// restartingFS is a pmxcfs that restarts while one file is opened. That file is missing, and those that were open are cut off.
type restartingFS struct {
	files     fs.FS
	during    string
	restarted bool
}

func (r *restartingFS) Open(name string) (fs.File, error) {
	if name == r.during {
		r.restarted = true
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	f, err := r.files.Open(name)
	if err != nil || r.restarted {
		return f, err
	}
	return oldFile{f, r}, nil
}

type oldFile struct {
	fs.File
	of *restartingFS
}

func (f oldFile) Read(b []byte) (int, error) {
	if f.of.restarted {
		return 0, &fs.PathError{Op: "read", Path: ".members", Err: syscall.ENOTCONN}
	}
	return f.File.Read(b)
}

func TestNoFileIsMissingWhilePmxcfsRestarts(t *testing.T) {
	for name, fsys := range map[string]fs.FS{"not mounted": fstest.MapFS{}, "restarted": &restartingFS{files: lab(), during: BackupNote}} {
		if at, err := fromFiles("/etc/pve", fsys, ReadLastBackup)(); !IsKind(err, NotMounted) {
			t.Errorf("%s: the last backup is %s, %v", name, at, err)
		}
	}
	h, err := HAFromFiles(&restartingFS{files: lab(), during: "ha/resources.cfg"}, time.Now)(t.Context())
	if !errors.Is(err, syscall.ENOTCONN) {
		t.Errorf("the state of HA is %+v, %v", h, err)
	}
}
