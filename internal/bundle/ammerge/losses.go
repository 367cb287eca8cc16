package ammerge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// A Loss is an inhibition rule of the user that can suppress a message of Quorate, or that lets an alert of Quorate suppress one of the
// user.
type Loss struct {
	Problem  string
	Repaired string // an entry of inhibit_rules, in one line. It has the same effect on the user's alerts, and ignores those of Quorate.

	indentation int // of the entry in the user's file
}

// String returns the problem, and in a second line the rule to paste into the file that was read.
func (l Loss) String() string {
	return l.Problem + ". Replace it by this rule:\n" + strings.Repeat(" ", l.indentation) + l.Repaired
}

// Losses evaluates the inhibition rules in the configuration of an Alertmanager, as that program does, for each pair of alerts.
//
// Two kinds of suppression are taken as intended: that by a rule which selects Quorate's alerts by their label subject, and that of a
// warning by an alert about the same object. Quorate's own rules are skipped.
func (s Sender) Losses(config *yaml.Node) (all []Loss, err error) {
	entries := yamledit.Items(config, "inhibit_rules")
	if len(entries) == 0 {
		return nil, nil
	}
	shipped, err := exampleInhibitions()
	if err != nil {
		return nil, err
	}

	for i, entry := range entries {
		var rule amroute.Inhibition
		if err := rule.UnmarshalYAML(entry); err != nil {
			return nil, err
		}
		if slices.Contains(shipped, inhibitionKey(rule)) || selectsSubject(rule.Source) && selectsSubject(rule.Target) {
			continue
		}

		ours := s.ourAlerts(rule)
		examples := s.lostAlerts(rule, ours)
		if examples == nil {
			continue
		}
		repaired, err := s.repair(entry, rule, ours)
		if err != nil {
			return nil, err
		}
		all = append(all, Loss{
			Problem:     fmt.Sprintf("your inhibition rule number %d can lose messages: %s", i+1, strings.Join(examples, ", and ")),
			Repaired:    repaired,
			indentation: max(entry.Column-len("- ")-1, 0),
		})
	}
	return all, nil
}

func exampleInhibitions() (keys []string, err error) {
	example, err := readExample()
	if err != nil {
		return nil, err
	}
	for _, entry := range yamledit.Items(example.root, "inhibit_rules") {
		var rule amroute.Inhibition
		if err := rule.UnmarshalYAML(entry); err != nil {
			return nil, err
		}
		keys = append(keys, inhibitionKey(rule))
	}
	return keys, nil
}

// inhibitionKey returns the same text for a rule in a file and in the status of Alertmanager, which sorts the matchers.
func inhibitionKey(rule amroute.Inhibition) string {
	sorted := func(side amroute.Matchers) (texts []string) {
		for _, m := range side {
			texts = append(texts, m.String())
		}
		return distinctNames(texts)
	}
	return fmt.Sprintf("%q %q %q", sorted(rule.Source), sorted(rule.Target), distinctNames(rule.Equal))
}

// lostAlerts returns an example of a lost alert of Quorate, and one of a lost alert of the user, if there are such.
func (s Sender) lostAlerts(rule amroute.Inhibition, ours []possibleAlert) (examples []string) {
	ourSources, ourTargets := matching(ours, rule.Source), matching(ours, rule.Target)
	if !selectsSubject(rule.Target) {
		examples = append(examples, firstLoss(rule, slices.Concat(ourSources, s.theirSide(rule, rule.Source)), ourTargets)...)
	}
	if !selectsSubject(rule.Source) {
		examples = append(examples, firstLoss(rule, ourSources, s.theirSide(rule, rule.Target))...)
	}
	return examples
}

