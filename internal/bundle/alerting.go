package bundle

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// AlertmanagerEntries returns the entries of `alerting` in a prometheus.yml that have a matching static target. An invalid file has none.
func AlertmanagerEntries(config []byte, matches func(target string) bool) (entries []*yaml.Node) {
	root, err := yamledit.Parse(config)
	if err != nil {
		return nil
	}

	hasTarget := func(group *yaml.Node) bool {
		return slices.ContainsFunc(yamledit.Items(group, "targets"), func(target *yaml.Node) bool { return matches(target.Value) })
	}
	for _, entry := range yamledit.Items(root, "alerting", "alertmanagers") {
		if slices.ContainsFunc(yamledit.Items(entry, "static_configs"), hasTarget) {
			entries = append(entries, entry)
		}
	}
	return entries
}
