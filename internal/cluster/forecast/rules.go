package forecast

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// haRules are the HA rules as the HA manager applies them (PVE::HA::Rules of pve-ha-manager 5.2). The maps are keyed by the SID of a
// resource: nodes has its node rule, together has the resources that must be on the same node, and apart has those that must be on another
// node.
type haRules struct {
	nodes    map[string]*pve.HARule
	together map[string][]string
	apart    map[string][]string
	negative []*pve.HARule          // the negative affinity rules from which apart was built
	unlisted map[string]*pve.HARule // a rule of a later release, whose effect is unknown
	// ambiguous is true if two affinity groups share a resource and have different node rules. Which rule the HA manager applies then
	// depends on the order of a Perl hash.
	ambiguous bool
}

// An affinityGroup is a set of resources that positive affinity rules keep on the same node. It also lists these rules.
type affinityGroup struct {
	rules     []*pve.HARule
	resources []string
}

// sortedRules are the enabled rules by their kind.
type sortedRules struct {
	node, positive, negative, unlisted []*pve.HARule
}

// compileRules drops the conflicting rules as the HA manager does, and indexes the others by resource. nodes are all nodes of the cluster.
func compileRules(configured []pve.HARule, nodes []string) haRules {
	rules := sortRules(configured, nodes)
	dropped := rules.conflicts(len(nodes))
	isDropped := func(r *pve.HARule) bool { return dropped[r] }
	rules.node = slices.DeleteFunc(rules.node, isDropped)
	rules.positive = slices.DeleteFunc(rules.positive, isDropped)
	rules.negative = slices.DeleteFunc(rules.negative, isDropped)

	c := haRules{nodes: map[string]*pve.HARule{}, together: map[string][]string{}, apart: map[string][]string{}, negative: rules.negative}
	for _, r := range rules.node {
		for _, sid := range r.Resources {
			c.nodes[sid] = r
		}
	}
	for _, r := range rules.negative {
		relate(c.apart, r.Resources, r.Resources)
	}
	c.unlisted = map[string]*pve.HARule{}
	for _, r := range rules.unlisted {
		for _, sid := range r.Resources {
			c.unlisted[sid] = r
		}
	}

	// The resources of a group stay together, so each inherits the negative affinities and the node rule of the others.
	explicit := haRules{nodes: maps.Clone(c.nodes), apart: maps.Clone(c.apart)}
	all := affinityGroups(rules.positive)
	for _, b := range all {
		relate(c.together, b.resources, b.resources)
		for _, sid := range b.resources {
			relate(c.apart, b.resources, explicit.apart[sid])
			relate(c.apart, explicit.apart[sid], b.resources)
			if r := explicit.nodes[sid]; r != nil {
				c.setNodeRule(b, r)
			}
		}
	}

	c.ambiguous = slices.ContainsFunc(all, c.hasDifferentNodeRules)
	return c
}

// hasDifferentNodeRules reports whether the resources of a group do not all have the same node rule.
func (c haRules) hasDifferentNodeRules(b affinityGroup) bool {
	return slices.ContainsFunc(b.resources, func(sid string) bool { return c.nodes[sid] != c.nodes[b.resources[0]] })
}

// setNodeRule applies a node rule to all resources of a group.
func (c haRules) setNodeRule(b affinityGroup, r *pve.HARule) {
	for _, sid := range b.resources {
		c.nodes[sid] = r
	}
}

// relate records in relation that each of the resources has all the given partners. A resource does not become its own partner.
func relate(relation map[string][]string, resources, partners []string) {
	for _, sid := range resources {
		for _, partner := range partners {
			if partner != sid && !slices.Contains(relation[sid], partner) {
				relation[sid] = append(relation[sid], partner)
			}
		}
	}
}

func sortRules(all []pve.HARule, nodes []string) (rules sortedRules) {
	for i := range all {
		r := &all[i]
		switch {
		case r.Disabled.V || len(r.Resources) == 0:
		case r.Avoids():
			rules.node = append(rules.node, inverted(*r, nodes))
		case r.Type == "node-affinity":
			rules.node = append(rules.node, r)
		case r.Type == "resource-affinity" && r.Affinity == "positive":
			rules.positive = append(rules.positive, r)
		case r.Type == "resource-affinity" && r.Affinity == "negative":
			rules.negative = append(rules.negative, r)
		default:
			rules.unlisted = append(rules.unlisted, r)
		}
	}
	return rules
}

// inverted converts a rule that avoids some nodes into a rule that lists all other nodes.
func inverted(r pve.HARule, nodes []string) *pve.HARule {
	avoided := r.Nodes
	r.Nodes = pve.Weights{}
	for _, node := range nodes {
		if _, listed := avoided[node]; !listed {
			r.Nodes[node] = 0
		}
	}
	return &r
}

