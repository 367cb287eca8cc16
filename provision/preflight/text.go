package preflight

import (
	"fmt"
	"io"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// maxShown is the maximum number of warnings of one check in a text.
const maxShown = 3

// maxErrorsShown is the maximum number of errors of one check in a text.
const maxErrorsShown = 100

// WriteText writes the findings of at least a level for people. Equal findings of several nodes are one line. title is what was checked.
func (r Report) WriteText(w io.Writer, title string, least Level) error {
	line := map[Finding]int{} // by the finding without its node
	var lines []Finding
	for _, f := range r.Findings {
		if f.Level < least {
			continue
		}
		node := f.Node
		f.Node = ""
		if i, ok := line[f]; ok && node != "" {
			lines[i].Node += ", " + node
			continue
		}
		line[f] = len(lines)
		f.Node = node
		lines = append(lines, f)
	}

	var b strings.Builder
	count := map[string]int{} // lines so far, by check
	hidden := 0
	for _, f := range lines {
		limit := maxErrorsShown
		if f.Level < Error {
			limit = maxShown
		}
		count[f.Check]++
		if count[f.Check] > limit {
			hidden++
			continue
		}
		fmt.Fprintln(&b, f)
	}

	if hidden > 0 {
		fmt.Fprintf(&b, "… and %d more findings of these checks (see all with quorate provision preflight -o json)\n", hidden)
	}
	fmt.Fprintf(&b, "%s: %s passed, %s, %s\n", title, human.Count(len(r.Passed), "check"), human.Count(r.Count(Error), "error"), human.Count(r.Count(Warning), "warning"))
	_, err := io.WriteString(w, b.String())
	return err
}
