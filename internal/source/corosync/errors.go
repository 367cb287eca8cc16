package corosync

import (
	"errors"
	"fmt"
)

// An Error is a kind of failure of corosync or its libraries.
type Error struct{ reason, text string }

func (e *Error) Error() string { return e.text }

// Reason returns the value for the label reason of the error metrics.
func (e *Error) Reason() string { return e.reason }

// The errors that a Client can return, for errors.Is.
var (
	ErrStopped        = &Error{"stopped", "the daemon does not answer: check `systemctl status corosync`"}
	ErrNoSharedMemory = &Error{"shared_memory", "no access to the buffers in /dev/shm: the exporter needs the /dev/shm of the host"}
	ErrAccess         = &Error{"access", "access denied: run the exporter as root, or set Group=root in its unit"}
	ErrNotBuilt       = &Error{"not_built", "this program was built without corosync support: use the Debian package"}
	ErrNoLibrary      = &Error{"no_library", "cannot load a library"}

	errStarting = &Error{"busy", "the daemon is starting"}
	errLibrary  = &Error{"library", "error in a corosync library"}
)

// csErrors translates the error values of cs_error_t. All others become errLibrary. If corosync does not run, each call of the libraries
// returns CS_ERR_LIBRARY.
var csErrors = map[int]struct {
	name string
	err  *Error
}{
	csErrLibrary:   {"CS_ERR_LIBRARY", ErrStopped},
	csErrTryAgain:  {"CS_ERR_TRY_AGAIN", errStarting},
	csErrBadHandle: {"CS_ERR_BAD_HANDLE", ErrStopped},
	csErrAccess:    {"CS_ERR_ACCESS", ErrAccess},
	csErrNotExist:  {"CS_ERR_NOT_EXIST", ErrNoSharedMemory}, // if it only means a missing key or node, the caller handles it first
}

// csCheck converts the result of a call of a corosync library into an error, or nil for success.
func csCheck(call string, code int) error {
	if code == csOK {
		return nil
	}
	if e, ok := csErrors[code]; ok {
		return fmt.Errorf("%w (%s: %s)", e.err, call, e.name)
	}
	return fmt.Errorf("%w (%s: cs_error_t %d)", errLibrary, call, code)
}

// isBroken reports whether err requires a new connection. That is so for each error of a library call, except "try again".
func isBroken(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e != errStarting
}
