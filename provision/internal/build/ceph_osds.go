package build

import (
	"fmt"
	"slices"
	"sync"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// OSDs returns the step that creates OSDs, on several nodes at the same time. If one disk fails, the others are still used.
func OSDs(e *op.Env) engine.Step {
	return engine.Step{
		Name:    "ceph-osds",
		Title:   "Ceph OSDs",
		Needs:   []string{"ceph-mgrs"},
		Spread:  -1,
		CarryOn: true,
		Unused:  len(nodesWithOSDs(e)) == 0,
		Resume:  e.Resume("cephcreateosd", "wipedisk"),
		Plan:    e.PlanEach(nodesWithOSDs(e), onlyFirstErasures(planOSDs)),
		Wait:    e.WaitUntilNone("all OSDs to be up and in", op.CephLimit, "", osdsDown),

		WaitInUse: e.DoAfter(func(o *op.Op, made []engine.Change) error {
			return o.WaitForNone("the new OSDs to be up and in", op.CephLimit, "", func(o *op.Op) ([]string, error) {
				return changedOSDsDown(o, changedNodes(made), made)
			})
		}),
	}
}

// nodesWithOSDs returns the nodes that have OSDs in the cluster file.
func nodesWithOSDs(e *op.Env) []string {
	var names []string
	for _, n := range e.Want().Nodes {
		if len(n.OSDs) > 0 {
			names = append(names, n.Name)
		}
	}
	return names
}

// A nodePlanner plans the changes of a step for one node.
type nodePlanner func(o *op.Op, node string) ([]engine.Change, error)

// onlyFirstErasures forbids each erasure that was not in the first plan for its node, which is the plan that the user
// has confirmed. The engine plans a step again when it runs or repeats it, and the node may have booted in between.
func onlyFirstErasures(plan nodePlanner) nodePlanner {
	var mu sync.Mutex
	first := map[string][]engine.Change{} // by node

	return func(o *op.Op, node string) ([]engine.Change, error) {
		changes, err := plan(o, node)
		if err != nil {
			return nil, err
		}

		mu.Lock()
		defer mu.Unlock()
		if _, planned := first[node]; !planned {
			first[node] = changes
		}
		for i, c := range changes {
			isSame := func(f engine.Change) bool { return f.Path == c.Path && f.From == c.From && f.ErasesDisk }
			if c.ErasesDisk && !slices.ContainsFunc(first[node], isSame) {
				changes[i] = op.Forbidden(c, "the disks have changed since the plan; check the cluster file, and run the command again")
			}
		}
		return changes, nil
	}
}

// findOSDs reads the disks of a node and the OSDs on them.
func findOSDs(o *op.Op, n spec.Node) (nodedisk.FoundOSDs, error) {
	disks, err := disksOf(o, n)
	if err != nil {
		return nodedisk.FoundOSDs{}, err
	}
	return nodedisk.FindOSDs(o, n.Name, disks)
}

// disksOf reads the disks of a node. They include partitions only if the cluster file can mean one.
func disksOf(o *op.Op, n spec.Node) ([]pve.Disk, error) {
	disks, err := op.Read[[]pve.Disk](o, n.Name, "/nodes/"+n.Name+"/disks/list")
	if err != nil {
		return nil, err
	}

	if slices.ContainsFunc(n.ChooseDisks(disks), func(c spec.DiskChoice) bool { return c.Match == nil && c.Missing != "" }) {
		return nodedisk.AddPartitions(o, n.Name, disks)
	}
	return disks, nil
}

// unreadDisks names what the API does not show about the disks of a node.
const unreadDisks = "the contents of the disks: encryption, separate DBs, logical volumes and data of other clusters"

func planOSDs(o *op.Op, node string) ([]engine.Change, error) {
	n, _ := o.Spec.Node(node)
	have, err := findOSDs(o, n)
	if err := o.SkipUnreadable(err, unreadDisks); err != nil || have.Node == "" {
		return nil, err
	}

	changes, err := nodedisk.PlanActivation(o, have)
	if err := o.SkipUnreadable(err, unreadDisks); err != nil {
		return nil, err
	}

	if slices.ContainsFunc(n.ChooseDisks(have.Disks), lacksOSDs) {
		if err := o.SkipUnreadable(probeUnlessBusy(o, &have.Inventory), unreadDisks); err != nil {
			return nil, err
		}
	}

	choices := n.ChooseDisks(have.Disks)
	lost, err := lostOSDs(o, have, choices)
	if err != nil {
		return nil, err
	}

	for _, choice := range choices {
		if choice.Missing != "" && len(lost) > 0 {
			changes = append(changes, noteLostDisk(node, choice, lost))
			choice.Missing = ""
		}
		ofEntry, err := planEntry(o, have, choice)
		if err := o.SkipUnreadable(err, unreadDisks); err != nil {
			return nil, err
		}
		changes = append(changes, ofEntry...)
	}
	return changes, o.SkipUnreadable(forbidDuringReplacement(o, node, changes), "whether the replacement of an OSD has begun")
}

// planEntry plans the OSDs of one entry of the cluster file.
func planEntry(o *op.Op, have nodedisk.FoundOSDs, choice spec.DiskChoice) ([]engine.Change, error) {
	want := choice.OSD
	named := engine.Change{Node: have.Node, Text: "create an OSD on " + want.String(), Path: "osd/" + want.String(), To: "an OSD"}
	if spec.LogicalVolume(want.Dev) != "" && !have.HasOSDOnVolume(want.Dev) {
		c, err := refuseVolume(o, named, want.Dev, want)
		if err != nil {
			return nil, err
		}
		return []engine.Change{c}, nil
	}

	var changes []engine.Change
	if choice.Missing != "" {
		changes = append(changes, op.Forbidden(named, choice.Missing))
	}
	for _, d := range choice.Disks {
		if len(d.OSDs()) > 0 {
			notes, err := noteDifferences(o, have, d, want)
			if err != nil {
				return nil, err
			}
			changes = append(changes, notes...)
			continue
		}
		c, err := planOSD(o, have.Node, d, want)
		if err != nil { // a token may be unable to examine the disk, but the OSD is missing in any case
			c = named
			c.Action = engine.Create
		}
		if err := o.SkipUnreadable(err, unreadDisks); err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
	return changes, nil
}

// probeUnlessBusy probes the unused disks, unless a task of an interrupted run still writes to one. That disk is then
// planned as empty. The step waits for the task, and plans again before it changes anything.
func probeUnlessBusy(o *op.Op, have *nodedisk.Inventory) error {
	tasks, err := op.OfNode(o, have.Node, pve.RunningTasks)
	if err != nil {
		return err
	}

	busy := false
	for _, task := range tasks {
		i := slices.IndexFunc(have.Disks, func(d pve.Disk) bool { return d.Dev == "/dev/"+string(task.ID) })
		writesDisk := task.Type == "cephcreateosd" || task.Type == "wipedisk"
		if writesDisk && i >= 0 {
			have.Disks[i].Used = ""
			busy = true
		}
	}
	if busy {
		return nil
	}
	return have.ProbeEmpty(o)
}

// lacksOSDs returns whether an entry of the cluster file selects a disk that has no OSD yet.
func lacksOSDs(c spec.DiskChoice) bool {
	return slices.ContainsFunc(c.Disks, func(d pve.Disk) bool { return len(d.OSDs()) == 0 })
}

// osdsDown lists the OSDs that are not up and in, and nodes that should have OSDs and have none.
func osdsDown(o *op.Op) ([]string, error) { return changedOSDsDown(o, nodesWithOSDs(o.Env), nil) }

// changedOSDsDown is osdsDown for the named nodes. If a node has only got new OSDs from the changes in made, its other OSDs do not count.
func changedOSDsDown(o *op.Op, names []string, made []engine.Change) ([]string, error) {
	member, _, err := cephop.Node(o)
	if err != nil {
		return nil, err
	}
	if member == "" {
		return []string{"Ceph is not installed on any node"}, nil
	}
	osds, err := op.OfNode(o, member, pve.ReadOSDs)
	if err != nil {
		return nil, err
	}

	return op.OnNodes(o, names, func(o *op.Op, node string) ([]string, error) {
		n, _ := o.Spec.Node(node)
		have, err := findOSDs(o, n)
		if err != nil {
			return nil, err
		}

		ids := have.Present()
		for _, d := range have.Disks {
			for _, id := range d.OSDs() {
				if !slices.Contains(ids, int(id)) { // an OSD without LVM
					ids = append(ids, int(id))
				}
			}
		}
		if created, isAll := createdOSDs(have, made); isAll {
			ids = created
		}
		if len(ids) == 0 {
			return []string{node + " has no OSDs"}, nil
		}

		var problems []string
		for _, id := range ids {
			isUpAndIn := func(osd pve.OSD) bool { return osd.ID == id && osd.Up && osd.In }
			if !slices.ContainsFunc(osds, isUpAndIn) {
				problems = append(problems, fmt.Sprintf("%s on %s is not up and in", pve.OSDID(id), node))
			}
		}
		return problems, nil
	})
}

// createdOSDs returns the OSDs on the disks that the changes in made name. isAll is true if the node has no other changes, and at least one.
func createdOSDs(have nodedisk.FoundOSDs, made []engine.Change) (ids []int, isAll bool) {
	for _, c := range made {
		if c.Node != have.Node {
			continue
		}
		i := slices.IndexFunc(have.Disks, func(d pve.Disk) bool { return c.Path == "osd"+d.Dev })
		if i < 0 {
			return nil, false
		}
		for _, id := range have.Disks[i].OSDs() {
			ids = append(ids, int(id))
		}
		isAll = true
	}
	return ids, isAll
}

// lostOSDs returns the OSDs of a node whose disks have died, if they explain each entry of the cluster file that finds no disk.
func lostOSDs(o *op.Op, have nodedisk.FoundOSDs, choices []spec.DiskChoice) ([]int, error) {
	if !slices.ContainsFunc(choices, func(c spec.DiskChoice) bool { return c.Missing != "" }) {
		return nil, nil
	}
	reader, monitors, err := cephop.Node(o)
	if err != nil || len(monitors) == 0 {
		return nil, err
	}
	osds, err := op.OfNode(o, reader, pve.ReadOSDs)
	n, _ := o.Spec.Node(have.Node)
	return n.LostOSDs(have.Disks, osds), err
}

// noteLostDisk returns the line of the plan for an entry whose disk has died. It does not prevent other changes.
func noteLostDisk(node string, choice spec.DiskChoice, lost []int) engine.Change {
	return engine.Change{
		Node: node, Path: "osd/" + choice.OSD.String(), Action: engine.Noop, Differs: true,
		Text: choice.Missing + ", and Ceph has no disk for " + cephop.OSDNames(lost),
		Note: "use `quorate osd replace`, and correct the file",
	}
}
