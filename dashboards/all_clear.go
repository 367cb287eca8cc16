package dashboards

import (
	"fmt"
	"slices"
)

// The values of the rows that orAllClear and orNote add.
const (
	allClearValue = -9
	noteValue     = -8
)

// A summary is the only row of a table that has no fault to list.
type summary struct {
	text  string
	state Word // of the first column; the text has its colour too
}

// allClearKey is the column for the text of that row. Grafana shows it only while a row has the label.
func (p Panel) allClearKey() Key {
	colours := map[string]string{}
	for _, s := range p.allClears {
		colours[s.text] = s.state.Colour
	}
	return Key{Label: "all_clear", Title: "Summary", Colours: colours}
}

// orAllClear adds a row with a text, such as "No alerts", to a table of faults. A cluster gets it if the first query has no row for it, and
// the expression proof has a series with its label cluster. Without the proof, the table stays empty and shows Panel.None, which must not
// sound like an all-clear. After several calls, the first text with a proof wins.
func (p Panel) orAllClear(text, proof string) Panel {
	return p.orSummary(summary{text, Word{allClearValue, "OK", green, ""}}, proof)
}

// orNote is orAllClear for a proof with a gap. The text names that gap, and the row has no colour.
func (p Panel) orNote(text, proof string) Panel {
	return p.orSummary(summary{text, Word{noteValue, "-", transparent, ""}}, proof)
}

func (p Panel) orSummary(s summary, proof string) Panel {
	p.Columns = slices.Clone(p.Columns)
	p.Queries = slices.Clone(p.Queries)

	first := &p.Columns[0]
	first.Expr += fmt.Sprintf("\nor on (cluster) label_replace(%d * group by (cluster) (%s), %q, %q, \"\", \"\")",
		s.state.Value, proof, p.allClearKey().Label, s.text)
	p.Queries[0].Expr = first.Expr

	if !slices.Contains(first.Words, s.state) {
		first.Words = append(slices.Clone(first.Words), s.state)
	}
	p.allClears = append(slices.Clone(p.allClears), s)
	return p
}

// allAnswer is a proof for orAllClear. It has each cluster of which all targets are up and have the series fact.
func allAnswer(fact string) string {
	return `min by (cluster) (up{CLUSTER, job="proxmox"} and on (cluster, instance) ` + fact + ` or 0 * up{CLUSTER, job="proxmox"}) == 1`
}
