package ammerge

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/human"
)

// An alert describes one of Quorate's alerts by the labels that are known in advance: alertname, subject and severity. The user can have an
// alert of the same name, so only name and subject together identify one of ours.
type alert = amroute.Labels

func ourAlerts() ([]alert, error) { return alertsIn(alerts.Rules()) }

func alertsIn(rules fs.FS) ([]alert, error) {
	groups, err := alerts.Load(rules)
	var all []alert
	for _, g := range groups {
		for _, r := range g.Rules {
			if r.Alert != "" {
				all = append(all, alert{"alertname": r.Alert, "subject": r.Labels["subject"], "severity": r.Labels["severity"]})
			}
		}
	}
	return all, err
}

func filter(all []alert, keep func(alert) bool) (kept []alert) {
	for _, a := range all {
		if keep(a) {
			kept = append(kept, a)
		}
	}
	return kept
}

// values returns the distinct values of a label, sorted.
func values(all []alert, label string) (found []string) {
	for _, a := range all {
		found = append(found, a[label])
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// oneOf returns an Alertmanager matcher that accepts each value that a label has in the given alerts.
func oneOf(label string, all []alert) string {
	v := values(all, label)
	if len(v) == 1 {
		return label + " = " + v[0]
	}
	return fmt.Sprintf("%s =~ %q", label, strings.Join(v, "|"))
}

// flowList returns a list that is written in one line.
func flowList(texts ...string) *yaml.Node {
	list := yamledit.Sequence()
	list.Style = yaml.FlowStyle
	for _, text := range texts {
		list.Content = append(list.Content, yamledit.String(text))
	}
	return list
}

func withSeverity(all []alert, severity string) []alert {
	return filter(all, func(a alert) bool { return a["severity"] == severity })
}

// withoutInfo returns the alerts that cause messages: those whose severity is not info.
func withoutInfo(all []alert) []alert {
	return filter(all, func(a alert) bool { return a["severity"] != "info" })
}

// shortNameList returns the names of the first few alerts, for a warning.
func shortNameList(all []alert) string { return human.ShortList(values(all, "alertname")) }
