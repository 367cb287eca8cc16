package steps

import (
	"strings"

	"github.com/quorate/quorate/provision/engine"
)

// A Job is a change of a running cluster that no cluster file describes, such as the replacement of a disk. One Job belongs to one
// command: it remembers what its plan has shown.
type Job interface {
	// Steps returns the steps in their order.
	Steps(*Env) []engine.Step
	// Next lists what the user has to do after a successful run.
	Next() []string
	// Faults lists what does not work after the run, although all changes were made.
	Faults() []string
}

// WritesLocalFile reports whether a change writes a file on the machine of the command: the targets for Prometheus, or the API token.
func WritesLocalFile(c engine.Change) bool {
	kind, _, _ := strings.Cut(c.Path, "/")
	return c.Writes() && c.Node == "" && (kind == "targets" || kind == "token")
}
