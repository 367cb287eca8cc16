package provision

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
)

// A Report is the result of Verify.
type Report struct {
	Title   string     `json:"-"` // used only in JUnit; the default is "quorate provision verify CLUSTER"
	Cluster string     `json:"cluster"`
	At      time.Time  `json:"at"`
	Checks  []ui.Check `json:"checks"`

	Differences []string `json:"differences,omitempty"` // the lines of the plan
	NotInFile   []string `json:"notInFile,omitempty"`   // what only the cluster has
	NotRead     []string `json:"notRead,omitempty"`     // what may differ, with the reason why it was not read
}

// OK returns whether all checks passed that were not skipped.
func (r Report) OK() bool { return !slices.ContainsFunc(r.Checks, isFailure) }

func isFailure(c ui.Check) bool { return c.Result != ui.OK && c.Result != ui.Skipped }

// advice returns the next steps after failed checks. file is the flag that names the cluster file.
func (r Report) advice(file string) string {
	var all []string
	for _, c := range r.Checks {
		text := "`quorate status" + file + "` shows the faults of the cluster"
		switch {
		case !isFailure(c), c.Name == checkComplete && c.Result != ui.Failed:
			continue
		case c.Name == checkMatches && c.Result == ui.Failed:
			text = "correct the file, or change the cluster with `quorate provision apply" + file + "`"
		case c.Name == checkComplete:
			text = "`quorate provision import" + file + "` prints the entries that the file lacks"
		}
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return strings.Join(all, "; ")
}

// notInFileTitle is the heading of the list of what only the cluster has.
const notInFileTitle = "Only in the cluster, not in the file"

// listText returns a list with its heading and an empty line before it, or "" if the list is empty.
func listText(title string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("\n" + title + ":\n")
	for _, line := range lines {
		b.WriteString("  " + plaintext.Line(line) + "\n")
	}
	return b.String()
}

// WriteText writes the report for people, one check in each line.
func (r Report) WriteText(w io.Writer) error {
	marks := map[ui.Result]string{ui.OK: "ok  ", ui.Failed: "FAIL", ui.Unknown: "?   "}
	var b strings.Builder
	checks := slices.DeleteFunc(slices.Clone(r.Checks), func(c ui.Check) bool { return c.Result == ui.Skipped })
	passed, width := 0, 0
	for _, c := range checks {
		width = max(width, len(c.Name))
	}

	for _, c := range checks {
		fmt.Fprintf(&b, "%s %-*s  %s", marks[c.Result], width, plaintext.Line(c.Name), plaintext.Line(c.Found))
		if c.Result == ui.OK {
			passed++
		} else {
			fmt.Fprintf(&b, "  (expected: %s)", plaintext.Line(c.Want))
		}
		b.WriteByte('\n')
	}

	lists := listText("Differences from the file", r.Differences) + listText(notInFileTitle, r.NotInFile) +
		listText("Not read, so it may differ", r.NotRead)
	if lists != "" {
		b.WriteString(lists + "\n")
	}

	fmt.Fprintf(&b, "%s: %d of %d checks passed", plaintext.Line(r.Cluster), passed, len(checks))
	if len(r.NotRead) > 0 {
		b.WriteString(", " + human.Count(len(r.NotRead), "part") + " not read")
	}
	b.WriteByte('\n')
	_, err := io.WriteString(w, b.String())
	return err
}

// WriteJUnit writes the report as JUnit XML, for CI systems. A check whose state could not be read is a JUnit error, not a failure.
func (r Report) WriteJUnit(w io.Writer) error {
	title := cmp.Or(r.Title, "quorate provision verify "+r.Cluster)
	details := map[string][]string{checkMatches: r.Differences, checkComplete: r.NotInFile}
	checks := slices.Clone(r.Checks)
	for i, c := range checks {
		checks[i].Found = strings.Join(append([]string{c.Found}, details[c.Name]...), "\n")
	}
	return ui.WriteJUnit(w, ui.Suite{Title: title, Cluster: r.Cluster, At: r.At, Checks: checks})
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

	for _, list := range []*[]string{&r.Differences, &r.NotInFile, &r.NotRead} {
		*list = slices.Clone(*list)
		for i, line := range *list {
			(*list)[i] = redact.Clean(line)
		}
	}
	return r
}
