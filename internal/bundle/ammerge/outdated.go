package ammerge

import (
	"cmp"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// OutdatedCopies returns the names of our receivers that are no longer copies of whole receivers of the user. root is a parsed file, or
// the configuration that Alertmanager prints. In that one, all secrets are equal.
func OutdatedCopies(root *yaml.Node) (names []string) {
	receivers := map[string][]string{}
	for _, r := range yamledit.Items(root, "receivers") {
		receivers[yamledit.Text(r, "name")] = integrations(r)
	}
	if _, merged := receivers[receiverPrefix+"nobody"]; !merged {
		return nil
	}
	copies := []string{receiverPrefix + "page", receiverPrefix + "day"}
	for _, name := range copies {
		var current []string
		for source, theirs := range receivers {
			if !slices.Contains(copies, source) && containsAll(receivers[name], theirs) {
				current = append(current, theirs...)
			}
		}
		if !containsAll(current, receivers[name]) {
			names = append(names, name)
		}
	}
	return names
}

func containsAll(all, part []string) bool {
	return !slices.ContainsFunc(part, func(one string) bool { return !slices.Contains(all, one) })
}

// integrations returns a text for each integration of a receiver, without the settings that a copy changes.
func integrations(receiver *yaml.Node) (all []string) {
	if receiver.Kind != yaml.MappingNode {
		return nil
	}
	for pair := range slices.Chunk(yamledit.Clone(receiver).Content, 2) {
		kind := pair[0].Value
		for _, integration := range yamledit.Items(pair[1]) {
			for _, field := range amtemplate.Fields()[kind] {
				// The whole parent, because Alertmanager adds mail headers only to the receivers that a route uses.
				yamledit.Set(integration, cmp.Or(field.Parent, field.Key), yamledit.String(""))
			}
			all = append(all, kind+yamledit.Canonical(integration))
		}
	}
	return all
}
