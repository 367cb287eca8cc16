package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/steps"
)

var errInterruptedEarly = errors.New("interrupted: nothing was changed")

// Apply makes the changes and returns the exit code. want is a saved plan, or nil. With a saved plan, Apply does not ask for confirmation,
// and changes nothing if the current plan differs from the saved one.
func (s *Session) Apply(ctx context.Context, want *engine.Plan) (code int, err error) {
	dir, err := engine.OpenRunDir(cmp.Or(s.RecordDir, s.StateDir), s.Spec.Metadata.Name, s.Clock.Now(), s.Redact)
	if errors.Is(err, engine.ErrLocked) {
		return operation.ExitPreflight, err
	}
	if err != nil {
		return operation.ExitError, err
	}
	defer func() {
		if cerr := dir.Close(); cerr != nil && err == nil {
			code, err = operation.ExitError, cerr
		}
	}()

	p, err := s.plan(ctx, true)
	if errors.Is(err, context.Canceled) || errors.Is(err, operation.ErrInterrupted) {
		return operation.ExitInterrupted, errInterruptedEarly
	}
	if err == nil {
		err = s.confirm(ctx, p, want)
	}
	if err != nil {
		return s.fail(err, false)
	}
	if err := dir.KeepPlan(p); err != nil {
		return s.fail(fmt.Errorf("%w (nothing was changed)", err), false)
	}
	s.Options.Shown = p

	if s.hasRunner() {
		return s.Runner.Run(ctx, PlannedJob{Plan: p, session: s, dir: dir})
	}
	if s.Confirm == nil && want == nil {
		p = nil // the user has not confirmed this plan, so the run may have less to do
	}

	res, err := s.runAndShow(ctx, p, dir)
	if err != nil {
		return s.failRun(res, err, dir.Path)
	}

	code, err = s.finish(ctx, res)
	for _, step := range manualSteps(res.Plan) {
		_, _ = fmt.Fprintf(s.Redact.Writer(s.Err), "Now %s\n", step) // the result was written, and the exit code is about the cluster
	}
	return code, err
}

// failRun returns the exit code and the last lines of a run that has not made all its changes.
func (s *Session) failRun(res *engine.Result, failure error, record string) (int, error) {
	code, err := s.fail(failure, res.Touched)
	interrupted := code == operation.ExitInterrupted
	text := s.unfinishedError(res, err, interrupted, record)

	// The error of an interrupted change is not shown, but its advice has the state in which the change has left the node.
	if last, ok := errors.AsType[*engine.StepError](failure); ok && interrupted && last.Hint != "" {
		text = fmt.Errorf("%w\n%s", text, s.Redact.Clean(last.Hint))
	}
	for _, step := range manualSteps(res.Plan) {
		text = fmt.Errorf("%w\nwhen the node has a working network, %s", text, step)
	}
	return code, text
}

// manualSteps returns what the user must do after a plan, with the nodes. p can be nil.
func manualSteps(p *engine.Plan) (all []string) {
	if p == nil {
		return nil
	}

	nodesOf := map[string][]string{}
	for _, c := range p.Changes(engine.Create, engine.Update) {
		if c.Afterwards != "" {
			nodesOf[c.Afterwards] = append(nodesOf[c.Afterwards], c.Node)
		}
	}
	for _, step := range slices.Sorted(maps.Keys(nodesOf)) {
		all = append(all, step+" on "+strings.Join(nodesOf[step], ", "))
	}
	return all
}

// finish ends a run that has made all its changes. It verifies the cluster if the run has applied the whole cluster file, writes the
// result, and returns the exit code.
func (s *Session) finish(ctx context.Context, res *engine.Result) (int, error) {
	if s.job != nil {
		s.Next = s.job.next(ctx)
	}

	var report *Report
	if s.appliesWholeFile() { // a partial run is not verified, because the rest of the cluster may still differ from the file
		report = new(verifyApplied(ctx, s.env(s.nodes()), res))
	}
	if err := s.writeResult(res, report); err != nil {
		return operation.ExitError, err
	}

	if report != nil && !report.OK() {
		return operation.ExitVerify, errors.New("all changes were made, but some checks failed (see above); " +
			"check again with `quorate provision verify`")
	}
	if s.job != nil {
		return s.job.outcome()
	}
	if s.Undo != nil {
		if err := s.checkRemoved(ctx, res.Plan); err != nil {
			return s.fail(err, true)
		}
	}
	return operation.ExitOK, nil
}

// appliesWholeFile returns whether the session runs all steps of the cluster file on all nodes.
func (s *Session) appliesWholeFile() bool {
	return s.Undo == nil && s.job == nil && len(s.Options.Target) == 0 && len(s.Options.Nodes) == 0
}

// checkRemoved returns an error that lists what the steps of Session.Undo have left behind. These steps skip a node that they cannot read,
// even in the middle of a run. So if the applied plan had changes, checkRemoved makes a new plan to find out what is left.
func (s *Session) checkRemoved(ctx context.Context, applied *engine.Plan) error {
	p := applied
	if applied.Writes() > 0 {
		var err error
		if p, err = s.plan(ctx, false); err != nil {
			return err
		}
	}
	left := ""
	for _, c := range p.Changes(engine.Noop, engine.Update) {
		// An object is left if the plan still removes it, or if the plan only notes that it cannot be removed now.
		if c.Writes() || c.To == steps.RunAgainLater {
			left += "\n  " + c.String()
		}
	}
	if left == "" {
		return nil
	}
	return errors.New("not everything was removed. Run the same command again when these problems are solved:" + left)
}

