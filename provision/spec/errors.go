package spec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/plaintext"
)

// An Error is one mistake in a cluster file.
type Error struct {
	File         string
	Line, Column int
	Path         string // field, such as spec.nodes[1].management
	Message      string
	Fix          string // what to write instead, or ""
}

func (e Error) Error() string {
	var place string
	if e.File != "" {
		place = e.File + ":"
	}
	if e.Line > 0 {
		place += fmt.Sprintf("%d:%d:", e.Line, e.Column)
	}
	text := e.Message
	if e.Path != "" {
		text = e.Path + ": " + text
	}
	if e.Fix != "" {
		text += " (" + e.Fix + ")"
	}
	return plaintext.Line(strings.TrimPrefix(place+" "+text, " "))
}

// shorten removes the middle of a very long text, such as a message that quotes a huge value. The end is kept, because it says what is
// wrong.
func shorten(text string) string {
	const end = 200 // bytes
	if len(text) <= 3*end {
		return text
	}
	return strings.ToValidUTF8(text[:end]+" … "+text[len(text)-end:], "")
}

// maxErrors is the number of mistakes that Parse reports.
const maxErrors = 100

// isFull returns whether there are more mistakes than Parse reports.
func (e Errors) isFull() bool { return len(e) > maxErrors }

// add appends a mistake, unless the list has more than maxErrors already.
func (e *Errors) add(mistake Error) {
	if e.isFull() {
		return
	}
	mistake.Path = shorten(mistake.Path)
	mistake.Message = shorten(mistake.Message)
	mistake.Fix = shorten(mistake.Fix)
	*e = append(*e, mistake)
}

// limited replaces the mistakes after the first maxErrors by a note.
func (e Errors) limited() Errors {
	if !e.isFull() {
		return e
	}
	more := e[maxErrors]
	more.Path = ""
	more.Message = fmt.Sprintf("the file has more than %d mistakes", maxErrors)
	more.Fix = "correct those above, then run the command again"
	return append(e[:maxErrors], more)
}

// Errors are the mistakes in the file, in the order of its lines.
type Errors []Error

func (e Errors) Error() string {
	lines := make([]string, len(e))
	for i, err := range e {
		lines[i] = err.Error()
	}
	return strings.Join(lines, "\n")
}

// sorted sorts the mistakes by their place in the file.
func (e Errors) sorted() Errors {
	slices.SortStableFunc(e, func(a, b Error) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column), cmp.Compare(a.Path, b.Path))
	})
	return e
}
