package ui

import (
	"encoding/json"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/text/plaintext"
)

// WriteJSON writes a value as indented JSON.
func WriteJSON(w io.Writer, v any) error {
	e := json.NewEncoder(jsonWriter{w})
	e.SetIndent("", "  ")
	e.SetEscapeHTML(false)
	return e.Encode(v)
}

// WriteJSONLine writes a value as JSON in one line.
func WriteJSONLine(w io.Writer, v any) error { return json.NewEncoder(jsonWriter{w}).Encode(v) }

// A jsonWriter escapes the control characters that encoding/json leaves in strings, such as U+009B, which starts an escape sequence on a
// terminal. The decoded values stay the same. Each Write must have whole characters.
type jsonWriter struct{ w io.Writer }

func (j jsonWriter) Write(b []byte) (int, error) {
	out := make([]byte, 0, len(b))
	for _, r := range string(b) {
		if r > '~' && plaintext.IsControl(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	_, err := j.w.Write(out)
	return len(b), err
}
