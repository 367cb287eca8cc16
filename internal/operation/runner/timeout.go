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

// A timeoutError replaces the text of the context's error, which people would see as "no answer in time".
type timeoutError struct{ err error }

func (e timeoutError) Error() string {
	return "the operation has reached its --timeout: " + strings.ReplaceAll(e.err.Error(), context.DeadlineExceeded.Error(), "interrupted")
}

func (e timeoutError) Unwrap() error { return e.err }
