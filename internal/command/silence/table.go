package silence

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// WriteTable writes the silences as a table for people. Times are shown in the time zone of the argument now.
func WriteTable(w io.Writer, all []prom.Silence, now time.Time) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "There are no silences.")
		return err
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tFOR\tUNTIL\tBY\tCOMMENT")
	for _, s := range all {
		until := human.Zoned(s.Ends, now)
		if s.BeginsAfter(now) {
			until += " (from " + human.Zoned(s.Begins, now) + ")"
		}
		subject := s.Subject
		if s.Absence {
			subject += ", with the warnings of its absence"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", plaintext.Line(s.ID()), plaintext.Line(subject), until, plaintext.Line(s.By), plaintext.Line(s.Comment))
	}
	return table.Flush()
}
