package pbs

import (
	"errors"
	"strings"
)

// A Reason says why a storage is not read. It is the value of a label.
type Reason string

// The reasons. The last two are no failure.
const (
	Unreachable  Reason = "unreachable"
	Timeout      Reason = "timeout"
	Untrusted    Reason = "certificate"
	Unauthorized Reason = "unauthorized"
	Forbidden    Reason = "forbidden"
	ServerError  Reason = "server_error" // such as a datastore in maintenance
	TooLarge     Reason = "too_large"
	Malformed    Reason = "malformed"
	BadTokenFile Reason = "token_file"

	Disabled Reason = "disabled" // the storage is
	Pending  Reason = "pending"  // the server was not asked yet
)

// IsFailure reports whether the storage should be readable.
func (r Reason) IsFailure() bool { return r != "" && r != Disabled && r != Pending }

// An Error is a failed request to a server.
type Error struct {
	Kind Reason
	Text string // has no secret
}

func (e *Error) Error() string { return e.Text }

// Reason implements the interface of source.Reason.
func (e *Error) Reason() string { return string(e.Kind) }

// reasonOf returns the Reason of an error of a Client, or "" for nil.
func reasonOf(err error) Reason {
	if e, is := errors.AsType[*Error](err); is {
		return e.Kind
	}
	if err != nil {
		return ServerError
	}
	return ""
}

// Repair returns what to do about an error of a Client for a storage and the token with this ID.
func Repair(err error, s Storage, tokenID string) string {
	switch reasonOf(err) {
	case Unreachable, Timeout:
		_, port := s.Server.hostAndPort()
		return "check that the server runs, and that this machine can resolve its name and reach its TCP port " + port
	case Untrusted:
		return "compare the fingerprint with `proxmox-backup-manager cert info` on the server, and set it in the storage " + s.Name
	case Unauthorized:
		return "check the secret, and that the token and its user exist, are enabled and have not expired"
	case Forbidden:
		return strings.Join(GrantCommands(tokenID, s), "; ") + "   # on " + string(s.Server)
	case TooLarge:
		return "prune the backups of this guest"
	}
	return "check the datastore " + s.Datastore + " in the web interface of the server"
}
