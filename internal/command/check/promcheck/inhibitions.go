package promcheck

import (
	"fmt"
	"slices"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/command/check"
)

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

// effects returns each pair of alerts in which an inhibition rule lets one suppress the other.
func effects(i amroute.Inhibition, alerts []amroute.Labels) (all []suppression) {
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
		for _, effect := range effects(i, alerts) {
			loaded[effect] = true
		}
	}

	missing := 0
	for _, want := range example.Inhibitions {
		if slices.ContainsFunc(effects(want, alerts), func(effect suppression) bool { return !loaded[effect] }) {
			missing++
		}
	}
	return missing
}

// sender returns the loaded rules and the clusters.
func (s snapshot) sender() (sender ammerge.Sender) {
	for _, r := range s.rules {
		sender.Ours = append(sender.Ours, r.definition())
	}
	for _, r := range s.otherRules {
		if r.Name == alerts.TeamsAlert {
			sender.Ours = append(sender.Ours, r.definition())
		} else {
			sender.Theirs = append(sender.Theirs, r.definition())
		}
	}
	for _, t := range s.targets {
		sender.Clusters = append(sender.Clusters, t.cluster)
	}
	sender.Clusters = distinct(sender.Clusters)
	return sender
}

func (r rule) definition() alerts.Rule {
	if r.Type == v1.RuleTypeRecording {
		return alerts.Rule{Record: r.Name, Expr: r.Query, Labels: r.Labels}
	}
	return alerts.Rule{Alert: r.Name, Expr: r.Query, Labels: r.Labels}
}

const inhibitionsItem = "inhibitions"

// checkInhibitions checks Quorate's inhibition rules, and then that those of the user lose no message. Until the first are right, a rule of
// an older version would be taken for one of the user.
func (d deliveryCheck) checkInhibitions(c routing) (items []check.Item) {
	ours := d.checkOurInhibitions(c)
	if ours.State != check.OK {
		return []check.Item{ours}
	}

	losses, err := d.sender.Losses(c.root)
	if err != nil {
		return []check.Item{unknown(inhibitionsItem, err.Error(), "")}
	}
	for _, loss := range losses {
		items = append(items, failed(inhibitionsItem, loss.Problem, "in alertmanager.yml, replace it by this rule, and reload Alertmanager: "+loss.Repaired))
	}
	return orGood(items, inhibitionsItem, ours.Found)
}

// checkOurInhibitions checks that the inhibition rules of Alertmanager fit the loaded alerts. The full set needs all of the shipped example.
// The core alerts lack labels that those rules compare, so they could suppress a core alert about another node.
func (d deliveryCheck) checkOurInhibitions(c routing) check.Item {
	const name = inhibitionsItem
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
