// Package cli makes the help, the man pages, the reference, the completion and the messages about wrong arguments from one
// description of the commands. With it, it also parses the files of @FILE. It does no I/O, and runs no command.
package cli

import (
	"slices"
	"strings"
)

// A Program describes all commands.
type Program struct {
	Root         *Command // its flags are valid for all commands
	Introduction string   // paragraphs for the man page and the reference
	Groups       []Group
	CommonFlags  []Flag // of the commands that connect to a cluster
	ExitCodes    []Entry
	Environment  []Entry
	Files        []Entry
}

// An Entry is a row of a list: a term and its meaning.
type Entry struct{ Term, Text string }

// A Group is a heading of the overview.
type Group struct {
	Title    string
	Commands []string // such as "status" or "pager test"
}

// A Command either has subcommands or can be run. In its texts, code is between backticks.
type Command struct {
	Path      string // "quorate osd replace"
	Help      string // the first sentence is the summary
	Hidden    bool
	Args      []Arg
	Flags     []Flag
	Commands  []*Command
	ExitCodes []Entry // only the codes that have a special meaning for this command
	Examples  []Entry
}

// An Arg is a positional argument.
type Arg struct {
	Name, Help         string
	Required, Repeated bool
	IsPath             bool
	Choices            []string // offered by the shell completion; other values can be valid too

	Accepts func(value string) bool // checks a value from an @FILE
}

// A Flag is an option of a command.
type Flag struct {
	Name, Short, Help string
	Value             string   // the placeholder or the default; "" for a switch
	Choices           []string // all valid values, if they are fixed
	On                bool     // a switch that is on by default
	Required, Hidden  bool
	Common            bool // it is one of Program.CommonFlags
	IsPath, IsNumber  bool
	IsText            bool // spaces, quotes and # can be part of the value
	Repeated          bool // it can be given more than once

	Check func(value string) error // checks a value from an @FILE; the error must not quote it
}

// Name returns the last word of the path.
func (c *Command) Name() string { return c.Path[strings.LastIndex(c.Path, " ")+1:] }

// slug is the name of the command's man page and anchor.
func (c *Command) slug() string { return strings.ReplaceAll(c.Path, " ", "-") }

func firstSentence(text string) string {
	text, _, _ = strings.Cut(text, "\n")
	text, _, _ = strings.Cut(text, ". ")
	return strings.TrimSuffix(text, ".")
}

// All returns the command and all below it, without the hidden ones.
func (c *Command) All() []*Command {
	all := []*Command{c}
	for _, sub := range c.visible() {
		all = append(all, sub.All()...)
	}
	return all
}

// visible returns the direct subcommands that are not hidden.
func (c *Command) visible() (all []*Command) {
	for _, sub := range c.Commands {
		if !sub.Hidden {
			all = append(all, sub)
		}
	}
	return all
}

// Find returns the command below c with a name such as "osd replace", or nil. For "" it returns c.
func (c *Command) Find(name string) *Command {
	for _, word := range strings.Fields(name) {
		if c = c.child(word); c == nil {
			return nil
		}
	}
	return c
}

func (c *Command) child(name string) *Command {
	for _, sub := range c.Commands {
		if sub.Name() == name {
			return sub
		}
	}
	return nil
}

// synopsis returns what follows the path in a command line.
func (c *Command) synopsis() string {
	if len(c.Commands) > 0 {
		return "<command> [<flags>] [<args> ...]"
	}
	var words []string
	for _, f := range c.Flags {
		if f.Required {
			words = append(words, "--"+f.Name+"="+f.Value)
		}
	}
	if len(c.Flags) > len(words) {
		words = append(words, "[<flags>]")
	}
	for _, a := range c.Args {
		words = append(words, a.term())
	}
	return strings.Join(words, " ")
}

func (c *Command) usage() string { return strings.TrimSpace(c.Path + " " + c.synopsis()) }

func (a Arg) term() string {
	term := "<" + a.Name + ">"
	if a.Repeated {
		term += "..."
	}
	if !a.Required {
		term = "[" + term + "]"
	}
	return term
}

func (f Flag) term() string {
	term := "--" + f.Name
	if f.On {
		term = "--[no-]" + f.Name
	}
	if f.Value != "" {
		term += "=" + f.Value
	}
	if f.Short != "" {
		term = "-" + f.Short + ", " + term
	}
	return term
}

// spellings returns the long forms of a flag for completion and suggestions: --NAME, and --no-NAME for a switch that is on by default.
func (f Flag) spellings() []string {
	switch {
	case f.Hidden:
		return nil
	case f.On:
		return []string{"--" + f.Name, "--no-" + f.Name}
	}
	return []string{"--" + f.Name}
}

// splitFlags divides the visible flags of a command into its own flags and those that are in Program.CommonFlags.
func (c *Command) splitFlags() (own, common []Flag) {
	for _, f := range c.Flags {
		switch {
		case f.Hidden:
		case f.Common:
			common = append(common, f)
		default:
			own = append(own, f)
		}
	}
	return own, common
}

func flagEntries(flags []Flag) (all []Entry) {
	for _, f := range flags {
		all = append(all, Entry{f.term(), f.Help})
	}
	return all
}

func (c *Command) argEntries() (all []Entry) {
	for _, a := range c.Args {
		all = append(all, Entry{a.term(), a.Help})
	}
	return all
}

// summaries returns the name and the first sentence of some commands.
func summaries(commands []*Command) (all []Entry) {
	for _, c := range commands {
		_, name, _ := strings.Cut(c.Path, " ")
		all = append(all, Entry{name, firstSentence(c.Help)})
	}
	return all
}

func (p Program) members(g Group) (all []*Command) {
	for _, name := range g.Commands {
		all = append(all, p.Root.Find(name))
	}
	return all
}

// runnable returns the commands of a group that can be run. For a command with subcommands, it returns the subcommands instead.
func (p Program) runnable(g Group) (all []*Command) {
	for _, c := range p.members(g) {
		all = append(all, c.All()...)
	}
	return slices.DeleteFunc(all, func(c *Command) bool { return len(c.Commands) > 0 })
}
