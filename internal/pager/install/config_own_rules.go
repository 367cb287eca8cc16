package install

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/agnivade/levenshtein"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/text/promql"
)

// unlistedMetric matches the metrics of the client library and of Prometheus itself. They exist, although ExportedNames lacks them.
var unlistedMetric = regexp.MustCompile(`^(?:go_|process_|scrape_|prometheus_|quorate_build_info$|ALERTS$|ALERTS_FOR_STATE$)`)

// MetricsIn returns the metric names in a PromQL expression, each once.
func MetricsIn(expr string) (names []string) {
	for _, s := range promql.Selectors(expr) {
		if name := s.Metric(); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// UnknownMetrics returns a warning for each metric that a rule of the user reads, and that no pager has.
func (c Config) UnknownMetrics() (warnings []string, err error) {
	all, err := c.ListUnknownMetrics()
	for _, m := range all {
		warnings = append(warnings, fmt.Sprintf("%s, line %d: the pagers have no metric %.100s%s", alertconfig.Path, m.Line, m.Name, m.Suggestion))
	}
	return warnings, err
}

// An UnknownMetric is a metric that a rule of the user reads, and that neither the exporter exports nor a rule records.
type UnknownMetric struct {
	Name       string
	Line       int    // the line of the rule's expression in the user's file
	Suggestion string // " (did you mean NAME?)", or ""
}

// ListUnknownMetrics returns the unknown metrics in the user's rules, in the order of these rules.
func (c Config) ListUnknownMetrics() (unknown []UnknownMetric, err error) {
	own := c.Alerts.OwnRules()
	if len(own) == 0 {
		return nil, nil
	}

	known, err := c.knownMetrics(own)
	if err != nil {
		return nil, err
	}

	for _, r := range own {
		for _, name := range MetricsIn(r.Expr) {
			if !slices.Contains(known, name) && !unlistedMetric.MatchString(name) {
				unknown = append(unknown, UnknownMetric{Name: name, Line: r.Line, Suggestion: similarMetric(name, known)})
			}
		}
	}
	return unknown, nil
}

// knownMetrics returns the sorted names that the exporter exports, that the shipped rules record or read, and that the user's rules record.
func (c Config) knownMetrics(own []alertconfig.OwnRule) ([]string, error) {
	c.Alerts = alertconfig.Config{} // to get the shipped rules without the user's changes
	shipped, err := c.ruleFiles(Limits{})
	if err != nil {
		return nil, err
	}

	known := ExportedNames()
	for name, text := range shipped {
		var file struct{ Groups []alerts.Group }
		if err := yaml.Unmarshal(text, &file); err != nil {
			return nil, fmt.Errorf("rule file %s: %w", name, err)
		}
		for _, g := range file.Groups {
			for _, r := range g.Rules {
				known = append(known, r.Record)
				known = append(known, MetricsIn(r.Expr)...)
			}
		}
	}
	for _, r := range own {
		known = append(known, r.Record)
	}
	slices.Sort(known)
	return slices.Compact(known), nil
}

// similarMetric returns " (did you mean NAME?)" with the known metric that is closest to name, or "" if none is close.
func similarMetric(name string, known []string) (suggestion string) {
	const maxDistance = 3
	least := maxDistance + 1
	for _, k := range known {
		if len(name) > 2*len(k) { // k is far too short to be what the user meant
			continue
		}
		if distance := levenshtein.ComputeDistance(name, k); distance < least {
			least = distance
			suggestion = " (did you mean " + k + "?)"
		}
	}
	return suggestion
}
