package drill

import (
	"cmp"
	"io"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/ui"
)

// WriteJUnit writes the report for CI systems.
func (r *DrillReport) WriteJUnit(w io.Writer) error {
	suite := ui.Suite{Title: "quorate drill " + r.Drill + " " + r.What, Cluster: r.Cluster, At: r.At.UTC()}
	results := map[string]ui.Result{"ok": ui.OK, "slow": ui.OK, "FAIL": ui.Failed}

	rows := r.Rows()
	for i := range rows {
		if took := rows[i].Time(); took != "" {
			rows[i].Text = took + ": " + rows[i].Text
		}
	}

	if data := r.Data(); data != "" && *r.Same { // changed data is reported below, as an entry of r.Failed
		rows = append(rows, Row{Mark: "ok", Name: "data", Text: data})
	}
	for _, t := range r.Over {
		rows = append(rows, Row{Mark: "FAIL", Name: "budget", Text: t, Expected: "no budget is exceeded"})
	}
	for _, t := range r.Failed {
		rows = append(rows, Row{Mark: "FAIL", Name: "recovery", Text: t, Expected: "the cluster recovers"})
	}

	for _, row := range rows {
		if result, isTestCase := results[row.Mark]; isTestCase {
			took := cmp.Or(row.Took, new(operation.Seconds)) // zero for a row without a time
			suite.Checks = append(suite.Checks, ui.Check{
				Name:   row.Name,
				Result: result,
				Found:  row.Text,
				Want:   row.Expected,
				Took:   float64(*took),
			})
		}
	}

	if w := r.Writes; w != nil && w.NotMeasured != "" {
		suite.Checks = append(suite.Checks, ui.Check{Name: "writes", Result: ui.Skipped, Found: "not measured: " + w.NotMeasured})
	}
	return ui.WriteJUnit(w, suite)
}
