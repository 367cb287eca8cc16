package operation

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// ErrNotConfirmed is the error if the user does not confirm the plan of an operation.
var ErrNotConfirmed = errors.New("not confirmed; nothing was changed")

// ErrInterrupted means that the user stopped the run.
var ErrInterrupted = errors.New("interrupted: run the same command again to continue")

// A UsageError is a wrong flag or argument.
type UsageError struct{ Text string }

func (e *UsageError) Error() string { return e.Text }

// A TaskError is a task of Proxmox VE that failed. Tasks.Failure creates it.
type TaskError struct {
	Node, UPID string
	Status     string   // the exitstatus of the task
	Log        []string // the last lines of its log

	cause []string // the lines of the log that can explain the failure
}

func (e *TaskError) Error() string {
	return fmt.Sprintf("the task ended with %q%s", pve.LogText(e.Status), e.details())
}

// Reason returns the status, the cause in the log, and the command that shows the log. Unlike Error, it is for a sentence that already
// says what has failed.
func (e *TaskError) Reason() string { return pve.LogText(e.Status) + e.details() }

func (e *TaskError) details() string {
	see := fmt.Sprintf("; see `pvesh get /nodes/%s/tasks/%s/log`", e.Node, e.UPID)
	if len(e.cause) == 0 {
		return see
	}
	return "; log: " + strings.Join(e.cause, " | ") + see
}

// An Advice is an error together with the next step for the user, which is in the field Do.
type Advice struct {
	Node string
	Err  error
	Do   string
}

func (e *Advice) Error() string { return fmt.Sprintf("%v (%s)", e.Err, e.Do) }
func (e *Advice) Unwrap() error { return e.Err }

// A RefusedError is the error of an operation that did not start, because a check failed. Nothing was changed.
type RefusedError struct {
	What    string // the operation: "take pve2 down"
	Reasons []string
}

func (e *RefusedError) Error() string {
	return "cannot " + e.What + "; nothing was changed:\n  - " + strings.Join(e.Reasons, "\n  - ")
}

// Refuse returns a *RefusedError, or nil if there is no reason.
func Refuse(what string, reasons Reasons) error {
	if len(reasons) == 0 {
		return nil
	}
	return &RefusedError{What: what, Reasons: reasons.Texts()}
}

// An UnfinishedError is the error of an operation that stopped after it had changed something.
type UnfinishedError struct {
	Err  error
	Left string // the current state: "pve2 is in maintenance"
	Do   string // the next step

	text string // the text of Err, without the state and the next step of an inner *UnfinishedError
}

// RunAgain is the usual next step of an *UnfinishedError, if no special action is needed.
const RunAgain = "correct the cause, then run this command again"

// Unfinished returns an *UnfinishedError with the current state and the next step.
//
// err can be a *RefusedError, if a check has failed after the first change. Its text "nothing was changed" would be false then, so only its
// reasons are kept.
func Unfinished(err error, state, next string) error {
	var refused *RefusedError
	if errors.As(err, &refused) {
		err = errors.New("cannot " + refused.What + ": " + strings.Join(refused.Reasons, "; "))
	}

	// err can come from an inner operation, such as a migration within a maintenance. Put the state and the next step of that operation
	// before our own.
	var inner *UnfinishedError
	if errors.As(err, &inner) {
		state = inner.Left + "; " + state
		if inner.Do != RunAgain {
			next = inner.Do + "; then " + next
		}
	}
	return &UnfinishedError{Err: err, Left: state, Do: next, text: Cause(err)}
}

// Cause returns the text of err. If err wraps an *UnfinishedError, the lines with the current state and the next step are left out.
func Cause(err error) string {
	if part, ok := errors.AsType[*UnfinishedError](err); ok {
		return strings.Replace(err.Error(), part.Error(), part.cause(), 1)
	}
	return err.Error()
}

func (e *UnfinishedError) Error() string {
	return e.cause() + "\n  Current state: " + e.Left + "\n  Next step: " + e.Do
}

func (e *UnfinishedError) cause() string {
	if e.text == "" && e.Err != nil {
		return e.Err.Error()
	}
	return e.text
}

// Unwrap returns the cause.
func (e *UnfinishedError) Unwrap() error { return e.Err }
