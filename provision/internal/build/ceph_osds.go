package build

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/quorate/quorate/internal/operation"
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

func listDisks(o *op.Op, node string) ([]pve.Disk, error) {
	return op.Read[[]pve.Disk](o, node, "/nodes/"+node+"/disks/list")
}

func planOSDs(o *op.Op, node string) ([]engine.Change, error) {
	disks, err := listDisks(o, node)
	if err != nil {
		return nil, err
	}
	have, err := nodedisk.FindOSDs(o, node, disks)
	if err != nil {
		return nil, err
	}

	changes, err := nodedisk.PlanActivation(o, have)
	if err != nil {
		return nil, err
	}

	n, _ := o.Spec.Node(node)
	if lacksOSDs(n.OSDs, have.Disks) {
		if err := probeUnlessBusy(o, &have.Inventory); err != nil {
			return nil, err
		}
	}

	// Choose notes the selected disks in taken, so that two entries of the cluster file do not get the same disk.
	taken := map[string]bool{}
	for _, want := range n.OSDs {
		found, missing := want.Choose(have.Disks, taken)
		if missing != "" {
			c := engine.Change{Node: node, Text: "create an OSD on " + want.String(), Path: "osd/" + want.String(), To: "an OSD"}
			changes = append(changes, op.Forbidden(c, missing))
		}
		for _, d := range found {
			if len(d.OSDs()) > 0 {
				continue
			}
			c, err := planOSD(o, node, d, want)
			if err != nil {
				return nil, err
			}
			changes = append(changes, c)
		}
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

// lacksOSDs returns whether the entries of the cluster file select a disk that has no OSD yet.
func lacksOSDs(entries []spec.OSD, disks []pve.Disk) bool {
	taken := map[string]bool{}
	for _, want := range entries {
		found, _ := want.Choose(disks, taken)
		if slices.ContainsFunc(found, func(d pve.Disk) bool { return len(d.OSDs()) == 0 }) {
			return true
		}
	}
	return false
}

// planOSD plans an OSD on the disk d, which has none.
func planOSD(o *op.Op, node string, d pve.Disk, want spec.OSD) (engine.Change, error) {
	c := engine.Change{Node: node, Path: "osd" + d.Dev, From: "empty", To: "an OSD", Action: engine.Create, Risk: engine.Medium}
	name := d.Dev
	if d.Model != "" {
		c.To += fmt.Sprintf(" on %d GB %s", d.Size.V/1e9, d.Model)
		name += fmt.Sprintf(" (%d GB %s)", d.Size.V/1e9, d.Model)
	}
	c.Text = "create an OSD on " + name
	c.Summary = "create an OSD on " + d.Dev

	if why, err := whyNoDB(o, node, want); err != nil || len(why) > 0 {
		return op.Refused(c, why), err
	}

	prepare := func(o *op.Op) error { return nodedisk.CheckEmpty(o, node, d) }
	if !d.Empty() {
		erasure, err := nodedisk.ReadErasure(o, node, d)
		if err != nil {
			return c, err
		}
		c.From = "used: " + string(d.Used)
		if why := cmp.Or(erasure.WhyNot().String(), whyNotAllowed(d, want.Wipe, o.AllowWipe)); why != "" {
			return op.Forbidden(c, why), nil
		}

		prepare = erasure.Erase
		c.From += "; disk " + erasure.Name // so that the plan does not match if a similar disk gets the device name
		c.Risk = engine.High
		c.ErasesDisk = true
		c.Note = fmt.Sprintf("all data on the disk is destroyed: %s on %s", d.Used, erasure.Name)
		c.Text = "erase " + name + " and create an OSD on it"
		c.Summary = "erase " + d.Dev
	}

	c.Do = o.Do(func(o *op.Op) error {
		if why, err := whyNoDB(o, node, want); err != nil || len(why) > 0 {
			return cmp.Or(err, op.ErrorOf(why))
		}
		if err := prepare(o); err != nil {
			return err
		}
		return createOSD(o, node, d.Dev, want)
	})
	return c, nil
}

// whyNotAllowed returns the refusal of a disk that is not empty, or "" if the cluster file has `wipe: true` and
// --allow-wipe is set.
func whyNotAllowed(d pve.Disk, inFile, byFlag bool) string {
	notEmpty := "the disk is not empty (" + string(d.Used) + ")"
	switch {
	case inFile && byFlag:
		return ""
	case inFile:
		return notEmpty + "; if nothing needs its data, erase it with `quorate provision apply --allow-wipe`"
	case d.MayBeInUse():
		return notEmpty + ", and may be in use; use another disk, or check it with `lsblk`, `pvs` and `zpool status`"
	}
	return notEmpty + "; if nothing needs its data, erase it with wipe: true in the file and apply --allow-wipe"
}

func whyNoDB(o *op.Op, node string, want spec.OSD) (operation.Reasons, error) {
	if want.DB == "" {
		return nil, nil
	}
	return nodedisk.WhyNoDB(o, node, want.DB)
}

func createOSD(o *op.Op, node, dev string, want spec.OSD) error {
	p := pve.Params{"dev": dev}
	op.AddOptional(p, "db_dev", want.DB)
	op.AddOptional(p, "db_dev_size", float64(want.DBSize)/(1<<30)) // the API takes GiB
	op.AddOptional(p, "crush-device-class", want.DeviceClass)
	op.AddOptional(p, "encrypted", want.Encrypted)
	return o.Start(node, "POST", "/nodes/"+node+"/ceph/osd", p)
}

// osdsDown lists the OSDs that are not up and in, and nodes that should have OSDs and have none.
func osdsDown(o *op.Op) ([]string, error) {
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

	return op.OnNodes(o, nodesWithOSDs(o.Env), func(o *op.Op, node string) ([]string, error) {
		disks, err := listDisks(o, node)
		if err != nil {
			return nil, err
		}
		have, err := nodedisk.FindOSDs(o, node, disks)
		if err != nil {
			return nil, err
		}

		var ids []int64
		for _, d := range have.Disks {
			ids = append(ids, d.OSDs()...)
		}
		if len(ids) == 0 {
			return []string{node + " has no OSDs"}, nil
		}

		var problems []string
		for _, id := range ids {
			isUpAndIn := func(osd pve.OSD) bool { return int64(osd.ID) == id && osd.Up && osd.In }
			if !slices.ContainsFunc(osds, isUpAndIn) {
				problems = append(problems, fmt.Sprintf("%s on %s is not up and in", pve.OSDID(id), node))
			}
		}
		return problems, nil
	})
}
