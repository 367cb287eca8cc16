package build

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// tooFewRacks is the reason code for a pool that needs more racks than the cluster has.
const tooFewRacks cluster.Code = "TooFewRacks"

// Racks returns the step that moves the hosts of the CRUSH map into their racks. It runs after the OSDs are created, because a host appears
// in the map with its first OSD.
func Racks(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "ceph-racks",
		Title:  "racks in the CRUSH map",
		Needs:  []string{"ceph-osds"},
		Unused: len(e.Spec.Racks()) == 0,
		Plan:   e.Plan(planRacks),
	}
}

// currentRacks returns the racks of the CRUSH map, by host.
func currentRacks(o *op.Op) (map[string]string, error) {
	node, monitors, err := cephop.Node(o)
	if err != nil || len(monitors) == 0 {
		return nil, err
	}
	return op.OfNode(o, node, pve.ReadRacks)
}

func planRacks(o *op.Op) ([]engine.Change, error) {
	have, err := currentRacks(o)
	if err != nil {
		return nil, err
	}

	var changes []engine.Change
	for _, n := range o.Want().Nodes {
		if n.Rack == "" || len(n.OSDs) == 0 || have[n.Name] == n.Rack {
			continue
		}
		changes = append(changes, engine.Change{
			Node: n.Name, Text: "change the rack " + fromTo(have[n.Name], n.Rack), Path: "crush/" + n.Name, From: have[n.Name], To: n.Rack,
			Action: engine.Update, Risk: engine.Medium, Effect: &engine.Effect{NeedsCleanCeph: true, Rack: n.Rack},
			Do: o.Do(func(o *op.Op) error {
				// The command creates the rack if it does not exist.
				_, err := cephop.Run(o, nodes.Change("ceph", "osd", "crush", "move", n.Name, "root=default", "rack="+n.Rack))
				return err
			}),
		})
	}
	return changes, nil
}

// whyNotInRacks returns a reason if a new pool has the failure domain rack, but there will be too few racks with OSDs for its copies or
// chunks.
func whyNotInRacks(o *op.Op, p spec.Pool) (operation.Reasons, error) {
	if p.FailureDomain != "rack" {
		return nil, nil
	}
	have, err := currentRacks(o)
	if err != nil {
		return nil, err
	}

	var all []string
	for _, n := range o.Want().Nodes {
		if rack := cmp.Or(n.Rack, have[n.Name]); rack != "" && len(n.OSDs) > 0 && !slices.Contains(all, rack) {
			all = append(all, rack)
		}
	}
	if len(all) >= p.Places() {
		return nil, nil
	}
	return operation.Because(tooFewRacks, "it needs %d racks with OSDs, but there are %d; add rack: to the nodes, or write failureDomain: host",
		p.Places(), len(all)), nil
}
