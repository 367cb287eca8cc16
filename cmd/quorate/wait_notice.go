package main

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
)

// runWithNotice runs a command. Commands that only read, including those with --plan, show no progress of their own. So if such a command
// takes long, a notice on stderr says that it is still reading.
func (s subcommand) runWithNotice(stdout, stderr io.Writer) (int, error) {
	if s.clause.FullCommand() == "connect" { // it has long pauses before and after its changes
		notice := ui.NewWorkNotice(stderr, isTerminal(stderr), 3*time.Second)
		defer startRefresh(context.Background(), notice)()
		return s.run(notice.Beside(stdout), notice)
	}

	reading := []string{
		"status", "what-if", "audit", "check", "history", "report", "silence list",
		"provision init", "provision preflight", "provision plan", "provision verify", "provision import",
	}
	if !slices.Contains(reading, s.clause.FullCommand()) && s.flagValue("plan") != "true" {
		return s.run(stdout, stderr)
	}

	after := 5 * time.Second
	switch {
	case isTerminal(stderr):
		after = 2 * time.Second
	case s.flagValue("output") != provision.FormatText: // a script may merge stderr into the JSON on stdout, so show the notice late
		after = 30 * time.Second
	}

	notice := ui.NewWaitNotice(stderr, isTerminal(stderr), after)
	stop := startRefresh(context.Background(), notice)
	defer stop()
	return s.run(notice.Result(stdout), notice)
}

// flagValue returns the value of a flag, or "" if the command does not have it.
func (s subcommand) flagValue(name string) string {
	if flag := s.clause.GetFlag(name); flag != nil {
		return flag.Model().String()
	}
	return ""
}

// observeForNotice wraps set so that the notice of runWithNotice can name the nodes that the command waits for. If stderr is not such a
// notice, it returns set unchanged.
func observeForNotice(set nodes.Set, stderr io.Writer) nodes.Set {
	if notice, ok := stderr.(*ui.WaitNotice); ok {
		return nodes.Observed(set, notice.Call)
	}
	return set
}
