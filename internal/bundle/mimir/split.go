// Package mimir splits the rule groups that are larger than Mimir's default limit.
//
// The groups are split only for Mimir, because splitting has a cost. A rule that reads another group sees values that are up to one
// interval old, and an alert that moves to another group starts again when Prometheus reloads its rules.
package mimir

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/rulegen"
)

// recordName matches the name of a recording rule in an expression.
var recordName = regexp.MustCompile(`\w+(:\w+)+`)

// maxRules is Mimir's default limit for the number of rules in a group.
const maxRules = 20

// lastKnownFile collects the rules that record last known values from all files. If each file kept its own group for them, there would be
// more groups than Mimir allows.
const lastKnownFile = "last-known.yaml"

// targetsGroup has a single rule with the interval of the last known values. It joins them, which saves one more group.
const targetsGroup = "quorate-targets"

// joinedGroups names the group that each of some small groups joins, to stay within Mimir's limit. The groups that become one have the
// same interval, and do not read each other.
func joinedGroups() map[string]string {
	return map[string]string{
		"quorate-containers":        "quorate-early-warnings",
		"quorate-node-certificates": "quorate-early-warnings",
		"quorate-node-memory":       "quorate-early-warnings",
		"quorate-backups-stored":    "quorate-slow-facts",
		"quorate-clocks":            "quorate-slow-facts",
		"quorate-guests-inside":     "quorate-slow-facts",
		"quorate-exporter-memory":   "quorate-exporter-warnings",
		"quorate-scrapes":           "quorate-exporter-warnings",
		"quorate-disk-lists":        "quorate-slow-records",
		"quorate-history":           "quorate-slow-records",
		"quorate-network-speeds":    "quorate-slow-records",
	}
}

// join adds the rules of g to the group with a name, which it creates if it is missing.
func join(all []alerts.Group, g alerts.Group, name string) []alerts.Group {
	i := slices.IndexFunc(all, func(other alerts.Group) bool { return other.Name == name })
	if i < 0 {
		g.Name = name
		return append(all, g)
	}
	all[i].Rules = slices.Concat(all[i].Rules, g.Rules)
	return all
}

// Split returns the same rules in smaller groups. A group that is split keeps its name, and is followed by its parts.
func Split(groups []alerts.Group) []alerts.Group {
	var all []alerts.Group
	memory := alerts.Group{File: lastKnownFile}
	byGroup, joined := parts(), joinedGroups()
	for _, g := range groups {
		switch {
		case strings.HasSuffix(g.Name, rulegen.MemoryGroupSuffix) || g.Name == targetsGroup:
			memory.Interval = g.Interval
			memory.Rules = append(memory.Rules, g.Rules...)
		case joined[g.Name] != "":
			all = join(all, g, joined[g.Name])
		default:
			all = append(all, splitGroup(g, byGroup[g.Name])...)
		}
	}

	// The rules for last known values do not read each other, so they can be split anywhere.
	for i, rules := range slices.Collect(slices.Chunk(memory.Rules, maxRules)) {
		memory.Name = fmt.Sprintf("quorate%s-%d", rulegen.MemoryGroupSuffix, i+1)
		memory.Rules = rules
		all = append(all, memory)
	}

	// Mimir refuses a group without rules. A group becomes empty if the user switches off all its alerts.
	return slices.DeleteFunc(all, func(g alerts.Group) bool { return len(g.Rules) == 0 })
}

// SplitFiles is Split for the texts of rule files by name. The result has no comments.
func SplitFiles(texts map[string][]byte) (map[string][]byte, error) {
	type ruleFile struct {
		Groups []alerts.Group `yaml:"groups"`
	}

	var groups []alerts.Group
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		var file ruleFile
		d := yaml.NewDecoder(bytes.NewReader(texts[name]))
		d.KnownFields(true)
		if err := d.Decode(&file); err != nil {
			return nil, fmt.Errorf("rule file %s: %w", name, err)
		}
		for _, g := range file.Groups {
			g.File = name
			groups = append(groups, g)
		}
	}

	// A file whose groups have all moved stays, without groups. So it replaces the whole file of that name.
	byFile := map[string][]alerts.Group{}
	for name := range texts {
		byFile[name] = nil
	}
	for _, g := range Split(groups) {
		byFile[g.File] = append(byFile[g.File], g)
	}

	split := map[string][]byte{}
	for name, groups := range byFile {
		text, err := yaml.Marshal(ruleFile{groups})
		if err != nil {
			return nil, fmt.Errorf("rule file %s: %w", name, err)
		}
		split[name] = text
	}
	return split, nil
}

// splitGroup returns what remains of a group, followed by one group for each of its parts.
func splitGroup(whole alerts.Group, parts []part) []alerts.Group {
	rest := whole
	rest.Rules = slices.Clone(whole.Rules)
	var moved []alerts.Group
	for _, p := range parts {
		moved = append(moved, p.group(whole))
		rest.Rules = slices.DeleteFunc(rest.Rules, p.has)
	}
	return append([]alerts.Group{rest}, moved...)
}

// A part is a set of rules that move into a group of their own.
type part struct {
	name string // the suffix for the name of the new group, and for the names of its copies
	// rules are the names of the rules that move. A final * matches any text. An alert also moves if the first recording rule in its
	// expression is listed.
	rules []string
	// copies are recording rules whose current values the part needs. They stay in the original group, from which the part would read them
	// with a delay. So the part evaluates them a second time, under other names.
	copies []string
}

// has reports whether a rule moves into the part.
func (p part) has(r alerts.Rule) bool {
	if r.Record != "" {
		return p.lists(r.Record)
	}
	return p.lists(r.Alert) || p.lists(recordName.FindString(r.Expr))
}

func (p part) lists(name string) bool {
	return slices.ContainsFunc(p.rules, func(pattern string) bool {
		if prefix, isPrefix := strings.CutSuffix(pattern, "*"); isPrefix {
			return strings.HasPrefix(name, prefix)
		}
		return name == pattern
	})
}

// group returns the rules and the copies of the part, in the order that they have in the whole group.
func (p part) group(whole alerts.Group) alerts.Group {
	g := alerts.Group{File: whole.File, Name: whole.Name + "-" + p.name, Interval: whole.Interval}
	for _, r := range whole.Rules {
		if p.has(r) || slices.Contains(p.copies, r.Record) {
			r.Record = p.localName(r.Record)
			r.Expr = recordName.ReplaceAllStringFunc(r.Expr, p.localName)
			g.Rules = append(g.Rules, r)
		}
	}
	return g
}

// localName returns the name under which the part reads a recording rule.
func (p part) localName(record string) string {
	if slices.Contains(p.copies, record) {
		return record + ":for_" + p.name
	}
	return record
}
