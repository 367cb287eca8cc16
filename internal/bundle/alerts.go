package bundle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
)

func (c Cluster) validateLabels() error {
	for _, name := range slices.Sorted(maps.Keys(c.Labels)) {
		if err := alertconfig.CheckLabel(name, c.Labels[name]); err != nil {
			return err
		}
	}
	if c.Severity == "" {
		return nil
	}
	return alertconfig.CheckSeverity(c.Severity)
}

// completeAlert prepares an alert for the user's own Alertmanager. It sets the labels and the severity that the user has chosen for each
// cluster, so that the user's routes can match them. It also appends the first step to the description, because usual message templates
// print only the summary and the description.
func (s Settings) completeAlert(r *alerts.Rule) {
	if step := r.Annotations["first_step"]; step != "" {
		r.Annotations["description"] = strings.TrimSpace(r.Annotations["description"]) + " First step: " + step
	}

	if own := r.Labels["severity"]; own != "info" && len(s.Clusters) > 0 {
		r.Labels["severity"] = s.byCluster(own, func(c Cluster) string { return c.Severity })
	}
	for _, c := range s.Clusters {
		for name := range c.Labels {
			if r.Labels[name] == "" { // a label that the alert already has is not replaced
				r.Labels[name] = s.byCluster("", func(c Cluster) string { return c.Labels[name] })
			}
		}
	}
}

// byCluster returns the value for a label of an alert. For a cluster c, that value is valueOf(c), or usual if valueOf(c) is "". If the
// clusters have different values, the result is a template that chooses the value by the alert's label "cluster". The label cannot be set
// on the scrape targets instead, because the rules aggregate it away.
func (s Settings) byCluster(usual string, valueOf func(Cluster) string) string {
	var values []string
	template := "" // one open "if ... else" for each cluster with a value of its own
	for _, c := range s.Clusters {
		value := cmp.Or(valueOf(c), usual)
		values = append(values, value)
		if value != usual {
			template += fmt.Sprintf("{{ if eq $labels.cluster %q }}%s{{ else }}", c.Name, value)
		}
	}
	if len(slices.Compact(values)) == 1 {
		return values[0]
	}
	openIfs := strings.Count(template, "{{ if ")
	return template + usual + strings.Repeat("{{ end }}", openIfs)
}
