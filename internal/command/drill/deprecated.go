package drill

import "io"

// WriteText writes the result of Text.
//
// Deprecated: Use Text.
func (r *DrillReport) WriteText(w io.Writer) error {
	_, err := io.WriteString(w, r.Text())
	return err
}

// Wrong returns whether a needed phase is missing, or a bad one happened.
//
// Deprecated: Read the fields, or use DrillReport.OK.
func (p Phase) Wrong() bool { return p.failsDrill() }
