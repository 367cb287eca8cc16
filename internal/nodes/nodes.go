package nodes

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// A Shell runs commands as root on one node.
type Shell interface {
	// Run runs the program and the arguments that c.Words() returns. If the exit code is not 0, the error is a *CommandError.
	Run(ctx context.Context, c Command) (Output, error)
}

// A Command is a program with its arguments. Secrets must be in Stdin, because all users of the node can see arguments.
type Command struct {
	Argv    []string
	Stdin   []byte
	reads   bool // made by Query
	reboots bool // made by Reboot

	maxOutput int // how many bytes of standard output a Shell keeps; 0 means all
}

// Query returns a command that changes nothing. All other commands count as changes, which ReadOnly and Lock.Guard can refuse.
func Query(argv ...string) Command { return Command{Argv: argv, reads: true} }

// Change returns a command that may change the node or the cluster.
func Change(argv ...string) Command { return Command{Argv: argv} }

// Reboot returns the command that reboots a node. Before this command, Lock.Guard always reads the lock again. `quorate shutdown` may have
// taken the lock over since the last renewal, and a reboot would then bring back a node that must stay off.
func Reboot() Command { return Command{Argv: []string{"systemctl", "reboot"}, reboots: true} }

// Reads reports whether the command changes nothing.
func (c Command) Reads() bool { return c.reads }

// String returns the command as a line for a POSIX shell, without Stdin.
func (c Command) String() string {
	words := make([]string, len(c.Argv))
	for i, w := range c.Argv {
		words[i] = shellquote.Word(w)
	}
	return strings.Join(words, " ")
}

// Output is what a command has printed.
type Output struct{ Stdout, Stderr string }

// A CommandError means that a command has run on a node, and has failed.
type CommandError struct {
	Node    string
	Command string
	Code    int // exit status; -1 after a signal
	Stderr  string
}

func (e *CommandError) Error() string {
	return fmt.Sprintf("%s: `%s` failed with exit code %d: %s", e.Node, e.Command, e.Code, e.Message())
}

// Message returns the error output of the command for display to the user, without MountedMark.
func (e *CommandError) Message() string {
	return cmp.Or(strings.TrimSpace(strings.ReplaceAll(e.Stderr, MountedMark, "")), "no error message")
}

// A Set gives access to all nodes.
type Set interface {
	API(node string) pve.API
	Shell(node string) Shell
}

// MembersAt reads the cluster members as one node sees them. Node in the result is always the given name, even after an error.
func MembersAt(ctx context.Context, nodes Set, node string) (pve.Members, error) {
	m, err := pve.ReadMembers(ctx, nodes.API(node))
	m.Node = node
	return m, err
}
