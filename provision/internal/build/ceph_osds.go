package build

import (
	"fmt"
	"slices"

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
		Plan:    e.PlanEach(nodesWithOSDs(e), planOSDs),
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

	// Choose notes the selected disks in taken, so that two entries of the cluster file do not get the same disk.
	taken := map[string]bool{}
	n, _ := o.Spec.Node(node)
	for _, want := range n.OSDs {
		found, missing := want.Choose(have.Disks, taken)
		if missing != "" {
			c := engine.Change{Node: node, Text: "create an OSD on " + want.String(), Path: "osd/" + want.String(), To: "an OSD"}
			changes = append(changes, op.Forbidden(c, missing))
		}
		for _, d := range found {
			changes = append(changes, planOSD(o.Env, have.Inventory, d, want)...)
		}
	}
	return changes, nil
}

// planOSD plans an OSD on the disk d, or nothing if d has one. A disk that is not empty is erased only if the cluster file has `wipe: true`
// and --allow-wipe is set.
func planOSD(e *op.Env, disks nodedisk.Inventory, d pve.Disk, want spec.OSD) []engine.Change {
	node := disks.Node
	c := engine.Change{Node: node, Path: "osd" + d.Dev, From: "empty", To: "an OSD", Action: engine.Create, Risk: engine.Medium}
	name := d.Dev
	if d.Model != "" {
		c.To += fmt.Sprintf(" on %d GB %s", d.Size.V/1e9, d.Model)
		name += fmt.Sprintf(" (%d GB %s)", d.Size.V/1e9, d.Model)
	}
	c.Text = "create an OSD on " + name
	c.Summary = "create an OSD on " + d.Dev
	if !d.Empty() {
		c.From = "used: " + string(d.Used)
	}

	wipe := false
	switch {
	case len(d.OSDs()) > 0:
		return nil
	case d.Empty(): // the OSD can be created without erasing the disk
	case d.OfSystem():
		c = op.Forbidden(c, "the operating system uses this disk; use another disk")
	case want.Wipe && e.AllowWipe:
		wipe = true
		c.Risk = engine.High
		c.Note = "all data on the disk is destroyed"
		c.Text = "erase " + name + " and create an OSD on it"
		c.Summary = "erase " + d.Dev
	case d.MayBeInUse() && !want.Wipe:
		c = op.Forbidden(c, "the disk is not empty ("+string(d.Used)+"), and may be in use; use another disk, or check it with `lsblk`, `pvs` and `zpool status`")
	default:
		c = op.Forbidden(c, "the disk is not empty ("+string(d.Used)+"); if nothing needs its data, erase it with wipe: true in the file and --allow-wipe")
	}

	c.Do = e.Do(func(o *op.Op) (err error) {
		dev := d.Dev
		if wipe {
			if dev, err = nodedisk.Erase(o, node, disks.StableName(d)); err != nil {
				return err
			}
		}
		return createOSD(o, node, dev, want)
	})
	return []engine.Change{c}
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
