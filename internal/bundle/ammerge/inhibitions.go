package ammerge

import (
	"errors"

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
