package bundle

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig"
)

// A RuleSet names the alert rules of a bundle. The empty one means FullRules.
type RuleSet string

// The sets of rules.
const (
	FullRules RuleSet = "full"
	CoreRules RuleSet = "core"
)

// coreHeader replaces the text before coreLimitsStart. That text has instructions for a copy, which are wrong for a bundle.
const (
	coreHeader = "# Written by `quorate bundle write`. That command refuses to update a changed file.\n" +
		"# The core alerts of Quorate, for the jobs of this bundle.\n#\n"
	coreLimitsStart = "# Load either this file"
)

func (s Settings) validateRules() error {
	switch s.Rules {
	case "", FullRules, CoreRules:
		return nil
	}
	return fmt.Errorf("%.40q is no set of rules: use --rules core or --rules full", s.Rules)
}

// useCore adds the core alerts to c, with the names, labels and links of s, and the waits, labels and rules of config. It edits their
// text, so that comments and layout stay.
func (c *Content) useCore(s Settings, config alertconfig.Config) error {
	text, err := fs.ReadFile(alerts.Core(), alerts.CoreFile)
	if err != nil {
		return err
	}
	groups, err := alerts.Load(alerts.Core())
	if err != nil {
		return err
	}

	const alertKey = "- alert: "
	sections := strings.Split(string(text), alertKey) // the first one is the head of the file
	if start := strings.Index(sections[0], coreLimitsStart); start >= 0 {
		sections[0] = sections[0][start:]
	}

	next := 1
	for _, g := range groups {
		for _, r := range g.Rules {
			if sections[next], err = s.adaptCoreAlert(sections[next], r, config); err != nil {
				return fmt.Errorf("alert %s: %w", r.Alert, err)
			}
			next++
		}
	}
	core, err := s.withKeysOfFiles([]byte(coreHeader+strings.Join(sections, alertKey)), config)
	if err != nil {
		return err
	}
	c.Rules = map[string][]byte{alerts.CoreFile: core}
	if err := c.addOwnRulesToCore(s, config); err != nil {
		return err
	}
	if err := c.useNames(s.Names()); err != nil {
		return err
	}

	forRules, forDashboards, err := s.linkBases()
	if err != nil {
		return err
	}
	rebase(c.Dashboards, forDashboards)
	// Without a RunbookURL, forRules has a query for a node that runs. The core keeps its links to the public manual instead.
	if s.RunbookURL != "" {
		rebase(c.Rules, forRules)
	}
	return nil
}

// withKeysOfFiles returns the core with the record of the keys in config, which it has already, and with the files of single clusters.
func (s Settings) withKeysOfFiles(core []byte, config alertconfig.Config) ([]byte, error) {
	var files []AlertsFile
	for _, cluster := range s.Clusters {
		f, err := ReadAlertsFile(cluster.Name, cluster.AlertsFile, s.Names())
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	core, err := withAlertsFiles(core, files, false)
	if err != nil {
		return nil, err
	}

	record, err := AlertsFile{Path: s.AlertsFile, Config: config}.recordOfKeys()
	if err != nil {
		return nil, err
	}
	return withGroups(core, record)
}

// addOwnRulesToCore checks the user's file, and adds its own rules. The exporters apply the rest of it.
func (c *Content) addOwnRulesToCore(s Settings, config alertconfig.Config) error {
	forExporters, err := config.Settings()
	if err != nil {
		return err
	}
	c.Changes = config.Summary()
	if c.Warnings, err = ownRuleWarnings(config, s); err != nil {
		return err
	}
	if forExporters.Entries() != nil && s.AlertsFile != alertconfig.Path {
		c.Warnings = append(c.Warnings, "the exporters apply enabled, threshold, overrides, except and spareNodes to the core: give them "+
			s.AlertsFile+" too, with `quorate serve --alerts`, or as "+alertconfig.Path)
	}
	if !config.HasOwnRules() {
		return nil
	}

	own, err := config.OwnFile()
	c.Rules[alertconfig.OwnFile] = bytes.Replace(own, []byte(alertconfig.Header), s.headerOfChangedRules(), 1)
	return err
}

// adaptCoreAlert returns the text of the alert r for a bundle. It reads only the bundle's jobs, names its cluster in the summary, and has
// the wait and the labels that the user has chosen.
func (s Settings) adaptCoreAlert(text string, r alerts.Rule, config alertconfig.Config) (string, error) {
	var missed error
	replace := func(old, replacement string) {
		if !strings.Contains(text, old) {
			missed = fmt.Errorf("%s lacks %q in the layout that a bundle edits", alerts.CoreFile, old)
		}
		text = strings.Replace(text, old, replacement, 1)
	}

	for line := range strings.Lines(r.Expr) {
		replace(line, s.Names().Query(line))
	}

	text = s.Names().Template(text) // the queries in the annotations

	const afterSummary = "\n          description:" // a summary can have several lines
	replace(afterSummary, "{{ with $labels.cluster }} ({{ . }}){{ end }}"+afterSummary)

	wait, ownLabels := config.RuleChanges(r.Alert)
	chosen := r
	chosen.Labels = maps.Clone(r.Labels)
	maps.Copy(chosen.Labels, ownLabels)
	s.completeAlert(&chosen)
	text, err := withWaitAndLabels(text, r, wait, chosen.Labels)
	return text, errors.Join(missed, err)
}
