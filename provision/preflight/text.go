package preflight

import (
	"fmt"
	"io"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// maxWarningsShown is the number of warnings and infos of one check that WriteText shows at most.
const maxWarningsShown = 3

// maxErrorsShown is the number of errors of one check that WriteText shows at most.
const maxErrorsShown = 100

// WriteText writes the findings as text for people. least is the lowest level that is shown. Equal findings of several nodes become one
// line. title names what was checked, for the summary at the end.
func (r Report) WriteText(w io.Writer, title string, least Level) error {
	lines := r.mergedFindings(least)

	var b strings.Builder
	count := map[string]int{} // lines so far, by check
	hidden := 0
	for _, f := range lines {
		limit := maxErrorsShown
		if f.Level < Error {
			limit = maxWarningsShown
		}
		count[f.Check]++
		if count[f.Check] > limit {
			hidden++
			continue
		}
		fmt.Fprintln(&b, f)
	}

	if hidden > 0 {
		fmt.Fprintf(&b, "… and %s of these checks (see all with quorate provision preflight -o json)\n", human.Count(hidden, "more finding"))
	}
	fmt.Fprintf(&b, "%s: %s passed, %s, %s\n", title, human.Count(len(r.Passed), "check"), human.Count(r.Count(Error), "error"), human.Count(r.Count(Warning), "warning"))
	_, err := io.WriteString(w, b.String())
	return err
}

// mergedFindings returns the findings of at least a level. Findings that differ only in their node become one, which lists all their
// nodes.
func (r Report) mergedFindings(least Level) []Finding {
	var merged []Finding
	index := map[Finding]int{} // into merged, by the finding without its node
	for _, f := range r.Findings {
		if f.Level < least {
			continue
		}
		key := f
		key.Node = ""
		if i, seen := index[key]; seen && f.Node != "" {
			merged[i].Node += ", " + f.Node
			continue
		}
		index[key] = len(merged)
		merged = append(merged, f)
	}
	return merged
}
