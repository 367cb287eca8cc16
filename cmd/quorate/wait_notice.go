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

// runWithNotice runs a command. If it has no progress of its own, a notice shows that it still reads.
func (s subcommand) runWithNotice(stdout, stderr io.Writer) (int, error) {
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
	case s.flagValue("output") != provision.FormatText: // a script may read both outputs as one
		after = 30 * time.Second
	}

	notice := ui.NewWaitNotice(stderr, isTerminal(stderr), after)
	stop := refresh(context.Background(), notice)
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

// namedInNotice makes the notice of a command name the nodes that it waits for.
func namedInNotice(set nodes.Set, stderr io.Writer) nodes.Set {
	if notice, ok := stderr.(*ui.WaitNotice); ok {
		return nodes.Observed(set, notice.Call)
	}
	return set
}
