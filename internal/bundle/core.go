package bundle

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"strings"

	"github.com/quorate/quorate/alerts"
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
	case "", FullRules:
		return nil
	case CoreRules:
		if s.AlertsFile != "" {
			return fmt.Errorf("the changes in %s apply only to the full set of rules: use --rules full, or add --alerts= for the unchanged core", s.AlertsFile)
		}
		return nil
	}
	return fmt.Errorf("%.40q is no set of rules: use --rules core or --rules full", s.Rules)
}

// useCore adds the core alerts to c, with the names, labels and links of s. It edits their text, so that comments and layout stay.
func (c *Content) useCore(s Settings) error {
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
			if sections[next], err = s.adaptCoreAlert(sections[next], r); err != nil {
				return fmt.Errorf("alert %s: %w", r.Alert, err)
			}
			next++
		}
	}
	c.Rules = map[string][]byte{alerts.CoreFile: []byte(coreHeader + strings.Join(sections, alertKey))}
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

// adaptCoreAlert returns the text of the alert r for a bundle. It reads only the bundle's jobs, names its cluster in the summary, and has
// the labels that the user has chosen.
func (s Settings) adaptCoreAlert(text string, r alerts.Rule) (string, error) {
	for line := range strings.Lines(r.Expr) {
		text = strings.Replace(text, line, s.Names().Query(line), 1)
	}

	text = s.Names().Template(text) // the queries in the annotations

	const afterSummary = "\n          description:" // a summary can have several lines
	text = strings.Replace(text, afterSummary, "{{ with $labels.cluster }} ({{ . }}){{ end }}"+afterSummary, 1)

	shipped := maps.Clone(r.Labels)
	s.completeAlert(&r)
	if maps.Equal(r.Labels, shipped) {
		return text, nil
	}
	labels, err := json.Marshal(r.Labels) // JSON is YAML in one line
	if err != nil {
		return "", err
	}

	before, rest, _ := strings.Cut(text, "labels: {severity:")
	_, after, _ := strings.Cut(rest, "\n")
	return before + "labels: " + string(labels) + "\n" + after, nil
}
