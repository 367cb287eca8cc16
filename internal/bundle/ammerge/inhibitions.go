package ammerge

import (
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// ourInhibitions limits both sides of the example's rules to our alerts. A rule becomes one for each pair of subjects.
func ourInhibitions(example *yaml.Node, all []alert) (rules []*yaml.Node, err error) {
	for _, rule := range yamledit.Items(example, "inhibit_rules") {
		sources, sourceErr := limitSide(rule, "source_", all)
		targets, targetErr := limitSide(rule, "target_", all)
		if err := errors.Join(sourceErr, targetErr); err != nil {
			return nil, err
		}
		for _, source := range sources {
			for _, target := range targets {
				limited := yamledit.Clone(rule)
				yamledit.Set(limited, "source_matchers", source)
				yamledit.Set(limited, "target_matchers", target)
				rules = append(rules, limited)
			}
		}
	}
	return rules, nil
}

// limitSide returns a list of matchers for each subject on one side of a rule.
func limitSide(rule *yaml.Node, side string, all []alert) (lists []*yaml.Node, err error) {
	conditions, err := amroute.ReadMatchers(rule, side)
	if err != nil {
		return nil, err
	}
	for _, group := range groupBy(filter(all, conditions.MayMatch), func(a alert) string { return a["subject"] }) {
		list := selector(group)
		for i, item := range yamledit.Items(rule, side+"matchers") { // the example has one matcher in each entry
			if _, known := group[0][conditions[i].Label]; !known {
				list.Content = append(list.Content, item)
			}
		}
		lists = append(lists, list)
	}
	return lists, nil
}

// inhibitionWarnings names the user's rules that can suppress our alerts. It counts them, because the merge changes line numbers.
func inhibitionWarnings(theirs *yaml.Node, all []alert) (warnings []string, err error) {
	for i, rule := range yamledit.Items(theirs, "inhibit_rules") {
		target, err := amroute.ReadMatchers(rule, "target_")
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(yamledit.Items(rule, "equal"), func(n *yaml.Node) bool { return n.Value == "alertname" }) {
			continue // the usual rule between two severities of one alert
		}
		muted := filter(all, func(a alert) bool { return a["severity"] != "info" && target.MayMatch(a) })
		if len(muted) == 0 {
			continue
		}
		condition := ""
		if !slices.ContainsFunc(muted, target.Match) {
			condition = ", if their other labels match"
		}
		warnings = append(warnings, fmt.Sprintf("your inhibition rule number %d can suppress alerts of Quorate (%s)%s: "+
			`to prevent that, add 'subject = ""' to its target_matchers`, i+1, someNames(muted), condition))
	}
	return warnings, nil
}
