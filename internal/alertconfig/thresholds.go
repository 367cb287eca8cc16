package alertconfig

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/rulegen"
)

// checkThresholds refuses a threshold that an alert does not have, or that is out of its range.
func (c Config) checkThresholds() error {
	if !slices.ContainsFunc(c.changes, change.hasThreshold) {
		return nil
	}
	all, err := rulegen.Thresholds()
	if err != nil {
		return err
	}
	var names []string
	for _, t := range all {
		names = append(names, t.Alert)
	}

	for _, one := range c.changes {
		if !one.hasThreshold() {
			continue
		}
		at := slices.Index(names, one.alert)
		if at < 0 {
			return errorAt(one.line, "%s has no threshold that can be changed: change its time with for:, or switch it off and add a rule. "+
				"These alerts have one: %s", one.alert, strings.Join(names, ", "))
		}
		if err := one.checkThresholds(all[at]); err != nil {
			return err
		}
	}
	return nil
}

func (c change) hasThreshold() bool { return c.threshold != nil || c.overrides != nil }

func (c change) checkThresholds(t rulegen.Threshold) error {
	if _, isOfExporter := normal.LimitOf(c.alert); c.overrides != nil && !isOfExporter {
		return errorAt(c.overrides[0].Line, "%s has one threshold for all objects: use threshold: or except:", c.alert)
	}

	all := slices.Clone(c.overrides)
	if c.threshold != nil {
		all = append(all, normal.Override{Threshold: *c.threshold, Line: c.line})
	}
	for _, one := range all {
		if one.Threshold < t.Min || one.Threshold > t.Max {
			return errorAt(one.Line, "the threshold of %s is the %s: expected %g to %g", t.Alert, t.Meaning, t.Min, t.Max)
		}
	}
	return nil
}

// ruleOverrides returns the overrides for the generator of the full set.
func (c change) ruleOverrides() (all []rulegen.Override) {
	for _, override := range c.overrides {
		for _, o := range override.Objects {
			for _, matcher := range matchersOf(c.alert, o) {
				all = append(all, rulegen.Override{Matcher: matcher, Threshold: override.Threshold})
			}
		}
	}
	return all
}
