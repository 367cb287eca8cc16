package promcheck

import (
	"slices"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/rulegen"
)

// recordsLeftOut returns the shipped recording rules that may be missing, because the user has switched off the alerts that read them.
func recordsLeftOut(loaded []prom.RuleGroup) (map[string]bool, error) {
	var off []string
	for _, g := range loaded {
		for _, r := range g.Rules {
			if r.Name == rulegen.AlertsOffRecord {
				off = rulegen.AlertsOffIn(r.Query)
			}
		}
	}
	if off == nil {
		return nil, nil
	}

	shipped, err := alerts.Load(alerts.Rules())
	if err != nil {
		return nil, err
	}
	var enabled []alerts.Rule
	for _, g := range shipped {
		for _, r := range g.Rules {
			if r.Record != "" || !slices.Contains(off, r.Alert) {
				enabled = append(enabled, r)
			}
		}
	}
	return rulegen.UnusedRecords(enabled, ""), nil
}
