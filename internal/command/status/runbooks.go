package status

import (
	"cmp"
	"path"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/pve"
)

// linkRunbooks turns the paths of the runbooks into URLs at an exporter, if one has answered. views are the members as each node sees them.
func (r *Report) linkRunbooks(views []pve.Members) {
	base := r.runbookBase(views)
	for _, problems := range [][]cluster.Problem{r.Details, r.Risks} {
		for i, p := range problems {
			if p.Runbook != "" {
				problems[i].Runbook = manual.Link(base, path.Base(p.Runbook))
			}
		}
	}
}

// runbookBase returns the URL of a working exporter, or "". It prefers a node with quorum, because the watchdog can reset the others.
func (r *Report) runbookBase(views []pve.Members) string {
	withoutQuorum := ""
	for _, view := range views {
		for _, n := range view.Nodes {
			exporter := r.exporters[n.Name]
			if n.Name != view.Node || exporter == nil {
				continue
			}
			base := exporter.URL(n.IP)
			if base != "" && view.Serves() {
				return base
			}
			withoutQuorum = cmp.Or(withoutQuorum, base)
		}
	}
	return withoutQuorum
}

// runbookText returns the address of a runbook or, without an exporter, the command that prints it.
func runbookText(p cluster.Problem) string {
	if manual.IsPath(p.Runbook) {
		return "see `quorate runbook " + path.Base(p.Runbook) + "`"
	}
	return p.Runbook
}
