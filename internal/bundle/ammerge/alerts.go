package ammerge

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/human"
)

// An alert has the labels of one of our alerts that are known in advance. All three are needed to distinguish it from the user's alerts.
type alert = amroute.Labels

func ourAlerts() ([]alert, error) {
	groups, err := alerts.Load(alerts.Rules())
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

// groupBy returns the alerts with the same key together, in their order.
func groupBy(all []alert, key func(alert) string) (groups [][]alert) {
	index := map[string]int{}
	for _, a := range all {
		k := key(a)
		if _, seen := index[k]; !seen {
			index[k] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], a)
	}
	return groups
}

// values returns the distinct values of a label, sorted.
func values(all []alert, label string) (found []string) {
	for _, a := range all {
		found = append(found, a[label])
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// selector returns the list of matchers for alerts with the same subject.
func selector(all []alert) *yaml.Node {
	list := yamledit.Sequence()
	list.Style = yaml.FlowStyle
	for _, label := range []string{"subject", "severity", "alertname"} {
		v := values(all, label)
		text := label + " = " + v[0]
		if len(v) > 1 {
			text = fmt.Sprintf("%s =~ %q", label, strings.Join(v, "|"))
		}
		list.Content = append(list.Content, yamledit.String(text))
	}
	return list
}

// someNames names alerts in a warning.
func someNames(all []alert) string { return human.ShortList(values(all, "alertname")) }
