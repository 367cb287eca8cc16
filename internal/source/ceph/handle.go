package ceph

import (
	"errors"
	"syscall"
)

// errNoLibrary is the error of newHandle if librados is missing or damaged.
var errNoLibrary = errors.New("cannot load librados")

// A handle is a cluster handle of librados. There are two implementations, each with its own function newHandle: the default build calls
// librados directly, and a build with the tag goceph calls it through go-ceph. Both return the errors of librados as syscall.Errno.
type handle interface {
	readConf(path string) error
	setOption(name, value string) error
	connect() error
	monCommand(command []byte) (answer []byte, status string, err error)
	fsid() (string, error)
	// free ends the threads of the handle and frees its memory, even if the handle never connected. It must be the last call.
	free()
}

// resultError converts the result of a librados function into an error. 0 is success. Any other result is an errno, which can be positive
// or negative.
func resultError(result int) error {
	if result == 0 {
		return nil
	}
	return syscall.Errno(max(result, -result))
}
