package dashboards

import (
	"strings"

	"github.com/quorate/quorate/internal/rulegen"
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

// ofChosenJobs limits each metric in a query to the jobs of jobMenus, and to the chosen clusters.
func ofChosenJobs(query string) string {
	jobs := strings.NewReplacer(`job="proxmox"`, `job=~"$main_job"`, `job=~".+"`, `job=~"$job"`)
	return rulegen.ReplaceSelectors(query, func(s rulegen.Selector) string {
		if s.IsRecord() {
			return s.String()
		}

		if !strings.HasPrefix(s.Matchers, "CLUSTER") {
			s.Matchers = strings.TrimSuffix("CLUSTER, "+s.Matchers, ", ")
		}
		s.Matchers = jobs.Replace(s.Matchers)
		if !strings.Contains(s.Matchers, "job=") {
			s.Matchers += `, job=~"$job"`
		}
		return s.String()
	})
}

// withJobs selects the jobs in a query of the page. If the page needs the rules, Resolve selects the jobs that the rules read.
func (d Dashboard) withJobs(query string) string {
	if d.withoutRules {
		return ofChosenJobs(query)
	}
	return query
}