// affinityGroups adds each positive rule to the first group with which it shares a resource, or starts a new group. Like the HA manager, it
// never merges two existing groups.
func affinityGroups(positive []*pve.HARule) (all []affinityGroup) {
	rules := slices.SortedFunc(slices.Values(positive), func(a, b *pve.HARule) int {
		return cmp.Or(cmp.Compare(slices.Min(a.Resources), slices.Min(b.Resources)), cmp.Compare(a.Name, b.Name))
	})

	first := map[string]int{} // index of the group of each resource
	for _, r := range rules {
		at := len(all)
		for _, sid := range r.Resources {
			if i, known := first[sid]; known {
				at = min(at, i)
			}
		}
		if at == len(all) {
			all = append(all, affinityGroup{})
		}

		all[at].rules = append(all[at].rules, r)
		all[at].resources = pve.List(all[at].resources).With(r.Resources...)
		for _, sid := range r.Resources {
			first[sid] = at
		}
	}
	return all
}

// A ruleIndex has the rules that name each resource.
type ruleIndex map[string][]*pve.HARule

func indexRules(rules []*pve.HARule) ruleIndex {
	index := ruleIndex{}
	for _, r := range rules {
		for _, sid := range r.Resources {
			index[sid] = append(index[sid], r)
		}
	}
	return index
}

// of returns the rules that name at least one of the resources, each with the number of these resources that it names.
func (index ruleIndex) of(resources []string) map[*pve.HARule]int {
	rules := map[*pve.HARule]int{}
	for _, sid := range resources {
		for _, r := range index[sid] {
			rules[r]++
		}
	}
	return rules
}

// A ruleSet is a set of rules.
type ruleSet map[*pve.HARule]bool

// add adds the given rules to the set, and also the rules that are the keys of the map more.
func (set ruleSet) add(rules []*pve.HARule, more map[*pve.HARule]int) {
	for _, r := range rules {
		set[r] = true
	}
	for r := range more {
		set[r] = true
	}
}

// conflicts returns the rules that the HA manager drops, because they cannot be fulfilled.
func (rules sortedRules) conflicts(nodes int) ruleSet {
	dropped := ruleSet{}
	nodeRules := indexRules(rules.node)
	negativeRules := indexRules(rules.negative)

	// A resource may have only one node rule.
	for _, named := range nodeRules {
		if len(named) > 1 {
			dropped.add(named, nil)
		}
	}

	// A resource affinity rule is dropped if it names fewer than two resources, or if one of them has a node rule with priorities. A
	// negative rule is also dropped if there are too few nodes to keep its resources apart.
	for _, r := range slices.Concat(rules.positive, rules.negative) {
		paired := nodeRules.of(r.Resources)
		isNegative := r.Affinity == "negative"
		switch {
		case anyHasPriorities(paired), isNegative && hasTooFewNodes(r, nodeRules):
			dropped.add([]*pve.HARule{r}, paired)
		case len(r.Resources) < 2, isNegative && len(r.Resources) > nodes:
			dropped[r] = true
		}
	}

	// Resources that stay together may have only one node rule among them, and no negative rule may name two of them.
	for _, b := range affinityGroups(rules.positive) {
		if paired := nodeRules.of(b.resources); len(paired) > 1 {
			dropped.add(b.rules, paired)
		}
		for r, shared := range negativeRules.of(b.resources) {
			if shared > 1 {
				dropped.add(b.rules, nil)
				dropped[r] = true
			}
		}
	}
	return dropped
}

// anyHasPriorities reports whether one of the rules prefers some of its nodes to others.
func anyHasPriorities(rules map[*pve.HARule]int) bool {
	for r := range rules {
		priorities := slices.Sorted(maps.Values(r.Nodes))
		if distinct := slices.Compact(priorities); len(distinct) > 1 {
			return true
		}
	}
	return false
}

// hasTooFewNodes reports whether node rules leave the resources of a negative rule fewer nodes than they need to stay apart.
func hasTooFewNodes(negative *pve.HARule, nodeRules ruleIndex) bool {
	allowed := pve.Weights{}
	withNodeRule := 0
	for _, sid := range negative.Resources {
		if len(nodeRules[sid]) > 0 {
			withNodeRule++
		}
		for _, r := range nodeRules[sid] {
			maps.Copy(allowed, r.Nodes)
		}
	}
	return len(allowed) < withNodeRule
}

// preferred returns those of the nodes that have the highest priority in the node rule of a resource. It returns all nodes if there is no
// rule, or if the rule is not strict and lists none of them. It does not modify nodes.
func (c haRules) preferred(sid string, nodes []*target) (best []*target) {
	r := c.nodes[sid]
	if r == nil {
		return nodes
	}

	highest := -1
	for _, n := range nodes {
		priority, listed := r.Nodes[n.Name]
		switch {
		case !listed || priority < highest:
		case priority > highest:
			highest = priority
			best = append(best[:0], n)
		default:
			best = append(best, n)
		}
	}

	if best == nil && !r.Strict.V {
		return nodes
	}
	return best
}
