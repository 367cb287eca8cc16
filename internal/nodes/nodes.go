package nodes

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// A Shell runs commands as root on one node.
type Shell interface {
	// Run runs c.Words(). If its exit code is not 0, the error is a *CommandError.
	Run(ctx context.Context, c Command) (Output, error)
}

// A Command is a program with its arguments. Secrets must be in Stdin, because all users of the node can see arguments.
type Command struct {
	Argv    []string
	Stdin   []byte
	reads   bool // made by Query
	reboots bool // made by Reboot
}

// query returns a command that changes nothing. All others count as changes.
func Query(argv ...string) Command { return Command{Argv: argv, reads: true} }

func Change(argv ...string) Command { return Command{Argv: argv} }

// Reboot returns the command that reboots a node. A Lock is read again before it, because a shutdown can have taken it over
// since its last renewal, and the reboot would end that shutdown on this node.
func Reboot() Command { return Command{Argv: []string{"systemctl", "reboot"}, reboots: true} }

func (c Command) Reads() bool { return c.reads }

func (c Command) String() string {
	words := make([]string, len(c.Argv))
	for i, w := range c.Argv {
		words[i] = quote(w)
	}
	return strings.Join(words, " ")
}

// quote returns s as one word for a POSIX shell.
func quote(s string) string {
	if s != "" && !strings.ContainsFunc(s, needsQuoting) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// needsQuoting reports whether a character can have a special meaning for a shell.
func needsQuoting(r rune) bool {
	switch {
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9':
		return false
	}
	return !strings.ContainsRune("_-./:=,@%+", r)
}

type Output struct{ Stdout, Stderr string }

type CommandError struct {
	Node    string
	Command string
	Code    int // exit status; -1 after a signal
	Stderr  string
}

func (e *CommandError) Error() string {
	return fmt.Sprintf("%s: `%s` failed with exit code %d: %s", e.Node, e.Command, e.Code, e.Message())
}

// Message returns the error output for people.
func (e *CommandError) Message() string {
	return cmp.Or(strings.TrimSpace(strings.ReplaceAll(e.Stderr, MountedMark, "")), "no error message")
}

// A Set gives access to all nodes.
type Set interface {
	API(node string) pve.API
	Shell(node string) Shell
}

// MembersAt is ReadMembers with the node's name in the cluster file.
func MembersAt(ctx context.Context, nodes Set, node string) (pve.Members, error) {
	m, err := pve.ReadMembers(ctx, nodes.API(node))
	m.Node = node
	return m, err
}
