package status

import "io"

// WriteText writes the result of Text.
//
// Deprecated: Use Text.
func (r *Report) WriteText(w io.Writer) error {
	_, err := io.WriteString(w, r.Text())
	return err
}
