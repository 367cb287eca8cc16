package prom

import (
	"context"
	"net/url"

	"github.com/quorate/quorate/internal/alertconfig/normal"
)

// RuleKeys returns the keys of alerts files that the loaded rules have.
func (p Client) RuleKeys(ctx context.Context) (normal.LoadedRules, error) {
	data, err := prometheusData[struct{ Groups []RuleGroup }](ctx, p, request{path: "/api/v1/rules", query: url.Values{"type": {"record"}}})

	var loaded normal.LoadedRules
	for _, group := range data.Groups {
		for _, r := range group.Rules {
			switch r.Name {
			case "quorate:instance_node":
				loaded.IsFullSet = true
			case normal.RuleKeyRecord:
				key := normal.LoadedKey{Text: r.Labels["key"], Sum: r.Labels["checksum"], File: r.Labels["file"], Cluster: r.Labels["cluster"]}
				loaded.Keys = append(loaded.Keys, key)
			}
		}
	}
	return loaded, err
}
