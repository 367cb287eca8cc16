package history

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// Write writes a list of the events, one in each line.
func Write(w io.Writer, events []Event, from, to time.Time) error {
	var b strings.Builder
	if len(events) == 0 {
		fmt.Fprintf(&b, "Nothing has happened since %s.\n", from.Local().Format("2006-01-02 15:04"))
	}

	clusters := map[string]bool{}
	for _, e := range events {
		if e.Cluster != "" {
			clusters[e.Cluster] = true
		}
	}

	day := ""
	for _, e := range events {
		if d := e.Start.Local().Format("Monday, 2006-01-02"); d != day {
			day = d
			fmt.Fprintln(&b, day)
		}
		text := e.Text
		if len(clusters) > 1 && e.Cluster != "" {
			text = e.Cluster + ": " + text
		}
		if e.Effect {
			text = "  " + text
		}
		fmt.Fprintf(&b, "%s  %-11s  %s\n", e.Time(), e.Lasted(to), plaintext.Line(text))
	}

	_, err := io.WriteString(w, b.String())
	return err
}

// Time returns the local time at which the event started, or an ellipsis if it started before the period.
func (e Event) Time() string {
	if e.Before {
		return "  …  "
	}
	return e.Start.Local().Format("15:04")
}

// When is like Time, but adds the weekday if the event started on another day than now.
func (e Event) When(now time.Time) string {
	if !e.Before && e.Start.Local().Format(time.DateOnly) != now.Local().Format(time.DateOnly) {
		return e.Start.Local().Format("Mon 15:04")
	}
	return e.Time()
}

// Lasted returns how long the event has lasted until now, "" for one without duration.
func (e Event) Lasted(now time.Time) string {
	switch {
	case e.Lasts:
		return human.Duration(now.Sub(e.Start)) + " …"
	case e.End == nil || e.End.Equal(e.Start):
		return ""
	}
	return human.Duration(e.End.Sub(e.Start))
}
