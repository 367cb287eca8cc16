package engine

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/quorate/quorate/internal/operation"
)

// A UsageError is a wrong flag or argument.
type UsageError = operation.UsageError

// A StepError is the failure of a step, with the node and the change at which it failed.
type StepError struct {
	Step string
	Node string
	Path string // of the change, "" while reading or waiting
	Text string // of the change
	UPID string
	Log  []string // the last lines of the task
	Hint string   // the next step, if Err is an *Advice
	Err  error
}

func (e *StepError) Error() string {
	text := fmt.Sprintf("step %s: ", e.Step)
	if e.Node != "" {
		text = e.Node + ": " + text
	}
	if what := cmp.Or(e.Text, e.Path); what != "" {
		text += what + ": "
	}
	return text + e.Err.Error()
}

func (e *StepError) Unwrap() error { return e.Err }

// A TaskError is a task of Proxmox VE that failed.
type TaskError = operation.TaskError

// An Advice is an error with what to do next.
type Advice = operation.Advice

// stepError returns err as a StepError. c is the change that failed, or nil.
func stepError(s Step, c *Change, err error) *StepError {
	var (
		e      *StepError
		advice *Advice
		task   *TaskError
	)
	if errors.As(err, &e) {
		return e
	}

	e = &StepError{Step: s.Name, Err: err}
	if c != nil {
		e.Node = c.Node
		e.Path = c.Path
		e.Text = cmp.Or(c.Summary, c.Text)
	}

	if errors.As(err, &advice) {
		e.Node = cmp.Or(advice.Node, e.Node)
		e.Hint = advice.Do
	}
	if errors.As(err, &task) {
		e.Node = cmp.Or(task.Node, e.Node)
		e.UPID = task.UPID
		e.Log = task.Log
	}
	return e
}

// A BlockedError is a plan that cannot be applied.
type BlockedError struct {
	Unknown   []error // steps whose state cannot be read
	Forbidden []Change
	Causes    []error // the errors in Unknown, without the names of the steps
}

func (e *BlockedError) Unwrap() []error { return e.Unknown }

func (e *BlockedError) Error() string {
	text := "the plan cannot be applied, nothing was changed:"
	for i, u := range e.Unknown {
		repeatsCause := i > 0 && i < len(e.Causes) && errors.Is(e.Causes[i], e.Causes[i-1])
		if repeatsCause {
			continue // the steps share one read
		}
		text += "\n  the state of step " + u.Error()
	}
	for _, c := range e.Forbidden {
		text += "\n  " + c.String()
	}
	return text
}

var (
	// ErrChanged means that the cluster or the file has changed since the plan was made.
	ErrChanged = errors.New("the cluster or the file has changed since the plan was made; run the plan command again")
	// ErrInterrupted means that the user stopped the run.
	ErrInterrupted = operation.ErrInterrupted
	// ErrLocked means that another run is active.
	ErrLocked = errors.New("another quorate command of this user is changing the cluster: wait until it ends")
)
