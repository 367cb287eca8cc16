package alertconfig

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/rulegen"
)

// checkThresholds refuses a threshold that an alert does not have, or that is out of its range.
func (c Config) checkThresholds() error {
	all, err := rulegen.Thresholds()
	if err != nil {
		return err
	}
	var names []string
	for _, t := range all {
		names = append(names, t.Alert)
	}

	for _, one := range c.changes {
		if one.threshold == nil {
			continue
		}
		at := slices.Index(names, one.alert)
		if at < 0 {
			return errorAt(one.line, "%s has no threshold that can be changed: change its time with for:, or switch it off and add a rule. "+
				"These alerts have one: %s", one.alert, strings.Join(names, ", "))
		}
		if t := all[at]; *one.threshold < t.Min || *one.threshold > t.Max {
			return errorAt(one.line, "the threshold of %s is the %s: expected %g to %g", t.Alert, t.Meaning, t.Min, t.Max)
		}
	}
	return nil
}
