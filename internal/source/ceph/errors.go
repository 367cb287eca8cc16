package ceph

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"syscall"
)

// A Kind classifies an error, for errors.Is. Its text is the label reason of quorate_source_request_errors_total.
type Kind string

// The kinds of errors.
const (
	ErrNotConfigured Kind = "not_configured" // there is no ceph.conf, so this machine does not use Ceph
	ErrNotBuilt      Kind = "not_built"      // this build of the program cannot load librados
	ErrNoLibrary     Kind = "no_library"     // librados is missing or damaged
	ErrConf          Kind = "conf"           // ceph.conf is unreadable or malformed
	ErrKeyring       Kind = "keyring"        // no readable keyring has a key of the user
	ErrNotConnected  Kind = "not_connected"  // there is no connection to the monitors
	ErrRefused       Kind = "refused"        // the user may not log in, or may not send the command
	ErrWrongCluster  Kind = "wrong_cluster"  // the monitors have another fsid than ceph.conf
	ErrTimeout       Kind = "timeout"
	ErrNoQuorum      Kind = "no_quorum" // the monitors have no quorum
	ErrNoManager     Kind = "no_mgr"    // there is no active manager
	ErrAnswer        Kind = "answer"    // an answer has an unexpected format
	ErrCommand       Kind = "command"   // a command failed for another reason
)

func (k Kind) Error() string { return string(k) }

// Reason returns the value for the label reason of the error metrics.
func (k Kind) Reason() string { return string(k) }

// IsLogin reports whether the error lies with this client: its key, its ceph.conf or its librados. Such an error does not show that the
// monitors are down.
func (k Kind) IsLogin() bool {
	return slices.Contains([]Kind{ErrConf, ErrKeyring, ErrNoLibrary, ErrRefused, ErrWrongCluster}, k)
}

// An Error is an error of this package. It never contains a key.
type Error struct {
	Kind Kind
	Msg  string
	Err  error // the cause, may be nil
}

func (e *Error) Error() string {
	if e.Err == nil {
		return e.Msg
	}
	return e.Msg + ": " + e.Err.Error()
}

// Unwrap returns the kind and the cause.
func (e *Error) Unwrap() []error {
	if e.Err == nil {
		return []error{e.Kind}
	}
	return []error{e.Kind, e.Err}
}

func newError(k Kind, cause error, format string, args ...any) *Error {
	return &Error{Kind: k, Msg: fmt.Sprintf(format, args...), Err: cause}
}

func noQuorumError() error {
	return newError(ErrNoQuorum, nil, "the monitors have no quorum: start monitors until more than half of them run")
}

// isAny returns whether err has one of the kinds.
func isAny(err error, kinds []Kind) bool {
	return slices.ContainsFunc(kinds, func(k Kind) bool { return errors.Is(err, k) })
}

// commandError converts the error number of a failed command into an *Error. info is Ceph's message about the failure.
func commandError(command string, number syscall.Errno, info string) error {
	switch number {
	case syscall.ETIMEDOUT:
		return newError(ErrTimeout, nil, "timeout of %q", command)
	case syscall.ENOTCONN, syscall.ESHUTDOWN:
		return newError(ErrNotConnected, nil, "%q: connection lost", command)
	case syscall.EPERM, syscall.EACCES:
		return newError(ErrRefused, nil, "%q refused: %s; the user needs the caps mon 'allow r' mgr 'allow r'", command, cmp.Or(info, "permission denied"))
	}
	return newError(ErrCommand, nil, "%q failed: %s (error %d)", command, cmp.Or(info, "no reason given"), int(number))
}
