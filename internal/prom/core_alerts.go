package prom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/docs/runbooks"
	"github.com/quorate/quorate/internal/cluster"
)

// ErrNoRules means that Prometheus has loaded no alert rule of Quorate.
var ErrNoRules = errors.New("your Prometheus has no alert rules of Quorate: add core.yaml to rule_files in prometheus.yml, and reload Prometheus")

// IsOwnRule reports whether an alert rule is one of Quorate. A user's own rules can have the label subject too.
func IsOwnRule(r v1.AlertingRule) bool {
	return r.Labels["subject"] != "" && runbooks.Meaning(r.Name) != ""
}

// CoreAlerts returns the pending and firing alerts of Quorate's rules, oldest first. It needs no recorded series and no Alertmanager,
// so silences and inhibitions are unknown.
func (p Client) CoreAlerts(ctx context.Context) ([]cluster.Alert, error) {
	rules, err := p.AlertRules(ctx)
	if err != nil {
		return nil, fmt.Errorf("your Prometheus does not list its rules: %w", err)
	}
	rules = slices.DeleteFunc(rules, func(r v1.AlertingRule) bool { return !IsOwnRule(r) })
	if len(rules) == 0 {
		return nil, ErrNoRules
	}

	var all []cluster.Alert
	for _, r := range rules {
		for _, active := range r.Alerts {
			isOfOtherCluster := p.cluster != nil && string(active.Labels["cluster"]) != *p.cluster
			if isOfOtherCluster && r.Name != "QuorateNoTargets" { // that alert is about all clusters
				continue
			}

			a := cluster.AlertOf(active.Labels)
			a.Since = active.ActiveAt
			a.OnlySeen = true
			a.Firing = active.State == v1.AlertStateFiring
			a.Summary = cmp.Or(string(active.Annotations["summary"]), meaningOf(a.Code))
			all = append(all, a)
		}
	}

	slices.SortFunc(all, compareAlerts)
	return all, nil
}
