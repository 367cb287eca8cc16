package provision

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
)

// A Report is the result of Verify.
type Report struct {
	Title   string     `json:"-"` // used only in JUnit; the default is "quorate provision verify CLUSTER"
	Cluster string     `json:"cluster"`
	At      time.Time  `json:"at"`
	Checks  []ui.Check `json:"checks"`
}

// OK returns whether all checks passed.
func (r Report) OK() bool {
	return !slices.ContainsFunc(r.Checks, func(c ui.Check) bool { return c.Result != ui.OK })
}

// WriteText writes the report for people, one check in each line.
func (r Report) WriteText(w io.Writer) error {
	marks := map[ui.Result]string{ui.OK: "ok  ", ui.Failed: "FAIL", ui.Unknown: "?   "}
	var b strings.Builder
	passed, width := 0, 0
	for _, c := range r.Checks {
		width = max(width, len(c.Name))
	}

	for _, c := range r.Checks {
		fmt.Fprintf(&b, "%s %-*s  %s", marks[c.Result], width, plaintext.Line(c.Name), plaintext.Line(c.Found))
		if c.Result == ui.OK {
			passed++
		} else {
			fmt.Fprintf(&b, "  (expected: %s)", plaintext.Line(c.Want))
		}
		b.WriteByte('\n')
	}

	fmt.Fprintf(&b, "%s: %d of %d checks passed\n", plaintext.Line(r.Cluster), passed, len(r.Checks))
	_, err := io.WriteString(w, b.String())
	return err
}

// WriteJUnit writes the report as JUnit XML, for CI systems. A check whose state could not be read is a JUnit error, not a failure.
func (r Report) WriteJUnit(w io.Writer) error {
	title := cmp.Or(r.Title, "quorate provision verify "+r.Cluster)
	return ui.WriteJUnit(w, ui.Suite{Title: title, Cluster: r.Cluster, At: r.At, Checks: r.Checks})
}

// redacted returns a copy of the report without secrets, for JSON and XML.
func (r Report) redacted(redact *ui.Redactor) Report {
	r.Title = redact.Clean(r.Title)
	r.Cluster = redact.Clean(r.Cluster)
	r.Checks = slices.Clone(r.Checks)
	for i, c := range r.Checks {
		r.Checks[i].Found = redact.Clean(c.Found)
		r.Checks[i].Want = redact.Clean(c.Want)
	}
	return r
}
