package promcheck

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/command/check"
)

type inhibition struct {
	Source []matcher `yaml:"source_matchers"`
	Target []matcher `yaml:"target_matchers"`
	Equal  []string
}

// A suppression is the effect of an inhibition on two alerts.
type suppression struct{ source, target, equal string }

// selected describes each alert that the matchers select, with the conditions on labels that are not known in advance.
func selected(matchers []matcher, alerts []labelSet) (all []string) {
	for _, alert := range alerts {
		var conditions []string
		excluded := false
		for _, m := range matchers {
			if _, known := alert[m.name]; known {
				excluded = excluded || !m.matches(alert)
			} else {
				conditions = append(conditions, m.name+m.operator+m.value)
			}
		}
		if !excluded {
			all = append(all, fmt.Sprint(alert, distinct(conditions)))
		}
	}
	return all
}

func (i inhibition) effects(alerts []labelSet) (all []suppression) {
	targets := selected(i.Target, alerts)
	for _, source := range selected(i.Source, alerts) {
		for _, target := range targets {
			all = append(all, suppression{source, target, fmt.Sprint(distinct(i.Equal))})
		}
	}
	return all
}

// checkInhibitions compares effects, because a merge splits and rewrites the rules of the example.
func (c routing) checkInhibitions(example routing, alerts []labelSet) check.Item {
	const name = "inhibitions"
	loaded := map[suppression]bool{}
	for _, i := range c.Inhibitions {
		for _, effect := range i.effects(alerts) {
			loaded[effect] = true
		}
	}
	missing := 0
	for _, want := range example.Inhibitions {
		if slices.ContainsFunc(want.effects(alerts), func(effect suppression) bool { return !loaded[effect] }) {
			missing++
		}
	}
	if missing > 0 {
		return failed(name, fmt.Sprintf("missing or old: %d of %d, so one fault can cause many messages", missing, len(example.Inhibitions)), mergeRepair)
	}
	return good(name, "all loaded")
}
