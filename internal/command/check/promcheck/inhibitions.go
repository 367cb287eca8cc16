package promcheck

import (
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
)

type inhibition struct {
	Source, Target amroute.Matchers
	Equal          []string
}

// UnmarshalYAML reads an entry of inhibit_rules.
func (i *inhibition) UnmarshalYAML(n *yaml.Node) error {
	source, sourceErr := amroute.ReadMatchers(n, "source_")
	target, targetErr := amroute.ReadMatchers(n, "target_")
	*i = inhibition{source, target, texts(yamledit.Get(n, "equal"))}
	return errors.Join(sourceErr, targetErr)
}

// A suppression is the effect of an inhibition on two alerts.
type suppression struct{ source, target, equal string }

// selected describes each alert that the matchers select, with the conditions on labels that are not known in advance.
func selected(matchers amroute.Matchers, alerts []amroute.Labels) (all []string) {
	for _, alert := range alerts {
		var conditions []string
		for _, m := range matchers {
			if _, known := alert[m.Label]; !known {
				conditions = append(conditions, m.String())
			}
		}
		if matchers.MayMatch(alert) {
			all = append(all, fmt.Sprint(alert, distinct(conditions)))
		}
	}
	return all
}

func (i inhibition) effects(alerts []amroute.Labels) (all []suppression) {
	targets := selected(i.Target, alerts)
	for _, source := range selected(i.Source, alerts) {
		for _, target := range targets {
			all = append(all, suppression{source, target, fmt.Sprint(distinct(i.Equal))})
		}
	}
	return all
}

// checkInhibitions compares effects, because a merge splits and rewrites the rules of the example.
func (c routing) checkInhibitions(example routing, alerts []amroute.Labels) check.Item {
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
