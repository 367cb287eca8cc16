package ui

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Result is the outcome of a Check.
type Result string

// The results of a Check.
const (
	OK      Result = "ok"
	Failed  Result = "failed"
	Unknown Result = "unknown" // the state could not be read
	Skipped Result = "skipped" // it was not checked, and does not have to be
)

// A Check compares something that was found in a cluster with what is expected.
type Check struct {
	Name   string  `json:"name"`
	Result Result  `json:"result"`
	Found  string  `json:"found"`
	Want   string  `json:"want"`
	Took   float64 `json:"seconds"`
}

// A Suite contains the checks of one command.
type Suite struct {
	Title   string
	Cluster string
	At      time.Time
	Checks  []Check
}

// WriteJUnit writes a suite as JUnit XML, for CI systems. The result Failed becomes a <failure>, and Unknown an <error>.
func WriteJUnit(w io.Writer, s Suite) error {
	var cases strings.Builder
	results := map[Result]int{}
	total := 0.0

	for _, c := range s.Checks {
		results[c.Result]++
		total += c.Took
		fmt.Fprintf(&cases, `  <testcase classname="%s" name="%s" time="%.3f">`, inXML(s.Cluster), inXML(c.Name), c.Took)
		if c.Result == Skipped {
			fmt.Fprintf(&cases, "\n    <skipped message=\"%s\"/>\n  ", inXML(c.Found))
		} else if c.Result != OK {
			element := "error"
			if c.Result == Failed {
				element = "failure"
			}
			fmt.Fprintf(&cases, "\n    <%s message=\"%s\">%s</%[1]s>\n  ", element, inXML(c.Found), inXML("expected: "+c.Want))
		}
		cases.WriteString("</testcase>\n")
	}

	suite := fmt.Sprintf(`<testsuite name="%s" tests="%d" failures="%d" errors="%d" time="%.3f" timestamp="%s">`,
		inXML(s.Title), len(s.Checks), results[Failed], results[Unknown], total, s.At.Format(time.RFC3339))
	_, err := fmt.Fprintf(w, "%s%s\n%s</testsuite>\n", xml.Header, suite, cases.String())
	return err
}

// inXML returns a text with the escapes that it needs in XML.
func inXML(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(plaintext.Lines(text))) // a Builder has no errors
	return b.String()
}
