package ui

import (
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"
)

// IsTerminal returns whether a file is a terminal.
func IsTerminal(f interface{ Fd() uintptr }) bool {
	return term.IsTerminal(int(f.Fd()))
}

// Screen returns w or, for a terminal, a writer that wraps long lines between words. It needs whole lines in each Write.
func Screen(w io.Writer) io.Writer {
	switch w.(type) {
	case screen, *WaitNotice: // the output of a WaitNotice is already wrapped
		return w
	}
	if f, ok := w.(file); ok && IsTerminal(f) {
		return screen{f}
	}
	return w
}

// A file is an os.File, or a writer that wraps one.
type file interface {
	io.Writer
	Fd() uintptr
}

type screen struct{ file file }

func (s screen) Fd() uintptr { return s.file.Fd() }

func (s screen) Write(b []byte) (int, error) {
	text := string(b)
	if width, _, err := term.GetSize(int(s.Fd())); err == nil && width > 0 {
		text = Fold(text, width)
	}
	_, err := io.WriteString(s.file, text)
	return len(b), err
}

// invisible matches text that has no width on a terminal.
var invisible = regexp.MustCompile(`\x1b\[[0-9;]*[A-Za-z]|\r`)

// cursorWidth is the space to leave after a line without a line end, for the cursor and the ^C of an interrupt.
const cursorWidth = 3

func widthOf(s string) int { return utf8.RuneCountInString(invisible.ReplaceAllString(s, "")) }

// Fold wraps lines that are longer than width. In a table, continuation lines are indented to the last column. A line that begins with \r
// is cut instead of wrapped, because it will be overwritten, which works only for a single line.
func Fold(text string, width int) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		line, complete := strings.CutSuffix(line, "\n")
		neededWidth := widthOf(line)
		if !complete {
			neededWidth += cursorWidth
		}

		switch {
		case neededWidth <= width:
			b.WriteString(line)
		case strings.HasPrefix(line, "\r"):
			b.WriteString(cutLine(line, width))
		default:
			fold(&b, line, width)
		}
		if complete {
			b.WriteByte('\n')
		}
	}
	return b.String()
}

// cutLine shortens a line that begins with \r, so that it leaves room for the cursor. It keeps the escape sequence after the \r.
func cutLine(line string, width int) string {
	textStart := 1 + len(invisible.FindString(line[1:]))
	keptWidth := max(width-cursorWidth-1, 0) // one column is for the ellipsis
	text := []rune(line[textStart:])
	return line[:textStart] + string(text[:keptWidth]) + "…"
}

// word matches the next word with the spaces before it. A command in backticks or after "repair: " counts as one word, so that it is not
// wrapped and the user can copy it.
var word = regexp.MustCompile("( *)(repair: .*|[^ `]*`[^`]*`[^ ]*|[^ ]+|$)")

// fold wraps one line between its words.
func fold(b *strings.Builder, line string, width int) {
	indent := lastColumn(invisible.ReplaceAllString(line, ""), width/2)
	column := 0
	for _, match := range word.FindAllStringSubmatch(line, -1) {
		spaces, text := match[1], match[2]
		textWidth := widthOf(text)
		overflows := column+len(spaces)+textWidth > width
		if overflows && column > indent && textWidth > 0 {
			b.WriteString("\n" + strings.Repeat(" ", indent) + text)
			column = indent + textWidth
		} else {
			b.WriteString(spaces + text)
			column += len(spaces) + textWidth
		}
	}
}

// lastColumn returns the index at which the last column of a table row begins. It looks only at the first limit characters. If the column
// begins with a mark such as "+ " or "! ", it returns the index after that mark.
func lastColumn(line string, limit int) (start int) {
	runes := []rune(line)
	for i := range runes[:min(len(runes), limit)] {
		if beginsColumn(runes, i) {
			start = i
		}
	}
	beginsWithMark := start+1 < len(runes) && runes[start+1] == ' ' && strings.ContainsRune("+-~!?", runes[start])
	if beginsWithMark {
		start += 2
	}
	return start
}

// beginsColumn reports whether a column of a table begins at an index: with text after two spaces, or with the first text of the line.
func beginsColumn(line []rune, at int) bool {
	before := string(line[max(at-2, 0):at])
	return line[at] != ' ' && strings.Trim(before, " ") == ""
}
