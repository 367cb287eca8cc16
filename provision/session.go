// Package provision contains the runs of `quorate provision plan`, `apply` and `verify`.
//
// A Session connects to the nodes, runs the preflight checks, and makes a plan. Until then it can only read. Apply shows the plan,
// asks for confirmation, makes the changes, and verifies the cluster. cmd/quorate provides the file, the connections and the
// terminal.
package provision

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// A Session is one run of plan, apply or verify, with its file, its connections and its output.
type Session struct {
	Spec     *spec.Cluster
	Nodes    nodes.Set
	Clock    wait.Clock
	Resolver spec.Resolver
	Files    steps.Files
	Program  steps.ProgramSource // is copied to the nodes
	Redact   *engine.Redactor
	StateDir string // for the records of runs

	Undo      func(*steps.Env) []engine.Step      // steps that remove what was installed, instead of steps.All; nodes need not answer
	Preflight bool                                // run the preflight checks first
	Ignore    []string                            // preflight checks whose errors are only warnings
	Confirm   func(question string) (bool, error) // nil means yes
	Next      string                              // what the user can do after a successful run

	Out      io.Writer // results
	Err      io.Writer // progress
	Terminal bool      // Err is a terminal
	Colour   bool      // of the plan in Out
	Verbose  bool
	Format   string

	Wait bool // wait for other runs
	steps.Flags
	Options engine.Options // Target, Nodes, Parallel and Stop

	Runner    JobRunner // gets the plan of ReplaceOSD, AddNode and RemoveNode; with nil, the session applies it
	RecordDir string    // replaces StateDir for the record of the run, and for its lock

	running operation.Job // of the Runner
	cached  nodes.Set
	job     *job // runs instead of steps.All; nodes need not answer
}

// The formats of the output.
const (
	FormatText  = "text"
	FormatJSON  = "json"
	FormatJSONL = "jsonl"
	FormatJUnit = "junit"
	FormatHTML  = "html"
)

// Time limits of Undo for one answer and one change. A service has 30 s to stop.
const (
	undoReadTimeout  = 20 * time.Second
	undoWriteTimeout = 2 * time.Minute
)

// nodes returns the connections. Some answers are cached.
func (s *Session) nodes() nodes.Set {
	if s.cached == nil {
		set := s.Nodes
		if s.Undo != nil {
			report := func(text string) { _, _ = fmt.Fprintln(s.Redact.Writer(s.Err), plaintext.Lines(text)) }
			set = nodes.Limited(set, nodes.Limits{Read: undoReadTimeout, Write: undoWriteTimeout, Report: report})
		}
		s.cached = nodes.Cached(set)
	}
	return s.cached
}

func (s *Session) env(nodes nodes.Set) *steps.Env {
	return &steps.Env{
		Spec: s.Spec, Nodes: nodes, Clock: s.Clock, Resolver: s.Resolver, Redact: s.Redact,
		Files: s.Files, Program: s.Program, Flags: s.Flags, SomeNodes: len(s.Options.Nodes) > 0, Stop: s.Options.Stop,
		ShowWait: s.progressPrinter(), Waiting: s.running.Waiting,
	}
}

func (s *Session) steps(nodes nodes.Set) []engine.Step {
	if s.Undo != nil {
		return s.Undo(s.env(nodes))
	}
	if s.job != nil {
		return s.job.Steps(s.env(nodes))
	}
	return steps.All(s.env(nodes))
}

// fail returns the exit code of an error, and the error without secrets.
func (s *Session) fail(err error, wrote bool) (int, error) {
	code := engine.ExitCode(err, wrote, nodes.Unreachable)
	_, preflightFailed := errors.AsType[*PreflightError](err)
	_, lockIsHeld := errors.AsType[*nodes.HeldError](err)
	lockedOut := lockIsHeld && !wrote
	if preflightFailed || lockedOut {
		code = engine.ExitPreflight
	}
	if text := s.Redact.Clean(err.Error()); text != err.Error() {
		err = errors.New(text)
	}
	return code, err
}

func (s *Session) writeNext(text string) error {
	if text == "" {
		return nil
	}
	_, err := fmt.Fprintf(s.Redact.Writer(s.Out), "\nNext: %s\n", text)
	return err
}

// options returns the options of the engine for this cluster.
func (s *Session) options() engine.Options {
	o := s.Options
	o.Cluster = s.Spec.Metadata.Name
	o.Clock = s.Clock
	return o
}
