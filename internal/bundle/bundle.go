// Package bundle makes the rules, scrape jobs and dashboards for the user's own Prometheus and Grafana, from the Settings that a
// bundle keeps in its directory.
package bundle

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/bundle/mimir"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/glob"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/textfile"
)

// Content is the part of a bundle that depends on the settings.
type Content struct {
	Rules      map[string][]byte // by file name, such as quorum.yaml
	Dashboards map[string][]byte // by file name
	Jobs       []Job
	MountedAt  string   // the path at which containers mount the bundle, or ""
	Changes    string   // a summary of what Settings.AlertsFile changes, or ""
	Warnings   []string // about the user's own rules in Settings.AlertsFile
}

// Render returns the content for s. It reads s.AlertsFile.
func Render(s Settings) (c Content, err error) {
	if err := s.Validate(); err != nil {
		return c, err
	}

	c.Jobs = s.Jobs()
	c.MountedAt = s.MountedAt
	if c.Dashboards, err = glob.Read(dashboardjson.Files(), "*.json"); err != nil {
		return c, err
	}

	var changes []byte
	if s.AlertsFile != "" {
		if changes, err = textfile.Read(s.AlertsFile, alertconfig.MaxSize); err != nil {
			return c, fmt.Errorf("cannot read your changes to the alerts: %w: name the file with --alerts, or use --alerts='' for the shipped rules", err)
		}
	}
	config, err := parseAlerts(changes, s.Names())
	if err != nil {
		return c, alertconfig.InFile(s.AlertsFile, err)
	}

	if s.Rules == CoreRules { // its groups are small enough for Mimir
		err = c.useCore(s, config)
		return c, alertconfig.InFile(s.AlertsFile, err)
	}
	if err := c.changeAlerts(config, s); err != nil {
		return c, alertconfig.InFile(s.AlertsFile, err)
	}
	if err := c.useNames(s.Names()); err != nil {
		return c, err
	}

	forRules, forDashboards, err := s.linkBases()
	if err != nil {
		return c, err
	}
	if err := s.recordFirstExporters(c.Rules); err != nil {
		return c, err
	}
	rebase(c.Rules, forRules)
	rebase(c.Dashboards, forDashboards)
	if s.Mimir {
		err = c.splitGroups()
	}
	return c, err
}

// useNames puts the job and metric names into the dashboards, unless they are the defaults. It also adds a rule file that records these
// names, so that Quorate's commands can read them from Prometheus.
func (c *Content) useNames(names metricname.Names) (err error) {
	if names.IsDefault() {
		return nil
	}
	for file, text := range c.Dashboards {
		c.Dashboards[file] = renameInDashboard(text, names)
	}
	c.Rules["names.yaml"], err = rulegen.NamesFile(names)
	return err
}

// splitGroups splits the shipped groups for Mimir. The user's own rules stay as they are.
func (c *Content) splitGroups() error {
	shipped := maps.Clone(c.Rules)
	delete(shipped, alertconfig.OwnFile)
	split, err := mimir.SplitFiles(shipped)
	maps.Copy(c.Rules, split)
	return err
}

// parseAlerts reads the user's file, and gives its own rules the names of the bundle.
func parseAlerts(text []byte, names metricname.Names) (alertconfig.Config, error) {
	config, err := alertconfig.Parse(text)
	if err != nil || names.IsDefault() {
		return config, err
	}

	exported := install.ExportedNames()
	return config.RenameInOwnRules(func(expr string) string {
		return names.OwnQuery(expr, func(metric string) bool { return slices.Contains(exported, metric) })
	}), nil
}

// changeAlerts sets c.Rules to the full set with the changes of s.AlertsFile. The file may also name alerts that only a pager has, so that
// one file serves both.
func (c *Content) changeAlerts(config alertconfig.Config, s Settings) (err error) {
	// Apply gets the pager's rules only so that it accepts the names of their alerts. The bundle does not contain them.
	const pagerFile = "pager.yaml"
	if c.Rules, err = config.Apply(s.Names(), map[string][]byte{pagerFile: install.PagerRules()}); err != nil {
		return err
	}
	delete(c.Rules, pagerFile)
	if !config.HasOwnRules() {
		delete(c.Rules, alertconfig.OwnFile)
	}
	if err := alertconfig.EditAlerts(c.Rules, s.completeAlert); err != nil {
		return err
	}

	for name, rules := range c.Rules {
		c.Rules[name] = bytes.Replace(rules, []byte(alertconfig.Header), s.headerOfChangedRules(), 1)
	}
	c.Changes = config.Summary()
	c.Warnings, err = ownRuleWarnings(config, s)
	return err
}

// headerOfChangedRules returns the first line of a rule file that the user's file can change.
func (s Settings) headerOfChangedRules() []byte {
	if s.AlertsFile == "" {
		return []byte("# Written by `quorate bundle write`. Make your changes in a file for its flag --alerts.\n")
	}
	return fmt.Appendf(nil, "# Written by `quorate bundle write`. Make your changes in %q.\n", s.AlertsFile)
}

// ownRuleWarnings returns a warning for each unknown metric that the user's rules read, if its name begins with quorate: or quorate_. Other
// unknown names get no warning, because they can come from another exporter in the user's Prometheus.
func ownRuleWarnings(config alertconfig.Config, s Settings) (warnings []string, err error) {
	unknown, err := install.Config{Alerts: config}.ListUnknownMetrics()
	for _, m := range unknown {
		documented := strings.TrimPrefix(m.Name, s.MetricPrefix)
		if s.Names().Metric(documented) == m.Name && slices.Contains(install.ExportedNames(), documented) {
			continue
		}
		if strings.HasPrefix(m.Name, "quorate:") || strings.HasPrefix(m.Name, "quorate_") {
			warnings = append(warnings, fmt.Sprintf("%s, line %d: Quorate has no metric %.100s%s, so the rule gets no data from it; "+
				"docs/reference/metrics.md lists the names", s.AlertsFile, m.Line, m.Name, m.Suggestion))
		}
	}
	return warnings, err
}
