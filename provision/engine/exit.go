package engine

import (
	"context"
	"errors"

	"github.com/quorate/quorate/internal/operation"
)

// The exit codes of the commands.
const (
	ExitOK          = operation.ExitOK
	ExitError       = operation.ExitError
	ExitChanges     = operation.ExitChanges     // the plan has changes, and --detailed-exitcode is set
	ExitUnreachable = operation.ExitUnreachable // a node does not answer, or refuses the login
	ExitPreflight   = operation.ExitPreflight
	ExitPartial     = operation.ExitPartial // the run failed after some changes
	ExitVerify      = operation.ExitVerify
	ExitUsage       = operation.ExitUsage
	ExitInterrupted = operation.ExitInterrupted
)

// ExitCode returns the exit code of the program after err. wrote says whether anything was changed. unreachable recognises the errors of
// nodes that do not answer; it can be nil.
func ExitCode(err error, wrote bool, unreachable func(error) bool) int {
	var (
		usage   *UsageError
		blocked *BlockedError
	)
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &usage):
		return ExitUsage
	case errors.Is(err, ErrInterrupted), errors.Is(err, context.Canceled):
		return ExitInterrupted
	case wrote:
		return ExitPartial
	case errors.As(err, &blocked) && len(blocked.Forbidden) > 0:
		return ExitError
	case unreachable != nil && unreachable(err):
		return ExitUnreachable
	}
	return ExitError
}
