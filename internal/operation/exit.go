package operation

import (
	"context"
	"errors"
)

// The exit codes of the commands.
const (
	ExitOK          = 0
	ExitError       = 1
	ExitChanges     = 2 // the plan has changes, and --detailed-exitcode is set
	ExitUnreachable = 3 // a node does not answer, or refuses the login
	// ExitPreflight means that a check has refused the operation, and nothing was changed.
	ExitPreflight = 4
	ExitPartial   = 5 // the run failed after some changes
	// ExitVerify means that the command ran to its end, and found a problem.
	ExitVerify      = 6
	ExitUsage       = 64
	ExitInterrupted = 130
)

// ExitCode returns the exit code of the program for an error. unreachable reports whether an error means that a node does not answer;
// it may be nil.
func ExitCode(err error, unreachable func(error) bool) int {
	var (
		refused    *RefusedError
		unfinished *UnfinishedError
		usage      *UsageError
	)

	switch {
	case err == nil:
		return ExitOK
	case errors.Is(err, context.Canceled):
		return ExitInterrupted
	case errors.As(err, &unfinished):
		return ExitPartial
	case errors.As(err, &refused):
		return ExitPreflight
	case errors.As(err, &usage):
		return ExitUsage
	case errors.Is(err, ErrInterrupted):
		return ExitInterrupted
	case unreachable != nil && unreachable(err):
		return ExitUnreachable
	}
	return ExitError
}
