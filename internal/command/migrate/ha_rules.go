package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// ReadHARules reads the HA rules of the cluster. Proxmox VE 8 has HA groups instead, which are returned as rules.
func ReadHARules(ctx context.Context, c *operation.Cluster, reader string) ([]pve.HARule, error) {
	api := c.Nodes.API(reader)
	rules, err := pve.HARules().List(ctx, api)
	if !pve.IsKind(err, pve.NotImplemented) {
		return rules, err
	}

	groups, err := pve.HAGroups().List(ctx, api)
	if err != nil {
		return nil, err
	}
	resources, err := pve.HAResources().ByName(ctx, api)
	return pve.RulesOfGroups(groups, resources), err
}

// withoutPreferences returns the rules as they bind the HA manager when it empties a node: a rule that is not strict avoids no node.
func withoutPreferences(rules []pve.HARule) []pve.HARule {
	rules = slices.Clone(rules)
	for i, r := range rules {
		if r.Avoids() && !r.Strict.V {
			rules[i].Nodes = nil
		}
	}
	return rules
}

// Pinned returns why the HA rules allow a guest on no usable node but its current one. It returns "" if they allow another node, or
// if no other node is usable.
func Pinned(rules []pve.HARule, s cluster.State, g pve.Guest) string {
	rules = withoutPreferences(rules)
	var reasons []string
	for _, n := range s.Nodes {
		if n.Name == g.Node || !n.Usable() {
			continue
		}
		why := forecast.RuleAgainst(s, rules, g.SID(), n.Name)
		if why == "" {
			return ""
		}
		if !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	return strings.Join(reasons, "; ")
}
