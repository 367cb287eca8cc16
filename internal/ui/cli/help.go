package cli

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/ui"
)

// The layout of the help, in characters.
const (
	helpWidth         = 80
	maxTermWidth      = 26 // a longer term gets a line of its own
	overviewTermWidth = 19
)

// Help returns the text of --help for a command. The help of the root command fits on one screen.
func (p Program) Help(c *Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "usage: %s\n\n%s\n", c.usage(), c.Help)
	own, common := c.splitFlags()
	if c == p.Root {
		for _, g := range p.Groups {
			helpList(&b, g.Title, summaries(p.members(g)), overviewTermWidth)
		}
		helpFlags(&b, "Flags", own)
		return ui.Fold(b.String(), helpWidth)
	}
	helpList(&b, "Commands", summaries(c.visible()), 0)
	helpList(&b, "Arguments", c.argEntries(), 0)
	helpFlags(&b, "Flags", own)
	helpFlags(&b, "Common flags", common)
	helpList(&b, "Examples", c.Examples, 0)
	helpList(&b, "Special exit codes", c.ExitCodes, 0)
	fmt.Fprintf(&b, "\n`man %s` has the flags and the exit codes that all commands share.\n", p.Root.Path)
	return ui.Fold(b.String(), helpWidth)
}

// helpFlags writes a list of flags. It indents those without a short name, so that all long names are aligned.
func helpFlags(b *strings.Builder, title string, flags []Flag) {
	entries := flagEntries(flags)
	for i, f := range flags {
		if f.Short == "" {
			entries[i].Term = "    " + entries[i].Term
		}
	}
	helpList(b, title, entries, 0)
}

// helpList writes two columns. The first has at least the given width.
func helpList(b *strings.Builder, title string, entries []Entry, width int) {
	if len(entries) == 0 {
		return
	}
	for _, e := range entries {
		if n := utf8.RuneCountInString(e.Term); n <= maxTermWidth {
			width = max(width, n)
		}
	}
	fmt.Fprintf(b, "\n%s:\n", title)
	for _, e := range entries {
		if utf8.RuneCountInString(e.Term) > width {
			fmt.Fprintf(b, "  %s\n", e.Term)
			e.Term = ""
		}
		fmt.Fprintf(b, "  %-*s  %s\n", width, e.Term, e.Text)
	}
}
