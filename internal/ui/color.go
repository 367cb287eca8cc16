package ui

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Color is the escape sequence for the color of a verdict.
type Color string

// The colors of verdicts.
const (
	Green  Color = "\x1b[1;32m" // known to be good
	Yellow Color = "\x1b[1;33m" // a risk, or unknown
	Red    Color = "\x1b[1;31m"
)

const resetColor = "\x1b[0m"

// A Highlight is a verdict within the text of a report.
type Highlight struct {
	Text  string
	Color Color
}

// Colored returns a text with its highlights in color. Call it after plaintext.Lines, because that function would escape the color codes.
func Colored(text string, highlights []Highlight) string {
	longestFirst := func(a, b Highlight) int { return len(b.Text) - len(a.Text) }
	var pairs []string
	for _, h := range slices.SortedStableFunc(slices.Values(highlights), longestFirst) {
		if shown := plaintext.Line(h.Text); shown != "" {
			pairs = append(pairs, shown, string(h.Color)+shown+resetColor)
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
