package bundle

import (
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// AlertmanagerEntries returns the entries of `alerting` in a prometheus.yml that have a matching static target. It omits those in
// Quorate's blocks, which the next run replaces. An invalid file has none.
func AlertmanagerEntries(config []byte, matches func(target string) bool) (entries []*yaml.Node) {
	root, err := yamledit.Theirs(config)
	if err != nil {
		return nil
	}

	for _, entry := range yamledit.Items(root, "alerting", "alertmanagers") {
		if slices.ContainsFunc(StaticTargets(entry), matches) {
			entries = append(entries, entry)
		}
	}
	return entries
}

// StaticTargets returns the addresses in static_configs of an entry of `alertmanagers`.
func StaticTargets(entry *yaml.Node) (targets []string) {
	for _, group := range yamledit.Items(entry, "static_configs") {
		for _, target := range yamledit.Items(group, "targets") {
			targets = append(targets, target.Value)
		}
	}
	return targets
}
