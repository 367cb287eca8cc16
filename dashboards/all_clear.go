package dashboards

import (
	"fmt"
	"slices"
)

// allClearValue is the value of the row that orAllClear adds.
const allClearValue = -9

// allClearKey is the column for the text of that row. Grafana shows it only while a row has the label.
func (p Panel) allClearKey() Key {
	colours := map[string]string{}
	for _, text := range p.allClears {
		colours[text] = green
	}
	return Key{Label: "all_clear", Title: "Summary", Colours: colours}
}

// orAllClear adds a row with a text, such as "No alerts", to a table of faults. A cluster gets it if the first query has no row for it, and
// the expression proof has a series with its label cluster. Without the proof, the table stays empty and shows Panel.None, which must not
// sound like an all-clear. After several calls, the first text with a proof wins.
func (p Panel) orAllClear(text, proof string) Panel {
	p.Columns = slices.Clone(p.Columns)
	p.Queries = slices.Clone(p.Queries)

	first := &p.Columns[0]
	first.Expr += fmt.Sprintf("\nor on (cluster) label_replace(%d * group by (cluster) (%s), %q, %q, \"\", \"\")",
		allClearValue, proof, p.allClearKey().Label, text)
	p.Queries[0].Expr = first.Expr

	if p.allClears == nil {
		first.Words = append(slices.Clone(first.Words), Word{allClearValue, "OK", green, ""})
	}
	p.allClears = append(slices.Clone(p.allClears), text)
	return p
}

// allAnswer is a proof for orAllClear. It has each cluster of which all targets are up and have the series fact.
func allAnswer(fact string) string {
	return `min by (cluster) (up{CLUSTER, job="proxmox"} and on (cluster, instance) ` + fact + ` or 0 * up{CLUSTER, job="proxmox"}) == 1`
}
