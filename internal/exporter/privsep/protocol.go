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
	// Status returns the status of the source. It is nil if the handler reports no status.
	Status func() source.Status
}

// A header is the first part of each response. The value follows it.
type header struct {
	Failed bool
	Text   string // of the error
	Reason string // source.Reason of the error
	Status source.Status

	HasValue bool   // lets the client detect a value that gob failed to encode
	FileName string // of the file that comes with the response, for its errors
}

// An Error is an error of the root process. errors.Is matches errors with the same Reason.
type Error struct{ text, reason string }

func (e *Error) Error() string { return e.text }

// Reason returns the source.Reason of the original error.
func (e *Error) Reason() string { return e.reason }

// Is reports whether target has the same reason. The reason "timeout" also matches context.DeadlineExceeded.
func (e *Error) Is(target error) bool {
	if kind, ok := target.(interface{ Reason() string }); ok && kind.Reason() == e.reason {
		return true
	}
	return target == context.DeadlineExceeded && e.reason == "timeout"
}
