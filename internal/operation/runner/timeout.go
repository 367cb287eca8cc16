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

// A timeoutError is the error of an operation that has reached its --timeout. Its text avoids the words "context deadline exceeded",
// because ui.PlainError turns them into "no answer in time", which suggests that a node has failed.
type timeoutError struct{ err error }

func (e timeoutError) Error() string {
	return "the operation has reached its --timeout: " + strings.ReplaceAll(e.err.Error(), context.DeadlineExceeded.Error(), "interrupted")
}

func (e timeoutError) Unwrap() error { return e.err }
