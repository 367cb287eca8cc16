// Package privsep splits a program into two processes: a small one with root's rights, and one without rights that
// talks to the network.
//
//	process without rights                          root process
//	HTTP, TLS, API of Proxmox VE, Ceph, /pve        corosync, QEMU monitors, files of root
//	Client ──────────── request: 5 bytes ─────────▶ Serve
//	       ◀── value, error, status, or a socket ──
//
// A request is a number from a fixed list and has no parameters. An attacker who controls the process without rights
// can therefore only get the responses that the exporter gets.
//
// Divide starts the root process as a child and then replaces itself by the process without rights. So the main process
// of the service has no rights, and it ends in time even if a call in the root process hangs. The root process ends when
// its socket is closed.
package privsep

import (
	"context"

	"github.com/quorate/quorate/internal/source"
)

// A Request is the number of a request. Both processes run the same program, so the numbers agree.
type Request uint8

// A Handler handles a request in the root process.
type Handler struct {
	// Read returns a value that encoding/gob can encode. With an error, the value may be incomplete.
	Read func(ctx context.Context) (any, error)
	// Status returns the status of the source; nil if there is no source.
	Status func() source.Status
}

type header struct {
	Failed bool
	Text   string // of the error
	Reason string // source.Reason of the error
	Status source.Status

	HasValue bool // else a value that gob cannot encode would arrive as an empty one
}

// An Error is an error of the root process. errors.Is matches errors with the same Reason.
type Error struct{ text, reason string }

func (e *Error) Error() string { return e.text }

func (e *Error) Reason() string { return e.reason }

// Is returns whether target has the same reason.
func (e *Error) Is(target error) bool {
	if kind, ok := target.(interface{ Reason() string }); ok && kind.Reason() == e.reason {
		return true
	}
	return target == context.DeadlineExceeded && e.reason == "timeout"
}
