package runner

import (
	"context"
	"errors"
	"strings"
)

// explainTimeout names --timeout in the error of an operation whose context has reached its deadline.
func explainTimeout(ctx context.Context, err error) error {
	if err == nil || !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return err
	}
	return timeoutError{err}
}

// A timeoutError is an error after --timeout has passed. Its text avoids "context deadline exceeded", which the program would show as
// "no answer in time", as if a node had failed.
type timeoutError struct{ err error }

func (e timeoutError) Error() string {
	return "the operation has reached its --timeout: " + strings.ReplaceAll(e.err.Error(), context.DeadlineExceeded.Error(), "interrupted")
}

func (e timeoutError) Unwrap() error { return e.err }