// confirm shows the plan p and asks for confirmation. If saved is not nil, it compares p with this saved plan instead of asking. It returns
// an error if p must not be applied.
func (s *Session) confirm(ctx context.Context, p, saved *engine.Plan) error {
	asksUser := s.Confirm != nil && saved == nil

	var err error
	if s.Format == FormatText {
		err = p.WriteText(s.Redact.Writer(s.Out), s.Colour)
	} else if asksUser { // Out must contain only JSON, so the user reads the plan on Err
		err = p.WriteText(s.Redact.Writer(s.Err), false)
	}
	if err != nil {
		return err
	}

	if err := p.Blocked(); err != nil {
		return err
	}
	// A saved plan has no secrets, but p can have some. So the saved plan is also compared with a copy of p without secrets.
	if saved != nil && !p.Matches(saved) && !p.Redacted(s.Redact).Matches(saved) {
		return engine.ErrChanged
	}
	if s.hasRunner() {
		s.Runner.Prepare(ctx, p)
	}

	if p.Writes() == 0 || !asksUser {
		return nil
	}
	yes, err := s.Confirm("Apply this plan to cluster " + p.Cluster + "?")
	if err == nil && !yes {
		err = errors.New("not confirmed: nothing was changed")
	}
	return err
}

// runAndShow applies the plan, and shows the progress in the format of the session.
func (s *Session) runAndShow(ctx context.Context, p *engine.Plan, dir *engine.RunDir) (*engine.Result, error) {
	show := func(ui.Event) {}
	switch s.Format {
	case FormatText:
		printer := &ui.Printer{Out: s.Redact.Writer(s.Err), Terminal: s.Terminal, Verbose: s.Verbose, Percent: true}
		defer printer.Close()
		pctx, stop := context.WithCancel(ctx)
		var refresh sync.WaitGroup
		refresh.Go(func() { printer.Refresh(pctx) })
		defer refresh.Wait()
		defer stop()
		show = printer.Print
	case FormatJSONL:
		show = ui.JSONLines(s.Redact.Writer(s.Out))
	}
	return s.run(ctx, p, dir, show)
}

// run takes the lock of the cluster, applies the plan, and releases the lock. If p is not nil, nothing is changed unless a new plan still
// matches p.
func (s *Session) run(ctx context.Context, p *engine.Plan, dir *engine.RunDir, show func(ui.Event)) (*engine.Result, error) {
	opt := s.options()
	opt.Keep = dir.Keep
	opt.OnEvent = func(e ui.Event) {
		dir.Record(e)
		show(e)
	}

	request := nodes.LockRequest{
		For: "provision apply", Who: s.running.Who, Wait: s.Wait, Report: ui.WaitEvents(opt.OnEvent),
		WithoutQuorum: true, // after an interrupted join, the cluster can be without quorum
	}
	if s.job != nil {
		request.For = s.job.command
		request.WithoutQuorum = false
	}
	request.Stop = s.Options.Stop
	lock, err := nodes.TakeLock(ctx, s.nodes(), s.Spec.NodeNames(), request)
	if err != nil {
		return &engine.Result{}, fmt.Errorf("%w (nothing was changed)", err)
	}
	defer func() {
		if rerr := lock.Release(ctx); rerr != nil {
			text := "the lock of the cluster was not released; it expires after 2 minutes: " + rerr.Error()
			opt.OnEvent(ui.Event{Time: s.Clock.Now(), Event: ui.EventWarning, Text: text})
		}
	}()

	if s.running.Announce != nil {
		if err := s.running.Announce(ctx); err != nil {
			return &engine.Result{}, err
		}
	}
	return engine.Apply(ctx, s.steps(lock.Guard(s.nodes())), p, opt)
}

// unfinishedError returns the error of a failed run, extended by what was done and how to continue. record is the directory with the record
// of the run.
func (s *Session) unfinishedError(res *engine.Result, err error, interrupted bool, record string) error {
	noStepHadEffect := !res.Touched && len(res.Failed) == 0
	if res.Plan == nil || noStepHadEffect {
		if interrupted {
			err = errInterruptedEarly
		}
		return fmt.Errorf("%w (record of the run: %s)", err, record)
	}
	text := err.Error()
	next := "correct the cause and run the same command again"
	if interrupted {
		text = "interrupted"
		next = "run the same command again"
	} else if s.Format == FormatText && len(res.Failed) > 0 {
		text = "the run stopped" // the errors are on the screen already
	}
	return fmt.Errorf("%s: %s\nnext: %s; it continues where this run stopped\nrecord of the run: %s", text, res.Summary(), next, record)
}

// writeResult writes the result of a run. r is nil if the cluster was not verified.
func (s *Session) writeResult(res *engine.Result, r *Report) error {
	if r != nil {
		r = new(r.redacted(s.Redact))
	}

	// The JSON formats have no field for the next step of a job. The user needs it, for example to know which disk to pull.
	if s.job != nil && s.Format != FormatText && s.Next != "" {
		if _, err := fmt.Fprintf(s.Redact.Writer(s.Err), "Next: %s\n", s.Next); err != nil {
			return err
		}
	}

	switch s.Format {
	case FormatJSON:
		return ui.WriteJSON(s.Out, map[string]any{
			"changed": res.Changed, "done": res.Done, "warnings": res.Warnings, "seconds": res.Took.Seconds(), "verify": r,
		})
	case FormatJSONL:
		return ui.WriteJSONLine(s.Out, map[string]any{"event": "verify", "report": r})
	}

	out := s.Redact.Writer(s.Out)
	if r != nil {
		if err := r.WriteText(out); err != nil {
			return err
		}
	}
	if _, err := fmt.Fprintf(out, "%s in %s\n", res.Summary(), res.Took.Round(time.Second)); err != nil {
		return err
	}
	if r != nil && !r.OK() {
		return nil
	}
	return s.writeNext(s.Next)
}
