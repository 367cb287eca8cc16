package dashboards

const needsPackageText = "needs the package"

// tokenOnly has a series for each cluster that is read only through its API.
const tokenOnly = `quorate_remote_up{CLUSTER} unless on (cluster) quorate_node_info`

// unknownWord shows "unknown" for -1, which the queries return in place of a missing value.
func unknownWord() Word { return Word{-1, "unknown", purple, ""} }

// needsPackage marks a panel for which an exporter with only an API token has no data. A tile then says so in place of its value, and
// another panel in its title. Call it after words.
func (p Panel) needsPackage() Panel {
	p.onlyOnNodes = true
	if p.Kind == Tile {
		p.Queries[0].Expr += "\nor -2 * group by (cluster) (" + tokenOnly + ")"
		p.Words = append(p.Words, Word{-2, needsPackageText, transparent, ""})
	}
	return p
}

// fromPackage applies needsPackage to all the panels.
func fromPackage(panels ...Panel) []Panel {
	for i := range panels {
		panels[i] = panels[i].needsPackage()
	}
	return panels
}

// orZeroIfAllAnswer completes a count of faults that each exporter reports for its own node. It supplies the 0 only if each target of the
// cluster has the series proof.
func orZeroIfAllAnswer(proof string) string {
	return `
or 0 * (min by (cluster) (up{CLUSTER, job="proxmox"} and on (cluster, instance) ` + proof + ` or 0 * up{CLUSTER, job="proxmox"}) == 1)`
}
