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

// A suppression is one effect of an inhibition rule: the alert source suppresses the alert target if they agree in the labels in equal.
type suppression struct{ source, target, equal string }

// selected returns one text for each alert that the matchers can select, so that two selections can be compared as texts. Some labels
// are known only when an alert fires, such as node. A matcher on such a label cannot be evaluated here, so it is added to the text.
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

// effects returns each pair of alerts in which this inhibition rule lets one suppress the other.
func (i inhibition) effects(alerts []amroute.Labels) (all []suppression) {
	targets := selected(i.Target, alerts)
	for _, source := range selected(i.Source, alerts) {
		for _, target := range targets {
			all = append(all, suppression{source, target, fmt.Sprint(distinct(i.Equal))})
		}
	}
	return all
}

// missingInhibitions counts the inhibition rules of the shipped example that Alertmanager lacks. It compares which alert suppresses which,
// not the rules themselves, because `quorate bundle alertmanager` splits and rewrites them when it merges.
func (c routing) missingInhibitions(example routing, alerts []amroute.Labels) int {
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
	return missing
}

// checkInhibitions checks that the inhibition rules of Alertmanager fit the loaded alerts. The full set needs all of the shipped example.
// The core alerts lack labels that those rules compare, so they could suppress a core alert about another node.
func (d deliveryCheck) checkInhibitions(c routing) check.Item {
	const name = "inhibitions"
	if d.lacksRules {
		return notChecked(name)[0]
	}

	missing := c.missingInhibitions(d.example, d.alerts)
	all := len(d.example.Inhibitions)
	switch {
	case !d.isCore && missing > 0:
		return failed(name, fmt.Sprintf("missing or old: %d of %d, so one fault can cause many messages", missing, all), mergeRepair)
	case !d.isCore:
		return good(name, "all loaded")
	case missing > all/2: // the rules of another version lack a few, and a general rule of the user can have the effects of a few
		return good(name, "optional for the core alerts")
	}

	repair := "in alertmanager.yml, replace them by the two rules of core-inhibit-rules.yml, and reload Alertmanager"
	if d.usesBundle {
		repair = mergeRepair
	}
	return warning(name, "those of the full set are loaded, and can suppress core alerts about another fault", repair)
}
