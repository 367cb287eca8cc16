package steps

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
	ctx    context.Context
	report engine.Reporter // empty in a plan
	member string          // with quorum, if it was needed
	checks []problemFinder // selected for Problems
}

// plan returns the Plan function of a step.
func (e *Env) plan(f func(*Op) ([]engine.Change, error)) func(context.Context) ([]engine.Change, error) {
	return func(ctx context.Context) ([]engine.Change, error) {
		return f(&Op{Env: e, ctx: ctx})
	}
}

// planEach returns a function that plans the changes of several nodes at the same time.
func (e *Env) planEach(names []string, f func(o *Op, node string) ([]engine.Change, error)) func(context.Context) ([]engine.Change, error) {
	return e.plan(func(o *Op) ([]engine.Change, error) { return onNodes(o, names, f) })
}

// do returns a function that makes a change, or waits after it.
func (e *Env) do(f func(*Op) error) func(context.Context, engine.Reporter) error {
	return func(ctx context.Context, report engine.Reporter) error {
		return f(&Op{Env: e, ctx: ctx, report: report})
	}
}

// onNodes calls f for several nodes at the same time, each with its own Op. It joins the results in the order of the nodes.
func onNodes[T any](o *Op, names []string, f func(o *Op, node string) ([]T, error)) ([]T, error) {
	parts, err := parallel.Map(names, func(node string) ([]T, error) {
		return f(&Op{Env: o.Env, ctx: o.ctx, report: o.report}, node)
	})
	if err != nil {
		return nil, err
	}
	return slices.Concat(parts...), nil
}

// secret reads a secret of the file. what describes it in an error.
func (o *Op) secret(s spec.Secret, what string) (string, error) {
	value, err := s.Resolve(o.ctx, o.Resolver)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", what, err)
	}
	o.Redact.Add(value)
	return value, nil
}

// keep saves a value in the record of the run, before it is changed.
func (o *Op) keep(name, data string) { o.report.Keep(name, []byte(data)) }

// advise adds to an error what the user can do. It returns nil if err is nil.
func advise(err error, node, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return &engine.Advice{Node: node, Err: err, Do: fmt.Sprintf(format, args...)}
}

// wait returns when check returns true. Services restart, join or elect a leader after a change, so an error of reading means
// "not yet". state describes what is missing.
func (o *Op) wait(what string, limit time.Duration, check func(o *Op) (done bool, state string, err error)) error {
	p := wait.Poll{Clock: o.Clock, What: what, Limit: limit, Again: nodes.Awaitable, Show: o.showWait}
	return o.until(p, func(ctx context.Context) (bool, string, error) {
		return check(&Op{Env: o.Env, ctx: ctx, report: o.report})
	})
}

// until runs a wait, and publishes it for `quorate status`.
func (o *Op) until(p wait.Poll, check func(context.Context) (done bool, state string, err error)) error {
	if o.Waiting != nil {
		w := progress.Wait{For: p.What, Until: o.Clock.Now().Add(p.Limit)}
		if deadline, ok := o.ctx.Deadline(); ok && deadline.Before(w.Until) {
			w.Until = deadline
		}
		if p.Limit != dataLimit { // a short wait belongs to its change
			w.End = "it ends by itself; `quorate operation stop` stops the operation before its next change"
		}
		defer o.Waiting(w)()
	}
	return p.Until(o.ctx, check)
}

// showWait shows a wait as the progress of the current change, or by itself if there is none.
func (o *Op) showWait(line string) {
	switch {
	case o.report.Send != nil:
		o.report.Progress("", line)
	case o.ShowWait != nil:
		o.ShowWait(line)
	}
}

// A problemFinder lists what is wrong with a part of the cluster. Waits and `provision verify` use the same ones.
type problemFinder func(*Op) ([]string, error)

// waitUntilNone returns a function that waits until find reports no problem.
func (e *Env) waitUntilNone(what string, limit time.Duration, prefix string, find problemFinder) func(context.Context, engine.Reporter) error {
	return e.do(func(o *Op) error {
		return o.wait(what, limit, func(o *Op) (bool, string, error) {
			problems, err := find(o)
			return len(problems) == 0, prefix + strings.Join(problems, ", "), err
		})
	})
}
