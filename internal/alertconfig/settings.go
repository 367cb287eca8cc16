package alertconfig

import (
	"cmp"
	"errors"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/alertconfig/normal"
)

// PagerAlerts returns the alerts that only a pager has, with their subjects. One file serves all readers, so each accepts these names.
func PagerAlerts() map[string]string {
	return map[string]string{
		"Heartbeat":          "",
		"PagerTest":          "",
		"AlertsNotDelivered": "",
		"ShutdownNotOver":    "",
		"ClusterStarted":     "",
		"ClusterShutdown":    "",
		"ClusterOff":         "",
		"PagersMissing":      "pager",
		"PagerRulesFail":     "pager",
		"PagerMemoryLow":     "pager",
		"RemoteWriteFails":   "pager",
	}
}

// ReadSettings parses and checks the text of the file at path, and returns the part that the exporter applies. It refuses what Apply
// refuses, so that a file is good or bad for all its readers.
func ReadSettings(path string, text []byte) (normal.Settings, error) {
	c, err := Parse(text)
	if err != nil {
		return normal.Settings{}, InFile(path, err)
	}
	settings, err := c.Settings()
	settings.Path = path
	settings.Layout = layoutOf(text)
	return settings, InFile(path, err)
}

// MistakeOf returns an error of ReadSettings as a value.
func MistakeOf(err error) normal.Mistake {
	m := normal.Mistake{Text: err.Error()}
	if inFile, ok := errors.AsType[*Error](err); ok {
		m.Line = inFile.Line
	}
	return m
}

// Settings checks the changes, and returns those that the exporter applies.
func (c Config) Settings() (normal.Settings, error) {
	s := normal.Settings{SpareNodes: c.spareNodes, RuleKeys: c.ruleKeys}
	if len(c.changes) == 0 && len(c.subjects) == 0 {
		return s, nil
	}

	known, err := knownAlerts()
	if err != nil {
		return normal.Settings{}, err
	}
	if err := c.check(known); err != nil {
		return normal.Settings{}, err
	}

	s.Alerts = map[string]normal.Alert{}
	for name, rule := range known {
		one := c.changeOf(name)
		isOff := !c.isEnabled(rule)
		if isOff || one.hasThreshold() || one.exempt != nil {
			s.Alerts[name] = normal.Alert{Line: one.line, Off: isOff, Threshold: one.threshold, Overrides: one.overrides, Except: one.exempt}
		}
	}
	for _, subject := range c.subjects {
		if subject.off {
			s.SubjectsOff = append(s.SubjectsOff, normal.Subject{Name: subject.name, Line: subject.line})
		}
	}
	return s, nil
}

// check refuses the changes that would have no effect, or would break the alerting. known has the alerts by name.
func (c Config) check(known map[string]alerts.Rule) error {
	if err := cmp.Or(c.checkNames(known), c.checkSubjects(known)); err != nil {
		return err
	}
	return cmp.Or(c.checkObjects(), c.checkThresholds())
}

// knownAlerts returns one rule for each name of an alert. Those of the pager have only their subject.
func knownAlerts() (map[string]alerts.Rule, error) {
	groups, err := alerts.Load(alerts.Rules())
	known := alertsByName(map[string]ruleFile{"": {Groups: groups}})
	for name, subject := range PagerAlerts() {
		known[name] = alerts.Rule{Alert: name, Labels: map[string]string{"subject": subject}}
	}
	return known, err
}
