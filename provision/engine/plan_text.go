package engine

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// WriteText writes the plan for people.
func (p *Plan) WriteText(w io.Writer, color bool) error {
	marks := map[Action]string{Create: "+", Update: "~", Noop: " ", Forbidden: "!", Unread: "?"}
	const green, yellow, dim, red, reset = "\x1b[32m", "\x1b[33m", "\x1b[2m", "\x1b[31m", "\x1b[0m"
	colors := map[Action]string{Create: green, Update: yellow, Noop: dim, Forbidden: red, Unread: yellow}

	var b strings.Builder
	fmt.Fprintf(&b, "Plan for cluster %s\n", plaintext.Line(p.Cluster))
	var lastShown error
	for _, s := range p.Steps {
		if s.err != nil && errors.Is(s.err, lastShown) {
			continue // several steps have failed on the same read, which is shown once
		}
		if s.Unknown != "" {
			lastShown = s.err
			fmt.Fprintf(&b, "\n%s (%s)\n  ? the current state cannot be read: %s\n", s.ID, s.Title, plaintext.Line(s.Unknown))
			continue
		}

		for i, c := range s.Changes {
			if i == 0 {
				fmt.Fprintf(&b, "\n%s (%s)\n", s.ID, s.Title)
			}
			line := "  " + marks[c.Action] + " " + plaintext.Lines(c.String())
			if color {
				line = colors[c.Action] + line + reset
			}
			b.WriteString(line + "\n")
			for _, impact := range c.Impacts {
				b.WriteString("      " + plaintext.Line(impact.Text) + "\n")
				for _, volume := range impact.Backups {
					b.WriteString("        " + plaintext.Line(volume) + "\n")
				}
			}
		}
	}

	b.WriteString("\n" + p.Summary() + "\n")
	_, err := io.WriteString(w, b.String())
	return err
}

// Summary returns the last lines of the plan: how many changes it has, whether it can be applied, and what it leaves open.
func (p *Plan) Summary() string {
	line := p.summaryOfWrites()
	if n := len(Of(p.Differences(), Noop)); n > 0 {
		line += "\n" + human.Count(n, "difference") + " that apply does not change"
	}
	if n := len(p.Changes(Unread)); n > 0 {
		line += "\n" + human.Count(n, "part") + " not read, which may differ: see the lines with ?"
	}
	return line
}

func (p *Plan) summaryOfWrites() string {
	risky := 0
	for _, c := range p.Changes(Create, Update) {
		if c.isRisky() {
			risky++
		}
	}
	line := fmt.Sprintf("%d to create, %d to change", len(p.Changes(Create)), len(p.Changes(Update)))
	switch {
	case p.Blocked() != nil:
		return line + ". The plan cannot be applied: see the lines with ! and ?"
	case p.Writes() == 0 && len(p.Changes(Unread)) > 0:
		return "Nothing to change in what was read."
	case p.Writes() == 0:
		return "Nothing to change."
	case risky > 0:
		return line + fmt.Sprintf(" (%d with medium or high risk)", risky)
	}
	return line
}
