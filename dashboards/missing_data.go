package dashboards

const needsPackageText = "needs the package"

// tokenOnly has a series for each cluster that is read only through its API.
const tokenOnly = `quorate_remote_up{CLUSTER} unless on (cluster) quorate_node_info`

// unknownWord shows "unknown" for -1, which the queries return in place of a missing value.
func unknownWord() Word { return Word{-1, "unknown", purple, ""} }

// needsPackage marks a row for which an exporter with only an API token has no data. Its title then says so, and its tiles show "-".
// Grafana cannot hide a row by the result of a query, so the row is collapsed for all users.
func (r Row) needsPackage() Row {
	r.onlyOnNodes = true
	r.Collapsed = true

	for i := range r.Panels {
		if p := &r.Panels[i]; p.Kind == Tile {
			p.Queries[0].Expr += "\nor -2 * group by (cluster) (" + tokenOnly + ")"
			p.Words = append(p.Words, Word{-2, "-", transparent, ""})
		}
	}
	return r
}

// orZeroIfAllAnswer completes a count of faults that each exporter reports for its own node. It supplies the 0 only if each target of the
// cluster has the series proof.
func orZeroIfAllAnswer(proof string) string {
	return "\nor 0 * (" + allAnswer(proof) + ")"
}
