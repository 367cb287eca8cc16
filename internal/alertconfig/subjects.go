package alertconfig

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

// A subjectSwitch is the user's setting for all alerts with one value of the label "subject".
type subjectSwitch struct {
	name string
	line int
	off  bool
}

// readSubject reads one entry of the section subjects:.
func (c *Config) readSubject(name, settings *yaml.Node) error {
	return eachKey(settings, "an indented line below the subject, with enabled: false", func(key, value *yaml.Node) error {
		if key.Value != "enabled" {
			return unknownKey(key, "enabled")
		}
		enabled, err := readEnabled(value)
		c.subjects = append(c.subjects, subjectSwitch{name: name.Value, line: name.Line, off: !enabled})
		return err
	})
}

func readEnabled(value *yaml.Node) (enabled bool, err error) {
	if yamlfile.IsNull(value) || value.Decode(&enabled) != nil {
		return false, errorAt(value.Line, "enabled: expected true or false")
	}
	return enabled, nil
}

// checkSubjects refuses a subject that no alert has. known has the alerts by name.
func (c Config) checkSubjects(known map[string]alerts.Rule) error {
	subjects := map[string]bool{}
	for _, rule := range known {
		subjects[rule.Labels["subject"]] = true
	}
	delete(subjects, "")

	for _, s := range c.subjects {
		if !subjects[s.name] {
			return errorAt(s.line, "unknown subject %.40q: use one of %s", s.name, strings.Join(slices.Sorted(maps.Keys(subjects)), ", "))
		}
	}
	return nil
}

func (c Config) subjectsOff() (names []string) {
	for _, s := range c.subjects {
		if s.off {
			names = append(names, s.name)
		}
	}
	return names
}

// inhibitsFor maps an alert that sends no message to the alert whose message replaces those that it inhibits. Where the second is off or
// exempt, the first must be too. Otherwise the fault would cause no message at all.
func inhibitsFor() map[string]string {
	return map[string]string{
		"CephOSDDiskLost":         "DiskLost",
		"CorosyncLinkSharesFault": "CephNetworkDown",
	}
}

// alertsOff returns the sorted names of the alerts that are switched off, by their names or by their subjects.
func (c Config) alertsOff(known map[string]alerts.Rule) (names []string) {
	// An alert with the severity info inhibits false messages, as for a planned reboot. It stays with the other alerts of its subject.
	sendsMessages := map[string]bool{} // by subject
	for _, rule := range known {
		if rule.Labels["severity"] != "info" && c.isEnabled(rule) {
			sendsMessages[rule.Labels["subject"]] = true
		}
	}

	for name, rule := range known {
		stays := c.isEnabled(rule)
		if rule.Labels["severity"] == "info" && sendsMessages[rule.Labels["subject"]] {
			stays = !c.changeOf(name).off
		}
		if sender, has := inhibitsFor()[name]; has && !c.isEnabled(known[sender]) {
			stays = false
		}
		if !stays {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// isEnabled returns the user's choice for an alert, or else that for its subject. A subject switches off no alert that is critical, by
// default or by the user's choice.
func (c Config) isEnabled(rule alerts.Rule) bool {
	switch one := c.changeOf(rule.Alert); {
	case one.off:
		return false
	case one.on, slices.Contains(Causes(), rule.Alert), cmp.Or(one.labels["severity"], rule.Labels["severity"]) == "critical":
		return true
	}
	return !slices.Contains(c.subjectsOff(), rule.Labels["subject"])
}

// changeOf returns the user's settings for an alert, or the zero value.
func (c Config) changeOf(alert string) change {
	for _, one := range c.changes {
		if one.alert == alert {
			return one
		}
	}
	return change{}
}
