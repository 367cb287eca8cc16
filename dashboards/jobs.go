package dashboards

import (
	"slices"

	"github.com/quorate/quorate/internal/text/metricname"
)

// jobMenus find the scrape jobs of the exporters, whatever their names. Other exporters have up, pve_* and ceph_* too, but not
// quorate_source_up. A bundle with its own job names puts them in place of ".+".
func jobMenus() []Variable {
	return []Variable{
		{Name: "job", Label: "Job", Query: `label_values(quorate_source_up{job=~".+"}, job)`, onlyListed: true},
		// This leaves out a separate job for Ceph, whose failure does not mean that the node does not answer.
		{Name: "main_job", Query: `label_values(quorate_source_up{job=~"$job", source!~"ceph.*"}, job)`, onlyListed: true, hidden: true},
	}
}

// withJobs makes a query read the jobs of jobMenus, if the page has these menus. It is only for the JSON: other programs run the queries
// of All, or copy them to pages that lack the menus.
func (d Dashboard) withJobs(query string) string {
	if !d.hasJobMenus {
		return query
	}
	return metricname.WithJobVariables(Resolve(query))
}

// panelWithJobs returns a copy of the panel, with withJobs applied to each query.
func (d Dashboard) panelWithJobs(p Panel) Panel {
	p.Queries = slices.Clone(p.Queries)
	for i, q := range p.Queries {
		p.Queries[i].Expr = d.withJobs(q.Expr)
	}
	return p
}
