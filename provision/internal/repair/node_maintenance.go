package repair

import (
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file handles a node whose maintenance has not ended. Only `quorate maintenance disable` starts the guests that the maintenance has
// stopped and restores their settings, and it needs the node to be a member.

// A maintenanceRecord has VMIDs from the file in which `quorate maintenance` lists the guests of a node.
type maintenanceRecord struct {
	Stopped   []int `json:"stopped"`   // shut down for the work
	HAIgnored []int `json:"haIgnored"` // their requested HA state was "started"
	NoBoot    []int `json:"noBoot"`    // their "Start at boot" is switched off
}

// maintenanceRecordName is the name under which `quorate maintenance` lists the guests of the node.
func (d *departure) maintenanceRecordName() string { return "maintenance-" + d.node }

// readMaintenance returns what a maintenance of the node has saved, or nil if there is no maintenance to end.
func (d *departure) readMaintenance(o *op.Op, v nodeView) (*maintenanceRecord, error) {
	return readRecord[maintenanceRecord](o, v.state.SourceNode, d.maintenanceRecordName())
}

// whyMaintenanceMustEnd returns a reason if guests wait for the end of the node's maintenance. The stopped guests of a dead node do not
// count, because the plan says for each of them whether it starts.
func (r *NodeRemoval) whyMaintenanceMustEnd(o *op.Op, v nodeView) (operation.Reasons, error) {
	saved, err := r.readMaintenance(o, v)
	if err != nil || saved == nil || !v.listed || v.saved {
		return nil, err
	}

	waiting := saved.HAIgnored
	arguments := r.Node + " --force"
	if v.online {
		waiting = operation.Union(waiting, saved.Stopped)
		arguments = r.Node
	}

	names := v.guestNames(waiting)
	if names == "" {
		return nil, nil
	}
	return operation.Because(cluster.NodeInMaintenance,
		"%s would stay off or without HA, because the maintenance has not ended; first run `quorate maintenance disable %s`",
		names, arguments), nil
}

// guestNames lists those of the guests that still exist.
func (v nodeView) guestNames(vmids []int) string {
	var names []string
	for _, vmid := range vmids {
		if g, exists := v.state.Guest(vmid); exists {
			names = append(names, g.String())
		}
	}
	return strings.Join(names, ", ")
}

// planMaintenanceRemoval plans to remove the record of the node's maintenance, so that it does not apply to a later node with that name.
// It adds advice about the settings that are still changed.
func (r *NodeRemoval) planMaintenanceRemoval(o *op.Op, v nodeView) ([]engine.Change, error) {
	saved, err := r.readMaintenance(o, v)
	if err != nil || saved == nil {
		return nil, err
	}
	if names := v.guestNames(saved.HAIgnored); names != "" {
		r.addAdvice("set the HA state of " + names + " to started: the maintenance of " + r.Node + " has set it to ignored")
	}
	if names := v.guestNames(saved.NoBoot); names != "" {
		r.addAdvice(`switch on "Start at boot" of ` + names + ": the maintenance of " + r.Node + " has switched it off")
	}
	remove := func(o *op.Op) error { return removeRecord(o, r.maintenanceRecordName()) }
	return []engine.Change{o.Remove("", "node/"+r.Node+"/maintenance", "the record of its maintenance", remove)}, nil
}

// adviseAboutMaintenance reminds the user of a maintenance that began before the node was installed again.
func (a *NodeAddition) adviseAboutMaintenance(o *op.Op, v nodeView) error {
	saved, err := a.readMaintenance(o, v)
	if saved != nil {
		a.addAdvice("run `quorate maintenance disable " + a.node + "`: it starts the guests that have stayed on the node, and lets HA manage them")
	}
	return err
}
