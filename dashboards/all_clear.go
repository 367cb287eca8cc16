package dashboards

import (
	"fmt"
	"slices"
	"strings"
)

// The values of the rows that orAllClear and orNote add.
const (
	allClearValue = -9
	noteValue     = -8
)

// A summary is the only row of a table that has no fault to list.
type summary struct {
	text  string
	proof string
	state Word // of the first column; the text has its colour too
}

// allClearKey is the column for the text of that row. Grafana shows it only while a row has the label.
func (p Panel) allClearKey() Key {
	colours := map[string]string{}
	texts := map[string]string{}
	for _, s := range p.allClears {
		colours[s.text] = s.state.Colour
		texts[s.text] = s.text
	}
	return Key{Label: "all_clear", Title: "Summary", Colours: colours, Texts: func() map[string]string { return texts }}
}

// orAllClear adds a row with a text, such as "No alerts", to a table of faults. A cluster gets it if the first query has no row for any cluster,
// and the expression proof has a series with its label cluster. Without the proof, the table stays empty and shows Panel.None, which must not
// sound like an all-clear. After several calls, the first text with a proof wins.
func (p Panel) orAllClear(text, proof string) Panel {
	return p.orSummary(summary{text, proof, Word{allClearValue, "OK", green, ""}})
}

// orNote is orAllClear for a proof with a gap. The text names that gap, and the row has no colour.
func (p Panel) orNote(text, proof string) Panel {
	return p.orSummary(summary{text, proof, Word{noteValue, "-", transparent, ""}})
}

// orSummaries precedes the summaries. That of a quiet cluster would else stand between the faults of another one.
const orSummaries = "\nor on () ("

func (p Panel) orSummary(s summary) Panel {
	p.Columns = slices.Clone(p.Columns)
	p.Queries = slices.Clone(p.Queries)
	p.allClears = append(slices.Clone(p.allClears), s)

	var rows []string
	for _, s := range p.allClears {
		rows = append(rows, fmt.Sprintf(`label_replace(%d * group by (cluster) (%s), %q, %q, "", "")`, s.state.Value, s.proof, p.allClearKey().Label, s.text))
	}

	first := &p.Columns[0]
	faults, _, _ := strings.Cut(first.Expr, orSummaries)
	first.Expr = faults + orSummaries + strings.Join(rows, "\nor on (cluster) ") + ")"
	p.Queries[0].Expr = first.Expr

	if !slices.Contains(first.Words, s.state) {
		first.Words = append(slices.Clone(first.Words), s.state)
	}
	return p
}

// allAnswer is a proof for orAllClear. It has each cluster of which all targets are up and have the series fact.
func allAnswer(fact string) string {
	return `min by (cluster) (up{CLUSTER, job="proxmox"} and on (cluster, instance) ` + fact + ` or 0 * up{CLUSTER, job="proxmox"}) == 1`
}
