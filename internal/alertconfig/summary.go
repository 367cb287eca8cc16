package alertconfig

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
)

// Summary says what the file changes, or returns "".
func (c Config) Summary() string {
	var critical map[string]bool
	if len(c.changes) > 0 {
		critical = criticalAlerts()
	}

	var kept, off, changed, parts []string
	for _, one := range c.changes {
		if one.on {
			kept = append(kept, one.alert)
		}
		if one.off {
			off = append(off, one.title(critical[one.alert]))
		} else if one.hasThreshold() || one.forDuration != "" || len(one.labels) > 0 || len(one.exempt) > 0 {
			changed = append(changed, one.title(critical[one.alert]))
		}
	}

	if subjects := c.subjectsOff(); subjects != nil {
		parts = append(parts, "switches off the warnings about "+strings.Join(subjects, ", "))
		if kept != nil {
			slices.Sort(kept)
			parts = append(parts, "keeps "+strings.Join(kept, ", "))
		}
	}
	if off != nil {
		parts = append(parts, "switches off "+strings.Join(off, ", "))
	}
	if changed != nil {
		parts = append(parts, "changes "+strings.Join(changed, ", "))
	}
	if c.spareNodes != nil {
		var names []string
		for _, node := range c.spareNodes {
			names = append(names, node.Name)
		}
		parts = append(parts, "allows the shutdown of "+strings.Join(names, ", "))
	}
	if c.HasOwnRules() {
		parts = append(parts, "adds rules")
	}
	return strings.Join(parts, "; ")
}

// title returns the name of the changed alert. It marks one that is shipped as critical, because the user may have written the change
// for a release in which the alert was a warning.
func (c change) title(isCritical bool) string {
	switch {
	case !isCritical:
		return c.alert
	case c.labels["severity"] == "warning":
		return c.alert + " (critical by default)"
	}
	return c.alert + " (critical)"
}

// criticalAlerts returns the names of the shipped alerts that have a critical rule.
func criticalAlerts() map[string]bool {
	groups, _ := alerts.Load(alerts.Rules()) // the files are embedded, and tests load them

	critical := map[string]bool{}
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Labels["severity"] == "critical" {
				critical[r.Alert] = true
			}
		}
	}
	return critical
}
