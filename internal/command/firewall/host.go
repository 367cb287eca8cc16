package firewall

import (
	"net/netip"
	"slices"
)

// A host is the file host.fw of a node. Its rules come before those of the cluster (enable_host_firewall in PVE::Firewall).
type host struct {
	node    string
	enabled bool
	rules   []rule
}

func parseHost(node, text string) host {
	c := parseConfig(text)
	return host{node: node, enabled: c.options["enable"] != "0", rules: c.rules}
}

// blocks reports whether a rule in the node's own host.fw blocks any part of the traffic.
func (h host) blocks(direction string, t traffic, peer netip.Prefix) bool {
	own := config{options: map[string]string{"enable": "1", "policy_" + direction: "accept"}, rules: h.rules}
	return h.enabled && !own.allows(direction, t, peer)
}

// needsClusterRule reports whether the cluster's rules or default policy block the traffic on any node. Nodes whose firewall is off, or
// whose own rules block the traffic, do not count: a rule in cluster.fw would not change anything there.
func (c config) needsClusterRule(direction string, t traffic, peer netip.Prefix) bool {
	if len(c.hosts) == 0 {
		return !c.allows(direction, t, peer)
	}
	return slices.ContainsFunc(c.hosts, func(h host) bool {
		both := config{options: c.options, rules: slices.Concat(h.rules, c.rules)}
		return h.enabled && !h.blocks(direction, t, peer) && !both.allows(direction, t, peer)
	})
}
