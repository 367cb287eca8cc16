// Package plaintext makes text from a cluster, an archive or a file safe to show. For example, an escape sequence in a task log could clear
// the terminal or hide a line. A line end in a name could add a line to a report.
package plaintext

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line returns a text as one line. Line ends and tabs become spaces, and other control characters are written as in Go: \x1b.
func Line(text string) string {
	if !needsEscapes(text) {
		return text
	}
	spaces := strings.NewReplacer("\r\n", " ", "\n", " ", "\r", " ", "\t", " ")
	return Lines(spaces.Replace(strings.TrimRight(text, "\r\n")))
}

// Lines escapes control characters as Line does, but keeps line ends and tabs.
func Lines(text string) string {
	if !needsEscapes(text) {
		return text
	}
	text = strings.ReplaceAll(text, "\r\n", "\n")
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case IsControl(r) && r != '\n' && r != '\t':
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		default:
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

func needsEscapes(text string) bool {
	return !utf8.ValidString(text) || strings.ContainsFunc(text, IsControl)
}

// IsControl returns whether a character controls a terminal, ends a line, reorders the text after it, or is forbidden in YAML and XML.
func IsControl(r rune) bool {
	separatorOrOverride := r >= '\u2028' && r <= '\u202e'
	isolate := r >= '\u2066' && r <= '\u2069'
	return unicode.IsControl(r) || separatorOrOverride || isolate || r == '\ufffe' || r == '\uffff'
}

// Cut shortens a text to at most limit characters. A text that was shortened ends with "…".
func Cut(text string, limit int) string {
	count := 0 // of the characters before offset
	ellipsisAt := 0
	for offset := range text {
		if count == limit-1 {
			ellipsisAt = offset
		}
		if count >= limit {
			return text[:ellipsisAt] + "…"
		}
		count++
	}
	return text
}
