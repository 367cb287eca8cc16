package op

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// An Op is one operation on the cluster: a plan, a change or a wait. One goroutine uses it.
//
// Its methods return every error. A value is empty only if the node has answered that the object does not exist.
type Op struct {
	*Env
	Ctx    context.Context
	Report engine.Reporter // empty in a plan
	Member string          // with quorum, if it was needed
}

// Plan returns the Plan function of a step.
func (e *Env) Plan(f func(*Op) ([]engine.Change, error)) func(context.Context) ([]engine.Change, error) {
	return func(ctx context.Context) ([]engine.Change, error) {
		return f(&Op{Env: e, Ctx: ctx})
	}
}

// PlanEach returns a function that plans the changes of several nodes at the same time.
func (e *Env) PlanEach(names []string, f func(o *Op, node string) ([]engine.Change, error)) func(context.Context) ([]engine.Change, error) {
	return e.Plan(func(o *Op) ([]engine.Change, error) { return OnNodes(o, names, f) })
}

// Do returns a function that makes a change, or waits after it.
func (e *Env) Do(f func(*Op) error) func(context.Context, engine.Reporter) error {
	return func(ctx context.Context, report engine.Reporter) error {
		return f(&Op{Env: e, Ctx: ctx, Report: report})
	}
}

// OnNodes calls f for several nodes at the same time, each with its own Op. It joins the results in the order of the nodes.
func OnNodes[T any](o *Op, names []string, f func(o *Op, node string) ([]T, error)) ([]T, error) {
	parts, err := parallel.Map(names, func(node string) ([]T, error) {
		return f(&Op{Env: o.Env, Ctx: o.Ctx, Report: o.Report}, node)
	})
	if err != nil {
		return nil, err
	}
	return slices.Concat(parts...), nil
}

// Secret reads a secret of the file. what describes it in an error.
func (o *Op) Secret(s spec.Secret, what string) (string, error) {
	value, err := s.Resolve(o.Ctx, o.Resolver)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", what, err)
	}
	o.Redact.Add(value)
	return value, nil
}

// Keep saves a value in the record of the run, before it is changed.
func (o *Op) Keep(name, data string) { o.Report.Keep(name, []byte(data)) }

// Advise adds to an error what the user can do. It returns nil if err is nil.
func Advise(err error, node, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return &engine.Advice{Node: node, Err: err, Do: fmt.Sprintf(format, args...)}
}

// Wait returns when check returns true. Services restart, join or elect a leader after a change, so an error of reading means
// "not yet". state describes what is missing.
func (o *Op) Wait(what string, limit time.Duration, check func(o *Op) (done bool, state string, err error)) error {
	p := wait.Poll{Clock: o.Clock, What: what, Limit: limit, Again: nodes.Awaitable, Show: o.ReportWait}
	return o.Until(p, func(ctx context.Context) (bool, string, error) {
		return check(&Op{Env: o.Env, Ctx: ctx, Report: o.Report})
	})
}

// Until runs a wait, and publishes it for `quorate status`.
func (o *Op) Until(p wait.Poll, check func(context.Context) (done bool, state string, err error)) error {
	if o.Waiting != nil {
		w := progress.Wait{For: p.What, Until: o.Clock.Now().Add(p.Limit)}
		if deadline, ok := o.Ctx.Deadline(); ok && deadline.Before(w.Until) {
			w.Until = deadline
		}
		if p.Limit != DataLimit { // a short wait belongs to its change
			w.End = "it ends by itself; `quorate operation stop` stops the operation before its next change"
		}
		done := o.Waiting(w)
		defer done()
	}
	return p.Until(o.Ctx, check)
}

// ReportWait shows a wait as the progress of the current change, or by itself if there is none.
func (o *Op) ReportWait(line string) {
	switch {
	case o.Report.Send != nil:
		o.Report.Progress("", line)
	case o.ShowWait != nil:
		o.ShowWait(line)
	}
}

// A ProblemFinder lists what is wrong with a part of the cluster. Waits and `provision verify` use the same ones.
type ProblemFinder func(*Op) ([]string, error)

// WaitUntilNone returns a function that waits until find reports no problem.
func (e *Env) WaitUntilNone(what string, limit time.Duration, prefix string, find ProblemFinder) func(context.Context, engine.Reporter) error {
	return e.Do(func(o *Op) error {
		return o.Wait(what, limit, func(o *Op) (bool, string, error) {
			problems, err := find(o)
			return len(problems) == 0, prefix + strings.Join(problems, ", "), err
		})
	})
}
