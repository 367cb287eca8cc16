package op

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// An Op is one operation on the cluster: a plan, a change or a wait. One goroutine uses it.
//
// Its methods ignore no error. So an empty result with a nil error means that the node has answered, and the object does not exist.
type Op struct {
	*Env
	Ctx    context.Context
	Report operation.Reporter // the zero value during a plan
	Member string             // the member with quorum that gets requests whose node is ""; the first such request sets it

	unread *unreadList // nil outside of a plan
}

// Plan returns the Plan function of a step.
func (e *Env) Plan(f func(*Op) ([]engine.Change, error)) func(context.Context) ([]engine.Change, error) {
	return func(ctx context.Context) ([]engine.Change, error) {
		o := &Op{Env: e, Ctx: ctx, unread: &unreadList{}}
		changes, err := f(o)
		err = o.SkipUnreadable(err, "all settings of this step")
		return append(changes, o.unread.changes()...), err
	}
}

// PlanEach returns the Plan function of a step that calls f for each of the named nodes, all at the same time.
func (e *Env) PlanEach(names []string, f func(o *Op, node string) ([]engine.Change, error)) func(context.Context) ([]engine.Change, error) {
	return e.Plan(func(o *Op) ([]engine.Change, error) { return OnNodes(o, names, f) })
}

// Do turns f into the Do function of a change, or the Wait or Resume function of a step.
func (e *Env) Do(f func(*Op) error) func(context.Context, operation.Reporter) error {
	return func(ctx context.Context, report operation.Reporter) error {
		return f(&Op{Env: e, Ctx: ctx, Report: report})
	}
}

// DoAfter turns f into the WaitInUse function of a step. The first interrupt ends that wait.
func (e *Env) DoAfter(f func(o *Op, made []engine.Change) error) func(context.Context, operation.Reporter, []engine.Change) error {
	return func(ctx context.Context, report operation.Reporter, made []engine.Change) error {
		ctx, cancel := engine.UntilStop(ctx, e.Stop)
		defer cancel()
		err := f(&Op{Env: e, Ctx: ctx, Report: report}, made)
		if err != nil && e.Interrupted() != nil {
			return operation.ErrInterrupted
		}
		return err
	}
}

// OnNodes calls f for several nodes at the same time, each with its own Op. It joins the results in the order of the nodes. It skips
// the nodes in Env.Offline, and a plan names them as not read.
func OnNodes[T any](o *Op, names []string, f func(o *Op, node string) ([]T, error)) ([]T, error) {
	parts, err := parallel.Map(names, func(node string) ([]T, error) {
		if slices.Contains(o.Offline, node) {
			o.unread.add("the settings of " + node + " (it is offline)")
			return nil, nil
		}
		return f(&Op{Env: o.Env, Ctx: o.Ctx, Report: o.Report, unread: o.unread}, node)
	})
	if err != nil {
		return nil, err
	}
	return slices.Concat(parts...), nil
}

// Secret reads a secret of the cluster file, and adds it to the redactor. what describes the secret in an error.
func (o *Op) Secret(s spec.Secret, what string) (string, error) {
	value, err := s.Resolve(o.Ctx, o.Resolver)
	if err != nil {
		return "", fmt.Errorf("read %s: %w", what, err)
	}
	o.Redact.Add(value)
	return value, nil
}

// Keep saves the old state of an object in the record of the run. A change calls it before it writes, and stops after an error.
func (o *Op) Keep(name, data string) error { return o.Report.Keep(name, []byte(data)) }

// Advise adds to an error what the user can do. It returns nil if err is nil.
func Advise(err error, node, format string, args ...any) error {
	if err == nil {
		return nil
	}
	return &operation.Advice{Node: node, Err: err, Do: fmt.Sprintf(format, args...)}
}

// Wait polls until check returns true, or the limit has passed. After a change, services restart, join or elect a leader, so a failed read
// counts as "not yet". The state that check returns describes what is still missing.
func (o *Op) Wait(what string, limit time.Duration, check func(o *Op) (done bool, state string, err error)) error {
	p := wait.Poll{Clock: o.Clock, What: what, Limit: limit, Again: nodes.Awaitable, Show: o.ReportWait}
	return o.Until(p, func(ctx context.Context) (bool, string, error) {
		return check(&Op{Env: o.Env, Ctx: ctx, Report: o.Report})
	})
}

// Until polls with p until check returns true. During a long operation, `quorate status` shows this wait.
func (o *Op) Until(p wait.Poll, check func(context.Context) (done bool, state string, err error)) error {
	if o.Waiting != nil {
		w := progress.Wait{For: p.What, Until: o.Clock.Now().Add(p.Limit)}
		if deadline, ok := o.Ctx.Deadline(); ok && deadline.Before(w.Until) {
			w.Until = deadline
		}
		// The waits for moving data have DataLimit, and can be stopped in the middle of a change. For any other wait, `quorate status` says
		// that it ends by itself.
		if p.Limit != DataLimit {
			w.End = "it ends by itself; `quorate operation stop` stops the operation before its next change"
		}
		done := o.Waiting(w)
		defer done()
	}
	return p.Until(o.Ctx, check)
}

// ReportWait shows the state of a wait as the progress of the current change. Outside of a change, it uses Env.ShowWait.
func (o *Op) ReportWait(line string) {
	switch {
	case o.Report.Send != nil:
		o.Report.Progress("", line)
	case o.ShowWait != nil:
		o.ShowWait(line)
	}
}

// A ProblemFinder lists what is wrong with a part of the cluster. The waits of the steps and `provision verify` share these functions.
type ProblemFinder func(*Op) ([]string, error)

// WaitUntilNone returns the Wait function of a step, which waits until find reports no problem. It shows the problems after
// prefix.
func (e *Env) WaitUntilNone(what string, limit time.Duration, prefix string, find ProblemFinder) func(context.Context, operation.Reporter) error {
	return e.Do(func(o *Op) error { return o.WaitForNone(what, limit, prefix, find) })
}

// WaitForNone waits until find reports no problem. It shows the problems after prefix.
func (o *Op) WaitForNone(what string, limit time.Duration, prefix string, find ProblemFinder) error {
	return o.Wait(what, limit, func(o *Op) (bool, string, error) {
		problems, err := find(o)
		return len(problems) == 0, prefix + strings.Join(problems, ", "), err
	})
}
