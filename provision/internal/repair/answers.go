package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// While nodes or monitors join and leave, the result of a command does not reliably show whether it has worked. For example,
// `ceph mon remove` is done in milliseconds. But if the removal changes the rank of the monitor that the client is connected to, the client
// hangs.

// verifyByState wraps the changes of steps, so that the state of the cluster decides whether they have succeeded. If a command fails or
// gets no answer, the step is planned again. If the change is gone from the new plan, it has worked, and the run continues. Steps with
// PartialPlan are not wrapped, because their plan does not prove that a change is complete.
//
// verifyByState also replaces e.Nodes, so that commands that change something have a timeout.
func verifyByState(e *op.Env, all []engine.Step) []engine.Step {
	e.Nodes = &timeLimitedNodes{Set: e.Nodes}
	for i, step := range all {
		if step.PartialPlan {
			continue
		}
		all[i].Plan = func(ctx context.Context) ([]engine.Change, error) {
			changes, err := step.Plan(ctx)
			for j, c := range changes {
				if c.Writes() {
					changes[j].Do = e.Do(func(o *op.Op) error { return makeChange(o, step, c) })
				}
			}
			return changes, err
		}
	}
	return all
}

// makeChange makes a change. If a command or an API request fails, but the step then no longer needs the change, the error becomes a
// warning. An error with advice is always returned, because the user has something to do.
func makeChange(o *op.Op, step engine.Step, c engine.Change) error {
	err := c.Do(o.Ctx, o.Report)
	_, lost := errors.AsType[*nodes.LostError](err)
	_, ofAPI := errors.AsType[*pve.Error](err)
	// Only the errors of commands and requests are checked against the state of the cluster. Other errors, such as those of waits and
	// checks, are based on that state already.
	isCommandError := lost || ofAPI || op.CommandFailed(err)
	_, hasAdvice := errors.AsType[*operation.Advice](err)
	if !isCommandError || hasAdvice || o.Ctx.Err() != nil {
		return err
	}

	if !disappearsFromPlan(o, step, c) {
		return err
	}
	o.Report.Warning(c.Node, "", fmt.Sprintf("continuing, because %q is no longer needed after this error: %v", c.Text, err), nil)
	return nil
}

// visibilityTimeout is how long it may take until the effect of a request shows in the state of the cluster. A join takes longest.
const visibilityTimeout = 30 * time.Second

// disappearsFromPlan plans a step repeatedly, and returns whether the change c is gone from its plan within visibilityTimeout. It returns
// false if the plan has a forbidden change, or if the state cannot be read.
func disappearsFromPlan(o *op.Op, step engine.Step, c engine.Change) bool {
	if step.Resume != nil && step.Resume(o.Ctx, o.Report) != nil { // wait for a task that the failed request may have started
		return false
	}
	isOpen := func(planned engine.Change) bool {
		isStillPlanned := planned.Path == c.Path && planned.Node == c.Node && planned.Writes()
		return isStillPlanned || planned.Action == engine.Forbidden
	}
	err := o.Wait("the change to be visible", visibilityTimeout, func(o *op.Op) (bool, string, error) {
		planned, err := step.Plan(o.Ctx)
		return !slices.ContainsFunc(planned, isOpen), "still to do: " + c.Text, err
	})
	return err == nil
}

// timeoutOf returns how long a command that changes something may run. A ceph command gets a short timeout at first. When a command is
// retried after a timeout, Ceph may just be slow, so from then on all ceph commands get the normal timeout.
func (l *timeLimitedNodes) timeoutOf(c nodes.Command) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isCephSlow = l.isCephSlow || c.String() == l.timedOut
	switch {
	case c.Argv[0] == "ceph" && !l.isCephSlow: // the monitors do the work, so it is safe to end the client and repeat the command
		return 15 * time.Second
	case c.Argv[0] == "pveceph", slices.Contains(c.Argv, "apt-get"): // these can download packages
		return 2 * time.Hour
	}
	return 10 * time.Minute
}

// timeLimitedNodes runs commands that change something with a timeout. A timeout is reported as a lost connection, so that the engine
// retries the step.
type timeLimitedNodes struct {
	nodes.Set

	mu         sync.Mutex
	timedOut   string // the last command that has timed out
	isCephSlow bool   // a command was sent again after a timeout, so the short timeout for ceph may be too short
}

// Shell implements nodes.Set.
func (l *timeLimitedNodes) Shell(node string) nodes.Shell {
	return timeLimitedShell{l.Set.Shell(node), node, l}
}

type timeLimitedShell struct {
	shell  nodes.Shell
	node   string
	limits *timeLimitedNodes
}

// Run implements nodes.Shell.
func (s timeLimitedShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if c.Reads() {
		return s.shell.Run(ctx, c)
	}
	limit := s.limits.timeoutOf(c)
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	out, err := s.shell.Run(limited, c)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		s.limits.mu.Lock()
		s.limits.timedOut = c.String()
		s.limits.mu.Unlock()
		err = &nodes.LostError{Node: s.node, What: "`" + c.String() + "`", Err: fmt.Errorf("no answer in %s", limit)}
	}
	return out, err
}
