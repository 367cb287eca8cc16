package build

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// mergeWeights returns the nodes of an HA group or rule with their priorities. have is the existing list, and want the one in the cluster
// file, whose priorities win. A node that the file does not list stays, unless --prune is set.
func mergeWeights(e *op.Env, have pve.Weights, want map[string]int) pve.Weights {
	out := pve.Weights{}
	if !e.Prune {
		maps.Copy(out, have)
	}
	maps.Copy(out, want)
	return out
}

// planHAGroups plans the HA groups of Proxmox VE 8.
func planHAGroups(e *op.Env, have map[string]pve.HAGroup) []engine.Change {
	var out []engine.Change
	for i, g := range e.Want().HA.Groups {
		c := engine.Change{Path: "ha-group/" + g.Name, Text: "HA group " + g.Name, Risk: engine.Low}
		edit := func(h *pve.HAGroup) {
			given := givenIn(e, fmt.Sprintf("spec.ha.groups[%d]", i), h.Name == "")
			h.Name = g.Name
			h.Nodes = mergeWeights(e, h.Nodes, g.Nodes)
			setIf(given(g.Restricted, "restricted"), &h.Restricted, knownBool(g.Restricted))
			setIf(given(g.NoFailback, "nofailback"), &h.NoFailback, knownBool(g.NoFailback))
		}
		c.Effect = &engine.Effect{HAGroup: edited(have[g.Name], edit)}
		out = append(out, op.Object(e, pve.HAGroups(), c, g.Name, have, edit, nil)...)
	}
	return out
}

const nodeAffinity = "node-affinity"

// planHARules plans the node-affinity rules of Proxmox VE 9, one for each group of the cluster file.
func planHARules(e *op.Env, guests []haGuest, have map[string]pve.HARule) []engine.Change {
	members := map[string][]string{} // the resources of each rule, according to the cluster file
	ruleOf := map[string]string{}    // the rule of each resource
	for _, g := range guests {
		if g.HA.Group != "" {
			ruleOf[g.sid()] = g.HA.Group
			members[g.HA.Group] = append(members[g.HA.Group], g.sid())
		}
	}

	out := leaveOldRules(e, have, ruleOf)
	for i, g := range e.Want().HA.Groups {
		c := RuleChange(g.Name)
		is, exists := have[g.Name]
		switch {
		case exists && is.Avoids():
			c.From = "away from " + is.Nodes.String()
			c.To = "on these nodes"
			out = append(out, op.Forbidden(c, "the rule with this name keeps its guests away from the nodes; use another name in the file"))
		case exists && is.Type != nodeAffinity:
			c.From = is.Type
			c.To = nodeAffinity
			c.Text = "create " + c.Text
			out = append(out, op.Forbidden(c, "a rule of type "+is.Type+" has this name; use another name in the file"))
		case !exists && len(members[g.Name]) == 0:
			c.Action = engine.Noop
			c.Text += " is not created, because it has no guests"
			out = append(out, c)
		default:
			edit := func(r *pve.HARule) {
				isNew := r.Name == ""
				r.Name = g.Name
				r.Type = nodeAffinity
				r.Nodes = mergeWeights(e, r.Nodes, g.Nodes)
				if len(members[g.Name]) > 0 {
					r.Resources = mergeList(e, r.Resources, slices.Sorted(slices.Values(members[g.Name]))...)
				}
				setIf(isNew || isGiven(e, g.Restricted, "spec.ha.groups[%d].restricted", i), &r.Strict, knownBool(g.Restricted))
			}
			c.Effect = &engine.Effect{HARule: edited(is, edit)}
			out = append(out, op.Object(e, pve.HARules(), c, g.Name, have, edit, nil)...)
			if is.Disabled.V {
				out = append(out, difference(c.Path+"/disable", "enable it under Datacenter > HA", "HA rule %s is disabled", g.Name))
			}
		}
	}
	return out
}

// RuleChange returns the template of a change of an HA rule, for op.Object.
func RuleChange(name string) engine.Change {
	return engine.Change{Path: "ha-rule/" + name, Text: "HA rule " + name, Risk: engine.Low}
}

// leaveOldRules plans to remove resources from their current rules if ruleOf assigns them to other rules. This comes first, because a
// resource can be in only one node-affinity rule. It also updates the map have, so that the later changes are planned from the rules
// without these resources.
func leaveOldRules(e *op.Env, have map[string]pve.HARule, ruleOf map[string]string) []engine.Change {
	var out []engine.Change
	for _, name := range slices.Sorted(maps.Keys(have)) {
		r := have[name]
		leaves := func(s string) bool { return ruleOf[s] != "" && ruleOf[s] != name }
		if r.Type != nodeAffinity || r.Disabled.V || !slices.ContainsFunc(r.Resources, leaves) {
			continue
		}
		if r.Avoids() {
			c := engine.Change{Text: "remove guests from the HA rule " + name, Path: "ha-rule/" + name, From: strings.Join(r.Resources, ",")}
			out = append(out, op.Forbidden(c, "the rule keeps these guests away from "+r.Nodes.String()+
				", and a guest can be in only one node-affinity rule; change the rule by hand, or remove the HA group of the guest from the file"))
			continue
		}

		edit := func(r *pve.HARule) { r.Resources = slices.DeleteFunc(slices.Clone(r.Resources), leaves) }
		c := RuleChange(name)
		c.Effect = &engine.Effect{HARule: edited(r, edit)}
		changes := op.Object(e, pve.HARules(), c, name, have, edit, nil)
		have[name], _ = pve.Edit(r, edit)
		if len(have[name].Resources) == 0 {
			changes[0] = op.Forbidden(changes[0],
				"the file assigns all its resources to other rules, and a rule needs a resource; remove the rule by hand")
		}
		out = append(out, changes...)
	}
	return out
}
