package yamledit

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	byteOrderMark = "\ufeff"
	nullTag       = "!!null"
)

// A source is the text of a file. Its methods count lines and columns from 1, as the parser does.
type source struct {
	mark    string   // the byte order mark, if any
	lines   []string // with their line ends
	newline string
}

func newSource(text []byte) *source {
	s := &source{newline: "\n"}
	rest, hasMark := strings.CutPrefix(string(text), byteOrderMark)
	if hasMark {
		s.mark = byteOrderMark
	}
	s.lines = slices.Collect(strings.Lines(rest))
	if len(s.lines) > 0 && strings.HasSuffix(s.lines[0], "\r\n") {
		s.newline = "\r\n"
	}
	return s
}

func (s *source) bytes() []byte { return []byte(s.mark + strings.Join(s.lines, "")) }

func indentation(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

func isBlankOrComment(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || line[0] == '#'
}

func isFlow(n *yaml.Node) bool { return n.Style&yaml.FlowStyle != 0 }

// insertAfter adds indented text below a line.
func (s *source) insertAfter(line, indent int, text string) {
	if !strings.HasSuffix(s.lines[line-1], "\n") {
		s.lines[line-1] += s.newline
	}
	var added []string
	for l := range strings.Lines(text) {
		if l = strings.TrimSuffix(l, "\n"); l != "" {
			l = strings.Repeat(" ", indent) + l
		}
		added = append(added, l+s.newline)
	}
	s.lines = slices.Insert(s.lines, line, added...)
}

// cut splits the line of a node where the node begins.
func (s *source) cut(n *yaml.Node) (before, from string) {
	line := []rune(s.lines[n.Line-1])
	at := min(n.Column-1, len(line))
	return string(line[:at]), string(line[at:])
}

// lastLine returns the last line of a node whose key or dash has this indentation.
func (s *source) lastLine(n *yaml.Node, indent int) int {
	// Start at the line on which the last value inside the node begins.
	for len(n.Content) > 0 {
		n = n.Content[len(n.Content)-1]
	}
	last := min(n.Line, len(s.lines))

	// The lines below it belong to the node while they are indented more deeply, or close a bracket. Other comments are skipped.
	for i := last; i < len(s.lines); i++ {
		content := strings.TrimSpace(s.lines[i])
		switch {
		case content == "":
			if strings.HasSuffix(n.Value, "\n\n") { // a block scalar that keeps its empty lines
				last = i + 1
			}
		case indentation(s.lines[i]) > indent, content[0] == ']', content[0] == '}':
			last = i + 1
		case content[0] != '#':
			return last
		}
	}
	return last
}

// dashLine returns the line with the dash of an entry of a block list.
func (s *source) dashLine(item *yaml.Node) int {
	line := min(item.Line, len(s.lines))
	for line > 1 && !strings.HasPrefix(strings.TrimSpace(s.lines[line-1]), "-") {
		line--
	}
	return line
}
