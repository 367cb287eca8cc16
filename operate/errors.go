package operate

import "github.com/quorate/quorate/internal/operation"

// A RefusedError is the error of an operation that did not start, because a check failed. Nothing was changed.
type RefusedError = operation.RefusedError

// An UnfinishedError is the error of an operation that stopped after it had changed something.
type UnfinishedError = operation.UnfinishedError

// ErrNotConfirmed is the error if the Confirm function of an operation returns false.
var ErrNotConfirmed = operation.ErrNotConfirmed

// ExitCode returns the exit code of the program for an error. unreachable reports whether an error means that a node does not answer;
// it may be nil.
func ExitCode(err error, unreachable func(error) bool) int {
	return operation.ExitCode(err, unreachable)
}
