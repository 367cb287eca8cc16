package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// While members come and go, the answer to a command does not show whether it has worked. For example, `ceph mon remove` takes
// milliseconds, but its client hangs if the removal changes the rank of the monitor that it has asked.

// verifyByState lets the state of the cluster decide whether the changes of some steps are made. The engine reads the state after a
// success. These steps also read it after an error and after a missing answer, and continue as a second run would. The commands
// of e get a time limit.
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

// makeChange ignores the error of a command or a request if the step no longer needs the change. An error with advice always counts,
// because the user has something to do.
func makeChange(o *op.Op, step engine.Step, c engine.Change) error {
	err := c.Do(o.Ctx, o.Report)
	_, lost := errors.AsType[*nodes.LostError](err)
	_, ofAPI := errors.AsType[*pve.Error](err)
	// Other errors, such as those of waits and checks, are based on the state of the cluster already.
	isCommandError := lost || ofAPI || op.CommandFailed(err)
	_, hasAdvice := errors.AsType[*engine.Advice](err)
	if !isCommandError || hasAdvice || o.Ctx.Err() != nil {
		return err
	}

	if !disappearsFromPlan(o, step, c) {
		return err
	}
	o.Report.Warning(c.Node, "", fmt.Sprintf("continuing, because %q is no longer needed after this error: %v", c.Text, err), nil)
	return nil
}

// visibilityTimeout is how long the effect of a request may need to be visible. A join is the slowest.
const visibilityTimeout = 30 * time.Second

// disappearsFromPlan returns whether a change disappears from the plan of its step. It is false if the state cannot be read.
func disappearsFromPlan(o *op.Op, step engine.Step, c engine.Change) bool {
	if step.Resume != nil && step.Resume(o.Ctx, o.Report) != nil { // the request can have started a task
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

// timeoutOf returns how long a command that changes something may run.
func (l *timeLimitedNodes) timeoutOf(c nodes.Command) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isCephSlow = l.isCephSlow || c.String() == l.timedOut
	switch {
	case c.Argv[0] == "ceph" && !l.isCephSlow: // the daemons do the work, so it is safe to end the client and to send the command again
		return 15 * time.Second
	case c.Argv[0] == "pveceph", slices.Contains(c.Argv, "apt-get"): // they download packages
		return 2 * time.Hour
	}
	return 10 * time.Minute
}

// timeLimitedNodes ends commands after timeoutOf. The error is that of a lost connection, after which the engine repeats a step.
type timeLimitedNodes struct {
	nodes.Set

	mu         sync.Mutex
	timedOut   string // the last command that got no answer
	isCephSlow bool   // it was needed again, so the limit may be too short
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
