package bundle

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/bundle/userrules"
	"github.com/quorate/quorate/internal/text/metricname"
)

// userRuleNotes returns a line, with the repair, for each rule of the user that does not work as intended beside our jobs.
func (f PrometheusFile) userRuleNotes(names metricname.Names, jobs []Job, others Others) (notes []string) {
	setup := userrules.Setup{Names: names, OthersHave: others.have, HasOnlyTokens: f.HasOnlyTokens}
	for _, job := range jobs {
		for _, target := range job.Static[0].Targets {
			labels := maps.Clone(job.Static[0].Labels)
			labels["instance"] = target
			setup.Targets = append(setup.Targets, labels)
		}
	}

	rules, unread := userrules.ReadFiles(f.Text, f.Dir, f.BundleDir)
	for _, finding := range setup.Check(rules) {
		notes = append(notes, "warning: "+finding.String())
	}
	for _, err := range unread {
		notes = append(notes, fmt.Sprintf("Rules not checked: %v. `quorate check --prometheus URL` checks all rules that are loaded.", err))
	}
	return notes
}

// have reports whether another exporter can have series for a selector.
func (o Others) have(s userrules.Selector) bool {
	if s.Metric != "up" && !slices.Contains(o.Exporters, metricname.ExporterOf(s.Metric)) {
		return false
	}
	return slices.ContainsFunc(o.JobLabels, func(job string) bool { return s.Accepts("job", job) })
}
