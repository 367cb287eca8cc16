package drill

import "io"

// WriteText writes the result of Text.
//
// Deprecated: Use Text.
func (r *DrillReport) WriteText(w io.Writer) error {
	_, err := io.WriteString(w, r.Text())
	return err
}

// Wrong reports whether the phase fails the drill: it is needed and did not happen, or it is bad and happened.
//
// Deprecated: Read the fields, or use DrillReport.OK.
func (p Phase) Wrong() bool { return p.failsDrill() }
