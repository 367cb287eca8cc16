package provision

import (
	"context"
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
)

// A JobRunner runs the replacement of a disk, or the addition or removal of a node, as a long operation. The operation runs in this process
// or in a systemd unit on a node.
type JobRunner interface {
	// Prepare is called when the plan is shown, before the confirmation.
	Prepare(context.Context, *engine.Plan)
	// Run makes the changes, shows the progress and the result, and returns the exit code.
	Run(context.Context, PlannedJob) (int, error)
}

func (s *Session) hasRunner() bool { return s.job != nil && s.Runner != nil }

// A PlannedJob is a job whose plan is ready to be applied. It is valid until JobRunner.Run returns.
type PlannedJob struct {
	Plan *engine.Plan

	session *Session
	dir     *engine.RunDir
}

// Record adds an event to the record of this run. It is for the events of a job that runs in another process.
func (j PlannedJob) Record(e ui.Event) { j.dir.Record(e) }

// Work returns the operation that makes the changes in this process. It changes nothing if its plan differs from confirmed, which can be
// nil. host is the name of this machine.
//
// Two contexts can end the operation. When ctx ends, it ends at once. When stopRequest, the first argument of the returned function, is
// canceled, it completes the current change and then stops.
func (j PlannedJob) Work(ctx context.Context, confirmed *engine.Plan, host string) runner.Work {
	return func(stopRequest context.Context, job operation.Job, onEvent func(ui.Event)) (runner.Report, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		// A request to stop closes stop, which the engine checks before each change.
		stop := make(chan struct{})
		unregisterStop := afterCancel(stopRequest, func() { close(stop) })
		defer unregisterStop()

		// While the run waits for the lock, a request to stop must end the wait, so it also cancels ctx. Once the run has the lock, it
		// calls Announce, which turns this off.
		unregisterCancel := afterCancel(stopRequest, cancel)
		defer unregisterCancel()

		s := *j.session
		// The error of a failed run must include its causes, because `quorate status` shows it without the events of the run. FormatText
		// would leave the causes out.
		s.Format = FormatJSON
		s.Options.Stop = stop
		s.running = job
		s.running.Announce = func(ctx context.Context) error {
			unregisterCancel()
			return job.Announce(ctx)
		}

		var r runner.Result
		res, err := s.run(ctx, confirmed, j.dir, onEvent)
		if err == nil {
			s.Next = s.job.next(ctx)
			r = s.render(res)
			r.Exit, err = s.job.outcome()
		} else {
			r.Exit, err = s.fail(err, res.Touched)
			err = s.unfinishedError(res, err, r.Exit == operation.ExitInterrupted, j.dir.Path+" on "+host)
		}
		if err != nil {
			r.Error = ui.PlainError(s.Redact.Clean(err.Error()))
		}
		return runner.Rendered{Result: r}, nil
	}
}

// afterCancel is like context.AfterFunc, but calls do only if ctx is canceled. It does not call do if the deadline of ctx expires, because
// that is not a request to stop.
func afterCancel(ctx context.Context, do func()) (stop func() bool) {
	return context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			do()
		}
	})
}

// render returns the result of a job in each format.
func (s *Session) render(res *engine.Result) (r runner.Result) {
	renderAs := func(format string) (stdout, stderr string) {
		var out, errs strings.Builder
		writer := *s
		writer.Format = format
		writer.Out = &out
		writer.Err = &errs
		_ = writer.writeResult(res, nil) // a strings.Builder does not fail
		return out.String(), errs.String()
	}
	r.Text, _ = renderAs(FormatText)
	r.JSONLine, _ = renderAs(FormatJSONL)
	r.JSON, r.Note = renderAs(FormatJSON)
	return r
}
