// Package mimir splits the rule groups that are larger than Mimir's default limit.
//
// Other engines get the whole groups. A rule that reads another group sees values that are up to one interval old, and an alert that moves to
// another group starts again at a reload of Prometheus.
package mimir

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
)

// recordName matches the name of a recording rule in an expression.
var recordName = regexp.MustCompile(`\w+(:\w+)+`)

// Split returns the same rules in smaller groups. A group that is split keeps its name, and is followed by its parts.
func Split(groups []alerts.Group) []alerts.Group {
	var all []alerts.Group
	byGroup := parts()
	for _, g := range groups {
		all = append(all, splitGroup(g, byGroup[g.Name])...)
	}
	// Mimir refuses a group without rules, which is left if the user switches off all its alerts.
	return slices.DeleteFunc(all, func(g alerts.Group) bool { return len(g.Rules) == 0 })
}

// SplitFile is Split for the text of a rule file. The result has no comments.
func SplitFile(text []byte) ([]byte, error) {
	var file struct {
		Groups []alerts.Group `yaml:"groups"`
	}
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&file); err != nil {
		return nil, err
	}
	file.Groups = Split(file.Groups)
	return yaml.Marshal(file)
}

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
	name string // is appended to the names of the group and of the copies
	// rules are the names of the rules. A final * matches any text. An alert also moves with the first recording rule in its expression.
	rules []string
	// copies are recording rules that stay, but whose old values would be harmful. The part evaluates them again under other names.
	copies []string
}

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
