package repair

import (
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file drains and removes the OSDs of a node that leaves the cluster permanently.

// decideForOSDs returns whether the OSDs of the node are drained before their removal. The first call decides that, and later calls return
// the same decision.
func (d *departure) decideForOSDs(o *op.Op, v nodeView) (decision osdDecision, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.decision == nil {
		decision.retirement = newRetirement(v.ceph.commandNode, v.ceph.osds, v.ceph.data.OSDMap)
		if len(v.ceph.osds) > 0 {
			if decision.noRoom, err = decision.whyNoRoom(o, v.ceph.data); err != nil {
				return decision, err
			}
		}
		d.decision = new(decision)
	}
	decision = *d.decision
	decision.ids = v.ceph.osds // only the OSDs that are not removed yet
	return decision, nil
}

// whyOSDsStay returns why the OSDs of the node cannot be removed. If the other OSDs have no room for the data, the result depends on the
// node. The removal of an online node is refused, because its copies still work. A dead node is removed without a drain.
func (d *departure) whyOSDsStay(o *op.Op, v nodeView) (operation.Reasons, error) {
	decision, err := d.decideForOSDs(o, v)
	switch {
	case err != nil || len(decision.ids) == 0:
		return nil, err
	case v.online && !decision.drains():
		return op.Reworded(decision.noRoom, "the data of its OSDs cannot move: ", "; first add a node with OSDs"), nil
	}
	return decision.whyNotDestroyable(v.ceph.data, decision.drains()), nil
}

func (d *departure) planOSDDrain(o *op.Op, v nodeView) ([]engine.Change, error) {
	decision, err := d.decideForOSDs(o, v)
	if err != nil || len(decision.ids) == 0 {
		return nil, err
	}
	if !decision.drains() {
		d.addAdvice("the data of Ceph has one copy less until you add OSDs")
		text := "Ceph cannot make new copies of the data of " + cephop.OSDNames(decision.ids) + ": " + decision.noRoom.String()
		return []engine.Change{infoLine("", "osds", text)}, nil
	}

	if len(decision.stillIn(v.ceph.data.OSDMap)) == 0 {
		c := infoLine("", "osds", "the OSDs are out; they are removed when Ceph has moved their data")
		c.Note = drainNote
		return []engine.Change{c}, nil
	}
	return []engine.Change{{
		Text: "mark " + cephop.OSDNames(decision.ids) + " out, and wait until Ceph has moved their data", Path: "osds", From: "in", To: "out",
		Action: engine.Update, Risk: engine.Medium, Note: drainNote, Do: o.Do(decision.markOut),
	}}, nil
}

func (d *departure) waitForOSDDrain(o *op.Op, v nodeView) error {
	decision, err := d.decideForOSDs(o, v)
	if err != nil || len(decision.ids) == 0 || !decision.drains() {
		return err
	}
	unplaced, err := decision.drain(o, false)
	if unplaced > 0 {
		d.addAdvice(unplacedText(unplaced) + " before the removal; " + undersizedAdvice)
	}
	return err
}

func (d *departure) planOSDRemoval(o *op.Op, v nodeView) ([]engine.Change, error) {
	decision, err := d.decideForOSDs(o, v)
	if err != nil {
		return nil, err
	}

	var changes []engine.Change
	for _, id := range v.ceph.osds {
		osd, _ := v.ceph.data.OSD(id)
		c := engine.Change{
			Text: "remove " + cephop.OSDName(id) + " from Ceph", Path: cephop.OSDName(id), From: osd.UUID, To: decision.finalState("removed"),
			Action: engine.Update, Risk: engine.High,
			Note: "only if all data has enough complete copies on other nodes then; its disk is not erased",
			Do:   o.Do(func(o *op.Op) error { return d.removeOSD(o, id, osd.UUID) }),
		}
		changes = append(changes, c)
	}
	if !v.online && len(changes) > 0 {
		changes = append(changes, infoLine("", "osds/intact", "if the disks of these OSDs are intact, `quorate node add` keeps them instead"))
	}

	if v.ceph.hasBucket {
		changes = append(changes, engine.Change{
			Text: "remove the host " + d.node + " from the CRUSH map", Path: "crush/" + d.node, From: "there", To: "removed", Action: engine.Update,
			Do: o.Do(func(o *op.Op) error {
				ceph := cephop.Shell{Op: o, Node: v.ceph.commandNode}
				if slices.Contains(v.ceph.data.HostFlags[d.node], cephhealth.NoOut) { // as from a maintenance
					if err := ceph.Change("osd", "unset-group", cephhealth.NoOut, d.node); err != nil {
						return err
					}
				}
				// Ceph refuses this command if the host still has an OSD.
				return ceph.Change("osd", "crush", "rm", d.node)
			}),
		})
	}
	return changes, nil
}

// removeOSD purges one OSD of the node from Ceph, after it has checked that this is still the OSD of the plan and that the data has enough
// other copies.
func (d *departure) removeOSD(o *op.Op, id int, uuid string) error {
	v, err := d.readBeforeRemoval(o)
	if err != nil {
		return err
	}
	if osd, _ := v.ceph.data.OSD(id); osd.UUID != uuid || !slices.Contains(v.ceph.osds, id) {
		return errors.New(cephop.OSDName(id) + " is not the OSD of the plan any more")
	}
	decision, err := d.decideForOSDs(o, v)
	if err != nil {
		return err
	}

	// An `osd replace` of this OSD may still wait for its new disk. Its record is obsolete now.
	if err := removeRecord(o, op.OSDRecordName(id)); err != nil {
		return err
	}
	if v.online {
		err = decision.stopAndCheck(o, d.node)
	} else {
		err = decision.checkCopies(o)
	}
	if err != nil {
		return err
	}

	return cephop.Shell{Op: o, Node: v.ceph.commandNode}.Purge(id)
}
