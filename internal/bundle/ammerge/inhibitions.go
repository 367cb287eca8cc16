package ammerge

import (
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// ourInhibitions returns the inhibition rules of a shipped file, each formatted as one line. Source and target of each rule are
// limited to Quorate's alerts, so that the rules never affect an alert of the user.
func ourInhibitions(shipped *yaml.Node, all []alert) (rules []*yaml.Node, err error) {
	for _, rule := range yamledit.Items(shipped, "inhibit_rules") {
		limited := yamledit.Clone(rule)
		limited.Style = yaml.FlowStyle
		if err := errors.Join(limitSide(limited, "source_", all), limitSide(limited, "target_", all)); err != nil {
			return nil, err
		}
		rules = append(rules, limited)
	}
	return rules, nil
}

// limitSide limits one side of an inhibition rule ("source_" or "target_") to Quorate's alerts. all are these alerts. It finds those that
// the side can match, and replaces the matchers on alertname and subject by explicit lists of their names and subjects.
func limitSide(rule *yaml.Node, side string, all []alert) error {
	conditions, err := amroute.ReadMatchers(rule, side)
	if err != nil {
		return err
	}

	selected := filter(all, conditions.MayMatch)
	matchers := []string{oneOf("subject", selected)}
	for i, item := range yamledit.Items(rule, side+"matchers") { // one matcher in each entry, so i also indexes conditions
		if label := conditions[i].Label; label != "subject" && label != "alertname" {
			matchers = append(matchers, item.Value)
		}
	}
	matchers = append(matchers, oneOf("alertname", selected))
	yamledit.Set(rule, side+"matchers", flowList(matchers...))
	return nil
}

// inhibitionWarnings returns a warning for each side of the user's inhibition rules that can match Quorate's alerts. It identifies a rule
// by its position in the list, because the merge changes the line numbers.
func inhibitionWarnings(theirs *yaml.Node, all []alert) (warnings []string, err error) {
	for i, rule := range yamledit.Items(theirs, "inhibit_rules") {
		source, sourceErr := amroute.ReadMatchers(rule, "source_")
		target, targetErr := amroute.ReadMatchers(rule, "target_")
		if err := errors.Join(sourceErr, targetErr); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(yamledit.Items(rule, "equal"), func(n *yaml.Node) bool { return n.Value == "alertname" }) {
			continue // such a rule only lets an alert suppress another severity of itself, which is harmless
		}

		if found := describeMatches(target, withoutInfo(all)); found != "" {
			warnings = append(warnings, fmt.Sprintf("your inhibition rule number %d can suppress alerts of Quorate %s: "+
				`to prevent that, add 'subject = ""' to its target_matchers`, i+1, found))
		}
		if found := describeMatches(source, all); found != "" {
			warnings = append(warnings, fmt.Sprintf("your inhibition rule number %d lets alerts of Quorate suppress yours %s: "+
				`to prevent that, add 'subject = ""' to its source_matchers`, i+1, found))
		}
	}
	return warnings, nil
}

// describeMatches names the alerts that one side of a rule can match, or returns "".
func describeMatches(side amroute.Matchers, all []alert) string {
	matched := filter(all, side.MayMatch)
	switch {
	case len(matched) == 0:
		return ""
	case slices.ContainsFunc(matched, side.Match):
		return "(" + shortNameList(matched) + ")"
	}
	return "(" + shortNameList(matched) + "), if their other labels match"
}
