//go:build cgo

package ceph

import (
	"errors"
	"syscall"
)

// errNoLibrary is the error of newHandle if librados is missing or damaged.
var errNoLibrary = errors.New("cannot load librados")

// A handle is a cluster handle of librados. The default build calls the library directly; a build with the tag goceph
// calls it through go-ceph. Each has its newHandle. An error of the library is a syscall.Errno.
type handle interface {
	readConf(path string) error
	setOption(name, value string) error
	connect() error
	monCommand(command []byte) (answer []byte, status string, err error)
	fsid() (string, error)
	// free ends the threads of the handle and frees its memory, also if it never connected. It must be the last call.
	free()
}

// resultError converts the result of a function of librados, which has the number of an error with either sign.
func resultError(result int) error {
	if result == 0 {
		return nil
	}
	return syscall.Errno(max(result, -result))
}
