package build

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

const earlyRulesStep = "ceph-rules"

// EarlyRules returns the step that gives existing pools their device class before new OSDs are created. Their data would otherwise begin
// to move to these OSDs. The step ceph-pools makes all other changes of rules.
func EarlyRules(e *op.Env) engine.Step {
	return engine.Step{
		Name:   earlyRulesStep,
		Title:  "device classes of pools, before new OSDs",
		Needs:  []string{"ceph-mgrs"},
		Unused: !slices.ContainsFunc(e.Want().Ceph.Pools, func(p spec.Pool) bool { return p.DeviceClass != "" }),
		Resume: e.Resume("cephsetpool"),
		Plan:   e.Plan(planEarlyRules),
	}
}

func planEarlyRules(o *op.Op) ([]engine.Change, error) {
	if o.TokenOnly { // a token cannot read the rules, which the step ceph-pools says
		return nil, nil
	}
	existing, err := cephop.Read[[]pve.Pool](o, "pool")
	if err != nil {
		return nil, err
	}
	rules, err := newRulePlanner(o, existing)
	if err != nil {
		return nil, err
	}

	early, err := rules.planEarlyChanges(existing)
	var changes []engine.Change
	for _, p := range o.Want().Ceph.Pools {
		changes = append(changes, early[p.Name]...)
	}
	return changes, err
}

// planEarlyChanges plans the changes of rules that come before new OSDs, by the name of the pool: those to a device class of which Ceph
// has enough OSDs already.
func (r *rulePlanner) planEarlyChanges(existing []pve.Pool) (map[string][]engine.Change, error) {
	early := map[string][]engine.Change{}
	for i, p := range r.Want().Ceph.Pools {
		at := fmt.Sprintf("spec.ceph.pools[%d]", i)
		is, exists := findPool(existing, p)
		if !exists || p.Erasure != nil || p.DeviceClass == "" {
			continue
		}
		want, differs := r.newPlacement(p, is, at)
		if !differs {
			continue
		}

		places, err := countPlaces(r.Op, want)
		if err != nil {
			return nil, err
		}
		if places < is.Size {
			continue
		}
		if adds, err := addsOSDs(r.Op); err != nil || !adds {
			return nil, err
		}
		early[p.Name] = r.planChange(p, is, at)
	}
	return early, nil
}

// countPlaces returns the number of failure domains in which a placement finds an OSD now. It is 0 for racks while an OSD is in none.
func countPlaces(o *op.Op, p crush.Placement) (int, error) {
	node, err := cephop.NeedNode(o)
	if err != nil {
		return 0, err
	}
	osds, err := op.OfNode(o, node, pve.ReadOSDs)
	if err != nil {
		return 0, err
	}
	racks, err := currentRacks(o)
	if err != nil {
		return 0, err
	}

	places := map[string]bool{}
	for _, osd := range osds {
		switch {
		case osd.Class != p.Class || !osd.In:
		case p.Domain == crush.OSDDomain:
			places[pve.OSDID(osd.ID).String()] = true
		case p.Domain == crush.HostDomain:
			places[osd.Node] = true
		case racks[osd.Node] == "":
			return 0, nil
		default:
			places[racks[osd.Node]] = true
		}
	}
	return len(places), nil
}

// addsOSDs returns whether the cluster file has a disk without an OSD on a node that is online or still has to join.
func addsOSDs(o *op.Op) (bool, error) {
	members, err := o.Cluster()
	if err != nil {
		return false, err
	}
	lacks, err := op.OnNodes(o, nodesWithOSDs(o.Env), func(o *op.Op, node string) ([]bool, error) {
		if isMember, isOnline := members.Has(node); isMember && !isOnline {
			return nil, nil
		}
		n, _ := o.Spec.Node(node)
		disks, err := disksOf(o, n)
		return []bool{slices.ContainsFunc(n.ChooseDisks(disks), lacksOSDs)}, err
	})
	return slices.Contains(lacks, true), err
}
