package backup

import "io"

// WriteText writes the result of Text.
//
// Deprecated: Use Text.
func (r *BackupReport) WriteText(w io.Writer) error {
	_, err := io.WriteString(w, r.Text())
	return err
}

// WriteText writes the result of Text.
//
// Deprecated: Use Text.
func (r *ArchiveReport) WriteText(w io.Writer) error {
	_, err := io.WriteString(w, r.Text())
	return err
}
