package amroute

import (
	"maps"
	"strings"
	"text/template"
)

// ExpandLabels returns the labels that a rule gives to an alert of one cluster. It expands templates in their values, which a bundle uses
// for labels that depend on the cluster. Empty labels are dropped.
func ExpandLabels(labels map[string]string, cluster string) Labels {
	expanded := Labels{"cluster": cluster}
	for name, value := range labels {
		var text strings.Builder
		// Define $labels as Prometheus does, so that a value such as "{{ $labels.cluster }}" can be expanded.
		t, err := template.New(name).Parse("{{ $labels := . }}" + value)
		if err == nil && t.Execute(&text, map[string]string{"cluster": cluster}) == nil {
			expanded[name] = text.String()
		}
	}
	maps.DeleteFunc(expanded, func(_, value string) bool { return value == "" })
	return expanded
}
