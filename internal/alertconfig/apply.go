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
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/internal/text/metricname"
)

// OwnFile is the name of the rule file with the user's rules.
const OwnFile = "own.yaml"

// Header is the first line of each rule file that Apply has changed.
const Header = "# Written by `quorate pager install`. Make your changes in " + Path + ".\n"

type ruleFile struct {
	Groups []alerts.Group `yaml:"groups"`
}

// Apply returns all rule files by file name, with the user's changes and with the annotation first_step. The result has the shipped rules,
// the files in pagerFiles, and OwnFile. The shipped rules use the job and metric names in names.
//
// An alert that is switched off is removed, so it cannot inhibit other alerts in Alertmanager. The recording rules that only such alerts
// read are removed too.
func (c Config) Apply(names metricname.Names, pagerFiles map[string][]byte) (map[string][]byte, error) {
	files, err := shippedFiles(names)
	if err != nil {
		return nil, err
	}
	maps.Copy(files, pagerFiles)

	if len(c.changes) > 0 || len(c.subjects) > 0 || len(c.spareNodes) > 0 {
		if err := c.applyChanges(files, names, pagerFiles); err != nil {
			return nil, err
		}
	}

	for name, text := range files {
		files[name] = withFirstSteps(text)
	}
	files[OwnFile], err = c.OwnFile()
	return files, err
}

func shippedFiles(names metricname.Names) (map[string][]byte, error) {
	if names.IsDefault() {
		return glob.Read(alerts.Rules(), "*.yaml")
	}
	return rulegen.Generate(rulegen.Settings{Names: names})
}

// applyChanges checks the user's changes, and replaces each entry of files that they affect.
func (c Config) applyChanges(files map[string][]byte, names metricname.Names, pagerFiles map[string][]byte) error {
	parsed := map[string]ruleFile{}
	for name, text := range files {
		var f ruleFile
		if err := yaml.Unmarshal(text, &f); err != nil {
			return fmt.Errorf("rule file %s: %w", name, err)
		}
		parsed[name] = f
	}
	known := alertsByName(parsed)
	if err := c.check(known); err != nil {
		return err
	}

	// The shipped rules are generated again with the changes.
	changes := map[string]rulegen.Change{}
	for _, one := range c.changes {
		changes[one.alert] = rulegen.Change{For: one.forDuration, Threshold: one.threshold, Overrides: one.ruleOverrides()}
	}
	off := c.alertsOff(known)
	for _, name := range off {
		one := changes[name]
		one.Off = true
		changes[name] = one
	}
	generated, err := rulegen.Generate(rulegen.Settings{Names: names, Changes: changes})
	if err != nil {
		return err
	}
	for name, text := range generated {
		if !bytes.Equal(text, files[name]) {
			files[name] = bytes.Replace(text, []byte(rulegen.Header), []byte(Header), 1)
		}
	}

	// The pager's own files have no generator, so they are edited.
	for name := range pagerFiles {
		if !parsed[name].edit(changes) {
			continue
		}
		if files[name], err = marshal(parsed[name]); err != nil {
			return fmt.Errorf("rule file %s: %w", name, err)
		}
	}

	if err := c.changeLabelsAndExemptions(files, names); err != nil {
		return err
	}
	if len(off) == 0 {
		return nil
	}

	if err := c.removeUnusedRecords(files, pagerFiles); err != nil {
		return err
	}
	return rulegen.AddSettingRecord(files, rulegen.AlertsOffRule(off), "The alerts that are switched off. `quorate check` reads this list.")
}

func (c Config) changeLabelsAndExemptions(files map[string][]byte, names metricname.Names) error {
	if c.spareNodes == nil && !slices.ContainsFunc(c.changes, func(one change) bool { return len(one.labels) > 0 || len(one.exempt) > 0 }) {
		return nil
	}
	return EditAlerts(files, func(r *alerts.Rule) {
		maps.Copy(r.Labels, c.changeOf(r.Alert).labels)
		r.Expr = c.withExemptions(*r, names)
	})
}

// alertsByName returns one rule for each name of an alert, and a critical one if there is one.
func alertsByName(files map[string]ruleFile) map[string]alerts.Rule {
	known := map[string]alerts.Rule{}
	for _, f := range files {
		for _, g := range f.Groups {
			for _, r := range g.Rules {
				if r.Alert != "" && known[r.Alert].Labels["severity"] != "critical" {
					known[r.Alert] = r
				}
			}
		}
	}
	return known
}

// Causes returns the alerts that must not be switched off.
func Causes() []string { return normal.Causes() }

// checkNames refuses changes to alerts that do not exist, and changes that would break the alerting. An alert without the label "subject",
// such as the heartbeat, is needed by the pager itself, and cannot be changed at all.
func (c Config) checkNames(known map[string]alerts.Rule) error {
	for _, one := range c.changes {
		rule, exists := known[one.alert]
		subject := rule.Labels["subject"]
		if exists && subject == "" {
			return errorAt(one.line, "the pager needs the alert %s as it is: remove it from the file", one.alert)
		}
		if one.off && slices.Contains(Causes(), one.alert) {
			return errorAt(one.line, "%s cannot be switched off, because other alerts do not fire for the fault that it reports: "+
				"use `quorate silence add`", one.alert)
		}
		if one.labels["severity"] != "" && subject == "pager" {
			return errorAt(one.line, "the severity of %s cannot be changed, because the pager has a fixed route for it", one.alert)
		}
		if exists {
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(known)) {
			if one.alert != "" && one.alert == known[name].Labels["subject"] {
				return errorAt(one.line, "%s is a subject: move it to the section subjects:", one.alert)
			}
			if strings.EqualFold(name, one.alert) {
				return errorAt(one.line, "unknown alert %.60q: write %s", one.alert, name)
			}
		}
		return errorAt(one.line, "unknown alert %.60q: docs/reference/alerts.md lists the names", one.alert)
	}
	return nil
}

// edit applies the changes to a hand-written rule file: it removes the alerts that are switched off, and sets "for".
func (f ruleFile) edit(changes map[string]rulegen.Change) (changed bool) {
	for i, g := range f.Groups {
		var kept []alerts.Rule
		for _, r := range g.Rules {
			one := changes[r.Alert]
			changed = changed || one.Off || one.For != ""
			r.For = cmp.Or(one.For, r.For)
			if !one.Off {
				kept = append(kept, r)
			}
		}
		f.Groups[i].Rules = kept
	}
	return changed
}

// OwnFile returns the rule file with the user's own rules.
func (c Config) OwnFile() ([]byte, error) {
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

// RenameInOwnRules returns a copy of the config in which rename is applied to the expression of each of the user's own rules.
func (c Config) RenameInOwnRules(rename func(expr string) string) Config {
	if c.groups != nil {
		c.groups = withExpressions(c.groups, rename)
	}
	return c
}

// withExpressions returns a deep copy of a YAML node, with rename applied to the value of each key expr.
func withExpressions(n *yaml.Node, rename func(string) string) *yaml.Node {
	changed := *n
	changed.Content = nil
	for i, child := range n.Content {
		child = withExpressions(child, rename)
		isMappingValue := n.Kind == yaml.MappingNode && i%2 == 1 // keys and values alternate
		if isMappingValue && n.Content[i-1].Value == "expr" {
			child.Value = rename(child.Value)
		}
		changed.Content = append(changed.Content, child)
	}
	return &changed
}
