package alertconfig

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
)

// OwnFile is the name of the rule file with the user's rules.
const OwnFile = "own.yaml"

// Header is the first line of each rule file that Apply has changed.
const Header = "# Written by `quorate pager install`. Make your changes in " + Path + ".\n"

type ruleFile struct {
	Groups []alerts.Group `yaml:"groups"`
}

// Apply returns the rule files by name, with the changes, the first steps and OwnFile. Files without a change keep their comments.
//
// An alert that is switched off is removed, so Alertmanager no longer suppresses other alerts for it.
func (c Config) Apply(shipped map[string][]byte) (map[string][]byte, error) {
	own, err := c.ownFile()
	if err != nil {
		return nil, err
	}
	shipped = maps.Clone(shipped)
	for name, text := range shipped {
		shipped[name] = withFirstSteps(text)
	}
	out := maps.Clone(shipped)
	out[OwnFile] = own
	if len(c.changes) == 0 {
		return out, nil
	}
	files := map[string]ruleFile{}
	for name, text := range shipped {
		var f ruleFile
		if err := yaml.Unmarshal(text, &f); err != nil {
			return nil, fmt.Errorf("rule file %s: %w", name, err)
		}
		files[name] = f
	}
	if err := c.checkNames(files); err != nil {
		return nil, err
	}
	thresholds, err := newEditor(c.changes)
	if err != nil {
		return nil, err
	}
	for name, f := range files {
		if !c.edit(f, thresholds) {
			continue
		}
		if out[name], err = marshal(f); err != nil {
			return nil, fmt.Errorf("rule file %s: %w", name, err)
		}
	}
	return out, nil
}

// Causes are the alerts whose faults the other rules leave out, whether or not the alert exists.
func Causes() []string { return []string{"ClusterQuorumLost", "ClusterUnreachable", "NodeDown"} }

// checkNames refuses alerts that do not exist. Those without the label subject make the pager work, and cannot be changed.
func (c Config) checkNames(files map[string]ruleFile) error {
	canChange := map[string]bool{}
	for _, f := range files {
		for _, g := range f.Groups {
			for _, r := range g.Rules {
				if r.Alert != "" {
					canChange[r.Alert] = r.Labels["subject"] != ""
				}
			}
		}
	}
	for _, one := range c.changes {
		can, exists := canChange[one.alert]
		if exists && !can {
			return errorAt(one.line, "the pager needs the alert %s as it is: remove it from the file", one.alert)
		}
		if one.off && slices.Contains(Causes(), one.alert) {
			return errorAt(one.line, "%s cannot be switched off, because other alerts do not fire for the fault that it reports: "+
				"use `quorate silence add`", one.alert)
		}
		if exists {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(canChange)) {
			if strings.EqualFold(name, one.alert) {
				return errorAt(one.line, "unknown alert %.60q: write %s", one.alert, name)
			}
		}
		return errorAt(one.line, "unknown alert %.60q: docs/reference/alerts.md lists the names", one.alert)
	}
	return nil
}

// edit changes the rules of a file.
func (c Config) edit(f ruleFile, thresholds editor) (changed bool) {
	for i, g := range f.Groups {
		var kept []alerts.Rule
		for _, r := range g.Rules {
			var one change
			if at := slices.IndexFunc(c.changes, func(one change) bool { return one.alert == r.Alert }); at >= 0 && r.Alert != "" {
				one = c.changes[at]
			}
			expr := thresholds.edit(r.Expr)
			if r.Alert == "DiskLost" && one.hold != "" { // the user's time also replaces the wait for a second reading
				expr = strings.Replace(expr, " offset 5m", "", 1)
			}
			changed = changed || one.off || one.hold != "" || expr != r.Expr
			r.Expr = expr
			r.For = cmp.Or(one.hold, r.For)
			for name, text := range r.Annotations {
				r.Annotations[name] = thresholds.edit(text)
			}
			if !one.off {
				kept = append(kept, r)
			}
		}
		f.Groups[i].Rules = kept
	}
	return changed
}

func (c Config) ownFile() ([]byte, error) {
	groups := cmp.Or(c.groups, &yaml.Node{Kind: yaml.SequenceNode})
	return marshal(struct {
		Groups *yaml.Node `yaml:"groups"`
	}{groups})
}

func marshal[T any](file T) ([]byte, error) {
	b := bytes.NewBufferString(Header)
	e := yaml.NewEncoder(b)
	e.SetIndent(2)
	err := e.Encode(file)
	return b.Bytes(), err
}
