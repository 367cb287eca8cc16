package build

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// defaultRule is the CRUSH rule that each Ceph cluster begins with.
const defaultRule = "replicated_rule"

// A rulePlanner plans the CRUSH rules of pools. It compares what a rule does, because another rule can move all data even if it is equal.
type rulePlanner struct {
	*op.Op
	existing crush.Rules
	planned  []string // names of the rules that the plan creates
}

// newRulePlanner reads the rules, unless the cluster file and the existing pools have only the default rule.
func newRulePlanner(o *op.Op, pools []pve.Pool) (*rulePlanner, error) {
	r := &rulePlanner{Op: o}
	hasOwnRule := func(p spec.Pool) bool {
		is, exists := findPool(pools, p)
		return placementOf(p) != crush.DefaultPlacement() || exists && is.Rule != defaultRule
	}
	if len(pools) == 0 || !slices.ContainsFunc(o.Want().Ceph.Pools, hasOwnRule) {
		return r, nil
	}

	node, err := cephop.NeedNode(o)
	if err == nil {
		r.existing, err = nodes.ReadCrushRules(o.Ctx, o.Nodes.Shell(node))
	}
	return r, o.SkipUnreadable(err, "failureDomain and deviceClass of the pools")
}

func placementOf(p spec.Pool) crush.Placement {
	return crush.Placement{Domain: cmp.Or(p.FailureDomain, crush.HostDomain), Class: p.DeviceClass}
}

// ruleName returns the name of the rule that apply creates for a placement, such as replicated_rack_ssd.
func ruleName(p crush.Placement) string {
	return strings.TrimSuffix("replicated_"+p.Domain+"_"+p.Class, "_")
}

// ruleOfNewPool returns the name of the rule for a new pool. It returns "" if the default rule fits, or Ceph creates the rule itself, as
// it does for an erasure code.
func ruleOfNewPool(p spec.Pool) string {
	if p.Erasure != nil || placementOf(p) == crush.DefaultPlacement() {
		return ""
	}
	return ruleName(placementOf(p))
}

// planRule plans to create the rule for a placement, unless it exists or is planned.
func (r *rulePlanner) planRule(want crush.Placement, size int) []engine.Change {
	name := ruleName(want)
	c := engine.Change{
		Text: "create the CRUSH rule " + name, Path: "crush-rule/" + name, To: strings.TrimSpace(want.Domain + " " + want.Class),
		Action: engine.Create,
		Do: r.Do(func(o *op.Op) error {
			_, err := cephop.Run(o, nodes.CreateCrushRule(name, want.Domain, want.Class))
			return err
		}),
	}

	_, exists := r.existing[name]
	switch is, _ := r.existing.Placement(name, size); {
	case slices.Contains(r.planned, name), exists && is == want:
		return nil
	case exists:
		c = op.Forbidden(c, fmt.Sprintf("a rule with this name does something else; rename it with `ceph osd crush rule rename %s NAME`", name))
	}
	r.planned = append(r.planned, name)
	return []engine.Change{c}
}

// newPlacement returns what the rule of the existing pool `is` must do, and whether it does something else now. What the cluster file
// omits stays. at is the path of p in the file.
func (r *rulePlanner) newPlacement(p spec.Pool, is pve.Pool, at string) (want crush.Placement, differs bool) {
	hasDomain := isGiven(r.Env, p.FailureDomain, "%s.failureDomain", at)
	if r.existing == nil || !hasDomain && p.DeviceClass == "" {
		return want, false
	}

	have, isSimple := r.existing.Placement(is.Rule, is.Size)
	want = placementOf(p)
	if isSimple {
		setIf(!hasDomain, &want.Domain, have.Domain)
		want.Class = cmp.Or(want.Class, have.Class)
	}
	return want, want != have
}

// planChange plans another rule for the existing pool `is`, if its rule does not do what the cluster file says.
func (r *rulePlanner) planChange(p spec.Pool, is pve.Pool, at string) []engine.Change {
	want, differs := r.newPlacement(p, is, at)
	if !differs {
		return nil
	}

	// Imports of earlier releases have failureDomain: host for each pool, whatever its rule. Such a file must not move data.
	c := engine.Change{Path: "pool/" + p.Name + "/crush_rule", From: is.Rule}
	if p.Erasure != nil || placementOf(p) == crush.DefaultPlacement() {
		c.Action = engine.Noop
		c.Differs = true
		c.Text = fmt.Sprintf("pool %s keeps its CRUSH rule %s, which does not have %s", p.Name, is.Rule, want)
		c.Note = "change the rule by hand, or correct the file"
		return []engine.Change{c}
	}

	c.To = ruleName(want)
	c.Text = "change crush_rule of pool " + p.Name + " " + fromTo(c.From, c.To)
	c.Note = "this can move all data of the pool"
	c.Action = engine.Update
	c.Risk = engine.Medium
	c.Effect = &engine.Effect{NeedsCleanCeph: true, Pool: &engine.PoolChange{Now: is, Placement: want}, ReliesOn: []string{"ceph-racks"}}
	c.Do = r.Do(func(o *op.Op) error { return cephop.Start(o, "PUT", "pool/"+is.Name, pve.Params{"crush_rule": c.To}) })
	return append(r.planRule(want, is.Size), c)
}
