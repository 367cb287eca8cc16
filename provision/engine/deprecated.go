package engine

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/wait"
)

// An ID is the name of a step.
//
// Deprecated: Use string.
type ID = string

// A Clock tells the time and waits.
//
// Deprecated: Leave Options.Clock nil, or set it to any value with the methods Now and Sleep.
type Clock = wait.Clock

// WallClock is the real time.
//
// Deprecated: Leave Options.Clock nil.
type WallClock = wait.WallClock

// ErrTimeout means that the limit of a [Poll] has passed.
//
// Deprecated: See [Poll].
var ErrTimeout = wait.ErrTimeout

// A Poll checks a condition until it is true.
//
// Deprecated: Write the loop in the step.
type Poll struct {
	Clock Clock
	What  string        // what the poll waits for, as in "waited 1m for WHAT"
	Every time.Duration // default 2 s
	Limit time.Duration
	Again func(error) bool   // which errors of the check mean "not yet"; may be nil
	Tell  func(state string) // gets the state after each check that was not successful; may be nil
}

// Until returns when check returns true.
func (p Poll) Until(ctx context.Context, check func(context.Context) (done bool, state string, err error)) error {
	poll := wait.Poll{Clock: p.Clock, What: p.What, Every: p.Every, Limit: p.Limit, Again: p.Again}
	return poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		done, state, err := check(ctx)
		switch {
		case p.Tell == nil:
		case err == nil && !done:
			p.Tell(state)
		case err != nil && ctx.Err() == nil && p.Again != nil && p.Again(err):
			p.Tell(err.Error())
		}
		return done, state, err
	})
}

// withDefaults fills the fields that are not set. If OnEvent is nil, the deprecated field Tell takes its place.
func (o Options) withDefaults() Options {
	if o.Clock == nil {
		o.Clock = wait.WallClock{}
	}
	if o.Keep == nil {
		o.Keep = func(string, []byte) {}
	}

	if o.OnEvent == nil {
		o.OnEvent = o.Tell
	}
	if o.OnEvent == nil {
		o.OnEvent = func(Event) {}
	}

	if o.Awaitable == nil {
		o.Awaitable = o.Again
	}
	if o.Awaitable == nil {
		o.Awaitable = nodes.Awaitable
	}
	if o.Again == nil {
		o.Again = nodes.Repeatable
	}
	if o.Attempts <= 0 {
		o.Attempts = 6
	}
	return o
}

// resume returns Resume or, if that is nil, the deprecated field Settle.
func (s Step) resume() func(context.Context, Reporter) error {
	if s.Resume != nil {
		return s.Resume
	}
	return s.Settle
}

// Order sorts the steps so that each comes after those that it needs. Apart from that, they keep their order.
//
// Deprecated: List the steps in their order.
func Order(steps []Step) ([]Step, error) {
	byName := map[string]Step{}
	for _, s := range steps {
		if _, twice := byName[s.Name]; twice {
			return nil, fmt.Errorf("two steps are named %s", s.Name)
		}
		byName[s.Name] = s
	}

	var ordered []Step
	placed := map[string]bool{}
	var place func(s Step, trail []string) error
	place = func(s Step, trail []string) error {
		if slices.Contains(trail, s.Name) {
			return fmt.Errorf("steps need each other in a circle: %s", strings.Join(append(trail, s.Name), " → "))
		}
		if placed[s.Name] {
			return nil
		}

		for _, name := range s.Needs {
			needed, ok := byName[name]
			if !ok {
				return fmt.Errorf("step %s needs %s, which does not exist", s.Name, name)
			}
			if err := place(needed, append(trail, s.Name)); err != nil {
				return err
			}
		}
		placed[s.Name] = true
		ordered = append(ordered, s)
		return nil
	}

	for _, s := range steps {
		if err := place(s, nil); err != nil {
			return nil, err
		}
	}
	return ordered, nil
}

// Subject returns the node and the path of a change.
//
// Deprecated: Use [Change.String].
func (c Change) Subject() string {
	if c.Node == "" {
		return c.Path
	}
	return c.Node + ": " + c.Path
}

// Same returns nil if p and other have the same hash, and ErrChanged otherwise.
//
// Deprecated: Compare Plan.Hash.
func (p *Plan) Same(other *Plan) error {
	if p.Hash == "" || p.Hash != other.Hash {
		return ErrChanged
	}
	return nil
}

// WriteJSON writes the plan so that [ReadPlan] reads it.
//
// Deprecated: Use [WriteJSON].
func (p *Plan) WriteJSON(w io.Writer) error { return WriteJSON(w, p) }

// TellWaiting is [WaitEvents].
//
// Deprecated: Use [WaitEvents].
func TellWaiting(tell func(Event)) func(what, state string) { return WaitEvents(tell) }

// NewPrinter returns a Printer that removes the secrets of r.
//
// Deprecated: Use &Printer{Out: r.Writer(w), Terminal: terminal}.
func NewPrinter(w io.Writer, r *Redactor, terminal bool) *Printer {
	return &Printer{Out: r.Writer(w), Terminal: terminal}
}

// A Recorder writes events as JSON, one in each line, without secrets. It is safe for concurrent use.
//
// Deprecated: Use [JSONLines] or [RunDir.Record].
type Recorder struct {
	mu     sync.Mutex
	w      io.Writer
	redact *Redactor
	err    error
}

// NewRecorder returns a Recorder that writes to w.
//
// Deprecated: Use [JSONLines] or [RunDir.Record].
func NewRecorder(w io.Writer, r *Redactor) *Recorder { return &Recorder{w: w, redact: r} }

// Tell records e.
func (r *Recorder) Tell(e Event) {
	e.Log = slices.Clone(e.Log)
	for i, line := range e.Log {
		e.Log[i] = r.redact.Clean(line)
	}
	for _, text := range []*string{&e.Node, &e.Path, &e.UPID, &e.Text} {
		*text = r.redact.Clean(*text)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := json.NewEncoder(r.w).Encode(e); err != nil && r.err == nil {
		r.err = fmt.Errorf("record event: %w", err)
	}
}

// Err returns the first error of writing.
func (r *Recorder) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Events returns the file events.jsonl.
//
// Deprecated: Use [RunDir.Record].
func (d *RunDir) Events() *os.File { return d.events }
