package silence

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/quorate/quorate/internal/text/plaintext"
)

const timeFormat = "2006-01-02 15:04 MST"

// Describe returns one line about a silence, with times in the zone of now.
func (s Silence) Describe(now time.Time) string {
	text := fmt.Sprintf("%s for %s, until %s", s.ID(), s.Subject(), s.Ends.In(now.Location()).Format(timeFormat))
	if s.Comment != "" {
		text += ": " + s.Comment
	}
	return plaintext.Line(text)
}

// WriteTable writes silences for people, with times in the zone of now.
func WriteTable(w io.Writer, all []Silence, now time.Time) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "There are no silences.")
		return err
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tFOR\tUNTIL\tBY\tCOMMENT")
	for _, s := range all {
		until := s.Ends.In(now.Location()).Format(timeFormat)
		if s.Begins.After(now.Add(time.Minute)) {
			until += " (from " + s.Begins.In(now.Location()).Format(timeFormat) + ")"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", plaintext.Line(s.ID()), plaintext.Line(s.Subject()), until, plaintext.Line(s.By), plaintext.Line(s.Comment))
	}
	return table.Flush()
}
