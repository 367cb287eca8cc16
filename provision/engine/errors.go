package engine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/operation"
)

// A StepError is the failure of a step, with the node and the change at which it failed.
type StepError struct {
	Step string
	Node string
	Path string   // Change.Path; "" if the step failed while it read or waited
	Text string   // Change.Summary, or else Change.Text
	UPID string   // ID of the failed task of Proxmox VE, or ""
	Log  []string // the last lines of the log of the task
	Hint string   // what the user can do, if Err is an *Advice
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

// stepError returns err as a StepError. c is the change that failed, or nil.
func stepError(s Step, c *Change, err error) *StepError {
	var (
		e      *StepError
		advice *operation.Advice
		task   *operation.TaskError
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

// A BlockedError says why a plan cannot be applied.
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
			continue // several steps have failed on the same read, which is shown once
		}
		text += "\n  the state of step " + u.Error()
	}
	for _, c := range e.Forbidden {
		text += "\n  " + c.String()
	}
	if names := e.accepts(); len(names) > 1 {
		text += "\nthe flag that overrides all these reasons is --accept " + strings.Join(names, ",")
	}
	return text
}

// accepts returns the values of --accept with which the plan can be applied, or nil if some refusal has none.
func (e *BlockedError) accepts() (names []string) {
	for _, c := range e.Forbidden {
		if len(c.Accept) == 0 {
			return nil
		}
		names = append(names, c.Accept...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var (
	// ErrChanged means that the cluster or the cluster file has changed since the plan was made.
	ErrChanged = errors.New("the cluster or the file has changed since the plan was made, or another version of quorate made it; run the plan command again")
	// ErrLocked means that another run of this user on this machine has the lock file for the cluster.
	ErrLocked = errors.New("another quorate command of this user is changing the cluster: wait until it ends")
)
