package ammerge

import (
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/text/promql"
)

// A Sender describes the alerts that a Prometheus sends to Alertmanager.
type Sender struct {
	Ours, Theirs []alerts.Rule     // alerts and recording rules
	Clusters     []string          // the values of the label cluster in Quorate's targets
	External     map[string]string // external_labels
}

// A possibleAlert has the labels that an alert will have, as far as an inhibition rule reads them. A label that is neither fixed nor
// variable is missing.
type possibleAlert struct {
	fixed    amroute.Labels
	variable []string // the labels whose value depends on the fault, such as node
	isOurs   bool
}

// matches reports whether the alert can match one side of a rule.
func (a possibleAlert) matches(side amroute.Matchers) bool {
	for _, m := range side {
		if !a.isVariable(m.Label) && !(amroute.Matchers{m}).Match(a.fixed) {
			return false
		}
	}
	return true
}

// alwaysMatches reports whether the alert matches one side of a rule, whatever its variable labels are.
func (a possibleAlert) alwaysMatches(side amroute.Matchers) bool {
	return a.matches(side) && !slices.ContainsFunc(side, func(m amroute.Matcher) bool { return a.isVariable(m.Label) })
}

func (a possibleAlert) isVariable(label string) bool { return slices.Contains(a.variable, label) }

// canAgree reports whether two alerts can have the same value in a label. For Alertmanager, two missing labels are equal.
func (a possibleAlert) canAgree(b possibleAlert, label string) bool {
	if a.isVariable(label) || b.isVariable(label) {
		return a.has(label) && b.has(label)
	}
	return a.fixed[label] == b.fixed[label]
}

func (a possibleAlert) has(label string) bool { return a.isVariable(label) || a.fixed[label] != "" }

// Values that stand for those that are not known, where a matcher of the user is unlikely to be meant for them.
const (
	anyCluster  = "a cluster of Quorate"
	anyExporter = "an exporter of Quorate"
)

// ourAlerts returns the forms that Quorate's alerts can have in the labels that an inhibition rule reads.
func (s Sender) ourAlerts(inhibition amroute.Inhibition) (all []possibleAlert) {
	clusters := s.Clusters
	if len(clusters) == 0 {
		clusters = []string{anyCluster}
	}

	// Each rule names the labels of its object in `by`.
	series := newSeriesLabels(s.Ours, func(label string) bool { return label == "cluster" })
	for _, r := range s.Ours {
		if r.Alert == "" {
			continue
		}
		for _, cluster := range clusters {
			rule := r
			rule.Labels = maps.Clone(r.Labels)
			for name, value := range r.Labels {
				if strings.Contains(value, "$labels.cluster") { // a bundle can have other labels for each cluster
					rule.Labels[name] = amroute.ExpandLabels(r.Labels, cluster)[name]
				}
			}

			a := s.alertOf(rule, inhibition.Labels(), series)
			a.isOurs = true
			a = a.with("cluster", cluster).with("job", anyExporter).with("instance", anyExporter)
			all = append(all, a, s.withoutOptionalLabels(a))
		}
	}
	return all
}

// with returns the alert with a value for a label, if that is variable.
func (a possibleAlert) with(label, value string) possibleAlert {
	if !a.isVariable(label) {
		return a
	}
	a.variable = slices.DeleteFunc(slices.Clone(a.variable), func(name string) bool { return name == label })
	a.fixed = maps.Clone(a.fixed)
	a.fixed[label] = value
	return a
}

// withoutOptionalLabels returns one of Quorate's alerts for an object that lacks some labels, such as a guest without tags.
func (s Sender) withoutOptionalLabels(a possibleAlert) possibleAlert {
	optional := []string{"tags", "resource_pool"}
	switch a.fixed["alertname"] {
	case "StorageFull", "StorageNearFull", "QuorateFaultsNotSaved", "QuorateExporterOpen": // a shared storage; an exporter with only a token
		optional = append(optional, "node")
	}
	for _, label := range optional {
		a = a.with(label, s.External[label])
	}
	return a
}

// theirAlerts returns the user's alerts with some labels. The series of other exporters are unknown, so an alert is taken to have each
// label that its expression does not drop.
func (s Sender) theirAlerts(labels []string) (all []possibleAlert) {
	series := newSeriesLabels(s.Theirs, func(label string) bool { return s.External[label] == "" && label != "subject" })
	for _, r := range s.Theirs {
		if r.Alert != "" {
			all = append(all, s.alertOf(r, labels, series))
		}
	}
	return all
}

// unknownAlert returns an alert of the user that matches one side of a rule. Another program may send it.
func (s Sender) unknownAlert(side amroute.Matchers, labels []string) possibleAlert {
	a := possibleAlert{fixed: amroute.Labels{}}
	for _, label := range labels {
		isSelected := slices.ContainsFunc(side, func(m amroute.Matcher) bool { return m.Label == label })
		if value := s.External[label]; value != "" && !isSelected {
			a.fixed[label] = value
		} else {
			a.variable = append(a.variable, label)
		}
	}
	return a
}

// alertOf returns the alert of a rule with some labels, and with its name and severity.
func (s Sender) alertOf(r alerts.Rule, labels []string, series *seriesLabels) possibleAlert {
	a := possibleAlert{fixed: amroute.Labels{"alertname": r.Alert}}
	for _, label := range distinctNames(append([]string{"severity"}, labels...)) {
		switch value := r.Labels[label]; {
		case label == "alertname":
		case strings.Contains(value, "{{"), value == "" && series.inResult(r.Expr, label):
			a.variable = append(a.variable, label)
		case value != "":
			a.fixed[label] = value
		default:
			a.fixed[label] = s.External[label]
		}
	}
	return a
}

// seriesLabels finds the labels of an expression's result, also through recording rules.
type seriesLabels struct {
	records   map[string][]alerts.Rule
	isScraped func(label string) bool // whether a series that no rule records has a label
	known     map[recordLabel]bool
}

type recordLabel struct{ record, label string }

func newSeriesLabels(rules []alerts.Rule, isScraped func(label string) bool) *seriesLabels {
	s := &seriesLabels{records: map[string][]alerts.Rule{}, isScraped: isScraped, known: map[recordLabel]bool{}}
	for _, r := range rules {
		if r.Record != "" {
			s.records[r.Record] = append(s.records[r.Record], r)
		}
	}
	return s
}

func (s *seriesLabels) inResult(expr, label string) bool {
	return promql.ResultHas(expr, label, func(selector promql.Selector) bool { return s.inMetric(selector.Metric(), label) })
}

func (s *seriesLabels) inMetric(metric, label string) bool {
	rules, isRecorded := s.records[metric]
	if !isRecorded {
		return s.isScraped(label)
	}

	key := recordLabel{metric, label}
	if _, isKnown := s.known[key]; !isKnown {
		s.known[key] = s.isScraped(label) // for a rule that reads its own result
		s.known[key] = slices.ContainsFunc(rules, func(r alerts.Rule) bool { return r.Labels[label] != "" || s.inResult(r.Expr, label) })
	}
	return s.known[key]
}

func rulesIn(set fs.FS) (all []alerts.Rule, err error) {
	groups, err := alerts.Load(set)
	for _, g := range groups {
		all = append(all, g.Rules...)
	}
	return all, err
}
