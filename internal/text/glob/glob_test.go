package glob

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
)

// brokenFS fails for one name.
type brokenFS struct {
	fs.FS
	broken string
}

func (b brokenFS) Open(name string) (fs.File, error) {
	if name == b.broken {
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EIO}
	}
	return b.FS.Open(name)
}

func TestFiles(t *testing.T) {
	files := fstest.MapFS{"nodes/a/1.conf": {}, "nodes/b/2.conf": {}, "nodes/b/2.tmp": {}, "nodes/file": {}}
	for _, c := range []struct {
		pattern, broken, want string
		err                   error
	}{
		{pattern: "nodes/*/*.conf", want: "nodes/a/1.conf nodes/b/2.conf"},
		{pattern: "missing/*.conf"},
		{pattern: "nodes/a/missing"},
		{pattern: "nodes/*/*.conf", broken: "nodes", err: syscall.EIO},
		{pattern: "nodes/*/*.conf", broken: "nodes/b", err: syscall.EIO},
		{pattern: "nodes/a/1.conf", broken: "nodes/a/1.conf", err: syscall.EIO},
	} {
		names, err := Files(brokenFS{files, c.broken}, c.pattern)
		if strings.Join(names, " ") != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s with %q broken: got %q, %v; want %q, %v", c.pattern, c.broken, names, err, c.want, c.err)
		}
	}
}