// theirSide returns the user's alerts that match a side of a rule. If no rule has one, it assumes one that has no name of Quorate's.
func (s Sender) theirSide(rule amroute.Inhibition, side amroute.Matchers) []possibleAlert {
	found := matching(s.theirAlerts(rule.Labels()), side)
	if found != nil || slices.Contains(rule.Equal, "alertname") {
		return found
	}
	return []possibleAlert{s.unknownAlert(side, rule.Labels())}
}

// matching returns the alerts that can match a side of a rule, with the critical ones first.
func matching(all []possibleAlert, side amroute.Matchers) []possibleAlert {
	var critical, others []possibleAlert
	for _, a := range all {
		switch {
		case !a.matches(side):
		case a.fixed["severity"] == "critical":
			critical = append(critical, a)
		default:
			others = append(others, a)
		}
	}
	return append(critical, others...)
}

// selectsSubject reports whether a side of a rule needs the label subject, which each alert of Quorate has.
func selectsSubject(side amroute.Matchers) bool {
	return slices.ContainsFunc(side, func(m amroute.Matcher) bool { return m.Label == "subject" && !amroute.Matchers{m}.Match(nil) })
}

// firstLoss describes the first pair in which the source suppresses a message. The result has at most one entry.
func firstLoss(rule amroute.Inhibition, sources, targets []possibleAlert) []string {
	for _, target := range targets {
		for _, source := range sources {
			if suppresses(rule, source, target) && isLost(rule, source, target) {
				return []string{source.title() + " suppresses " + target.title()}
			}
		}
	}
	return nil
}

// suppresses reports whether an alert that matches the source side can suppress one that matches the target side. Alertmanager lets no
// alert that matches both sides suppress another of that kind.
func suppresses(rule amroute.Inhibition, source, target possibleAlert) bool {
	if source.alwaysMatches(rule.Target) && target.alwaysMatches(rule.Source) {
		return false
	}
	return !slices.ContainsFunc(rule.Equal, func(label string) bool { return !source.canAgree(target, label) })
}

// isLost reports whether a suppressed alert is a message that the source does not replace.
func isLost(rule amroute.Inhibition, source, target possibleAlert) bool {
	ours := target
	if !target.isOurs {
		ours = source
	}
	namesObject := func(label string) bool { return ours.isVariable(label) || ours.fixed[label] == anyExporter }

	switch severity := target.fixed["severity"]; {
	case severity == "info" && target.isOurs: // it is never sent
		return false
	case severity == "critical":
		return true
	}
	return !slices.ContainsFunc(rule.Equal, namesObject)
}

func (a possibleAlert) title() string {
	name := a.fixed["alertname"]
	if a.isOurs {
		return "Quorate's " + name
	}
	return "your " + cmp.Or(name, "alert")
}

// repair returns a rule with a further matcher on each side that an alert of Quorate can match. One side would not do, because the other
// could then lose the exception for alerts that match both.
func (s Sender) repair(entry *yaml.Node, rule amroute.Inhibition, ours []possibleAlert) (string, error) {
	repaired := yamledit.Clone(entry)
	repaired.Style = yaml.FlowStyle
	limit := func(key string, side amroute.Matchers) {
		if matching(ours, side) != nil && !selectsSubject(side) {
			yamledit.Set(repaired, key, yamledit.Sequence(append(yamledit.Items(repaired, key), yamledit.String(s.notOurs()))...))
		}
	}
	limit("source_matchers", rule.Source)
	limit("target_matchers", rule.Target)

	text, err := yamledit.Encode(yamledit.Sequence(repaired))
	return strings.TrimSpace(text), err
}

// notOurs returns a matcher for the user's alerts.
func (s Sender) notOurs() string {
	if !slices.ContainsFunc(s.theirAlerts([]string{"subject"}), func(a possibleAlert) bool { return a.has("subject") }) {
		return `subject = ""`
	}

	var subjects []string
	for _, r := range s.Ours {
		subjects = append(subjects, r.Labels["subject"])
	}
	return fmt.Sprintf("subject !~ %q", strings.Join(distinctNames(subjects), "|"))
}
