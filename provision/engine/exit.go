package engine

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/operation"
)

// ExitCode returns the exit code of the program after err. wrote says whether anything was changed. unreachable recognises the errors of
// nodes that do not answer; it can be nil.
func ExitCode(err error, wrote bool, unreachable func(error) bool) int {
	var (
		usage   *operation.UsageError
		blocked *BlockedError
	)
	switch {
	case err == nil:
		return operation.ExitOK
	case errors.As(err, &usage):
		return operation.ExitUsage
	case errors.Is(err, operation.ErrInterrupted), errors.Is(err, context.Canceled):
		return operation.ExitInterrupted
	case wrote:
		return operation.ExitPartial
	case errors.As(err, &blocked) && len(blocked.Forbidden) > 0:
		return operation.ExitError
	case unreachable != nil && unreachable(err):
		return operation.ExitUnreachable
	}
	return operation.ExitError
}
