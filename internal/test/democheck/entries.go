// Package democheck runs each command of quorate in the demo, as a user would, and checks its effect.
//
// Entries has the checks, with one file for each group of commands. A test of cmd/quorate fails if a command has none. The tests of
// this package run the tour (make test) and all entries (make release-check). To run one entry in a demo that runs already:
//
//	QUORATE_RELEASE=1 QUORATE_DEMO_DIR=/var/tmp/quorate-lab go test ./internal/test/democheck -run 'TestLabCommands/silence_add'
package democheck

import (
	"slices"
	"testing"
)

// An Entry checks one command. A command can have several.
type Entry struct {
	Command string // its full name, such as "pager test"
	Variant string // distinguishes the entries of a command, such as "--undo"
	// Run runs the command and checks its effect. It gets a healthy demo, and has to take back what `quorate-lab heal` does not.
	Run func(t *testing.T, d *Demo)
	// Lab replaces Run. It names a test of package acceptance that runs the command on real daemons.
	Lab string

	Flags    []string // of `quorate-lab demo`. Entries that follow each other with the same flags share a demo
	Last     bool     // it leaves the demo changed, so the next entry gets a new one
	Indirect bool     // Run does not call the command with a method of Demo: a service, a unit or a shell runs it
}

// Name is that of the subtest.
func (e Entry) Name() string {
	if e.Variant == "" {
		return e.Command
	}
	return e.Command + " " + e.Variant
}

// Entries returns the checks of all commands, in the order in which they run.
func Entries() []Entry {
	return slices.Concat(
		reportEntries(),
		backupEntries(),
		pagerEntries(),
		setupEntries(),
		drillEntries(),
		moreDrillEntries(),
		operationEntries(),
		provisionEntries(),
	)
}
