package migrate

import "io"

// WriteText writes the result of Text.
//
// Deprecated: Use Text.
func (r *MoveReport) WriteText(w io.Writer) error {
	_, err := io.WriteString(w, r.Text())
	return err
}

// WriteText writes the result of Text.
//
// Deprecated: Use Text.
func (r *BenchReport) WriteText(w io.Writer) error {
	_, err := io.WriteString(w, r.Text())
	return err
}
