package history

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// Write writes the availability as text: the times without data, and then each node and guest with its outages.
func (a Availability) Write(w io.Writer) error {
	const layout = "2006-01-02 15:04"
	clock := func(t time.Time) string { return t.Local().Format(layout) }

	records := slices.Concat(a.Nodes, a.Guests)
	hasClusters := slices.ContainsFunc(records, func(r Record) bool { return r.Cluster != records[0].Cluster })
	prefix := func(cluster string) string {
		if hasClusters {
			return plaintext.Line(cluster) + ": "
		}
		return ""
	}

	var b strings.Builder
	fmt.Fprintf(&b, "Availability from %s to %s\n", clock(a.From), clock(a.To))
	for _, g := range a.Gaps {
		fmt.Fprintf(&b, "%sNo data from %s to %s (%s): %s\n", prefix(g.Cluster), clock(g.Start), clock(g.End), human.Duration(g.End.Sub(g.Start)), g.Text)
	}

	if len(records) > 0 {
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "\nNODE OR GUEST\tAVAILABLE\tRAN\tDOWN\tOUTAGES")
		for _, r := range records {
			ran := time.Duration(r.RanSeconds) * time.Second
			fmt.Fprintf(table, "%s%s\t%s\t%s\t%s\t%d\n", prefix(r.Cluster), plaintext.Line(r.Title()), r.Percent(), human.Duration(ran),
				human.Duration(r.Down()), r.CountedOutages())
		}
		if err := table.Flush(); err != nil {
			return err
		}
	}

	for _, r := range records {
		if len(r.Outages) > 0 {
			fmt.Fprintf(&b, "\n%s%s\n", prefix(r.Cluster), plaintext.Line(r.Title()))
		}
		for _, o := range r.Outages {
			fmt.Fprintf(&b, "  %s to %s  %-8s  %s\n", clock(o.Start), clock(o.End), human.Duration(o.End.Sub(o.Start)), plaintext.Line(o.Sentence()))
		}
	}

	_, err := io.WriteString(w, b.String())
	return err
}

// CountedOutages returns the number of the outages that count.
func (r Record) CountedOutages() (count int) {
	for _, o := range r.Outages {
		if o.Counts {
			count++
		}
	}
	return count
}

// Sentence returns the text of an outage, with what its times do not show.
func (o Outage) Sentence() string {
	var notes []string
	if o.Before {
		notes = append(notes, "began earlier")
	}
	if o.endedLater {
		notes = append(notes, "ended later")
	} else if o.Lasts {
		notes = append(notes, "not over")
	}
	switch unseen := o.End.Sub(o.Start) - time.Duration(o.DownSeconds)*time.Second; {
	case !o.Counts:
		notes = append(notes, "does not count")
	case unseen > detectionDelay:
		notes = append(notes, human.Duration(unseen)+" without data do not count")
	}

	if notes == nil {
		return o.Text
	}
	return o.Text + " (" + strings.Join(notes, "; ") + ")"
}
