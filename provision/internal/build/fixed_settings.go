package build

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// FixedSettings returns the step that compares the settings which apply uses only when it creates something. It changes nothing.
func FixedSettings(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "fixed-settings",
		Title:  "settings that apply does not change",
		Unused: len(e.Names()) == 0,
		Plan:   e.Plan(planFixedSettings),
	}
}

func planFixedSettings(o *op.Op) (notes []engine.Change, err error) {
	m, err := o.Cluster()
	if err != nil || m.Name != o.Name() {
		return nil, err
	}

	for _, compare := range []func(*op.Op) ([]engine.Change, error){noteRelease, noteTotem, notePools, noteDBs} {
		found, err := compare(o)
		if err != nil {
			return nil, err
		}
		notes = append(notes, found...)
	}
	return notes, nil
}

// difference returns a note on something that differs from the cluster file. advice says how to change it by hand.
func difference(path, advice, format string, args ...any) engine.Change {
	return engine.Change{Path: path, Action: engine.Noop, Differs: true, Text: fmt.Sprintf(format, args...), Note: advice + ", or correct the file"}
}

// noteRelease compares the major release of Proxmox VE.
func noteRelease(o *op.Op) ([]engine.Change, error) {
	want := o.Want().PVE.Major
	if !isGiven(o.Env, want, "spec.pve.major") {
		return nil, nil
	}
	return op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]engine.Change, error) {
		major, _, err := o.PVERelease(node)
		if err != nil || major == want {
			return nil, err
		}
		return []engine.Change{difference("release/"+node, "follow the upgrade guide of Proxmox VE", "%s has Proxmox VE %d and not %d", node, major, want)}, nil
	})
}

// noteTotem compares the token coefficient and the priorities of the corosync links.
func noteTotem(o *op.Op) (notes []engine.Change, err error) {
	const advice = "edit /etc/pve/corosync.conf and increase config_version"
	totem, err := op.From(o, "", pve.ReadTotem)
	if err != nil {
		return nil, err
	}
	major, minor, err := o.PVERelease(o.Member)
	if err != nil {
		return nil, err
	}

	want := o.Want().Corosync.TokenCoefficient
	canHaveIt := totem.Coefficient.Known || isAtLeastPVE91(major, minor) // an older release creates the cluster without it
	if want > 0 && canHaveIt && totem.Coefficient.V != int64(want) {
		notes = append(notes, difference("corosync/token_coefficient", advice, "corosync does not have the token_coefficient %d", want))
	}

	for _, l := range o.Spec.Links() {
		is := totem.Links[strconv.Itoa(l.Number)].Priority.V
		if l.Priority > 0 && is != int64(l.Priority) {
			at := fmt.Sprintf("corosync/link%d/priority", l.Number)
			notes = append(notes, difference(at, advice, "corosync link %d has the priority %d and not %d", l.Number, is, l.Priority))
		}
	}
	return notes, nil
}

// notePools compares the erasure codes, and the pools that Proxmox VE creates beside an erasure-coded pool or for a file system.
func notePools(o *op.Op) (notes []engine.Change, err error) {
	want := o.Want().Ceph
	if len(want.Pools)+len(want.Filesystems) == 0 {
		return nil, nil
	}
	pools, err := cephop.Read[[]pve.Pool](o, "pool")
	if err != nil {
		return nil, err
	}

	for i, p := range want.Pools {
		data, exists := findPool(pools, p)
		if p.Erasure == nil || !exists {
			continue
		}
		code, err := noteErasureCode(o, p, data)
		if err != nil {
			return nil, err
		}
		notes = append(notes, code...)

		if meta, exists := findPool(pools, spec.Pool{Name: p.Name + "-metadata"}); exists {
			at := fmt.Sprintf("spec.ceph.pools[%d]", i)
			notes = append(notes, notePoolValue(o.Env, meta.Name, "size", meta.Size, p.Size, at+".size")...)
			notes = append(notes, notePoolValue(o.Env, meta.Name, "min_size", meta.MinSize, p.MinSize, at+".minSize")...)
		}
	}

	for i, f := range want.Filesystems {
		if data, exists := findPool(pools, spec.Pool{Name: f.Name + "_data"}); exists && data.Autoscale != "on" {
			notes = append(notes, notePoolValue(o.Env, data.Name, "pg_num", data.PGNum, f.PGNum, fmt.Sprintf("spec.ceph.filesystems[%d].pgNum", i))...)
		}
	}
	return notes, nil
}

// notePoolValue compares one setting of a pool. at is the path of want in the cluster file.
func notePoolValue(e *op.Env, pool, field string, is, want int, at string) []engine.Change {
	if is == want || !isGiven(e, want, "%s", at) {
		return nil
	}
	advice := fmt.Sprintf("run `pveceph pool set %s --%s %d`", pool, field, want)
	return []engine.Change{difference("pool/"+pool+"/"+field, advice, "pool %s has %s %d and not %d", pool, field, is, want)}
}

// noteErasureCode compares the code of a pool. Its size is k+m, and only Ceph itself shows k.
func noteErasureCode(o *op.Op, want spec.Pool, is pve.Pool) ([]engine.Change, error) {
	node, err := cephop.NeedNode(o)
	if err != nil {
		return nil, err
	}
	chunks, err := nodes.ReadDataChunks(o.Ctx, o.Nodes.Shell(node))
	if err := o.SkipUnreadable(err, "k and m of erasure codes, except for their sum"); err != nil {
		return nil, err
	}

	k, isKnown := chunks[is.Name]
	if is.Size == want.Places() && (!isKnown || k == want.Erasure.K) {
		return nil, nil
	}
	return []engine.Change{difference("pool/"+want.Name+"/erasure", "move its data to a new pool",
		"pool %s does not have the erasure code %d+%d", want.Name, want.Erasure.K, want.Erasure.M)}, nil
}

// noteDBs compares the device and the size of each separate DB. The step ceph-osds notes an OSD that has none.
func noteDBs(o *op.Op) ([]engine.Change, error) {
	var names []string
	for _, n := range o.Want().Nodes {
		if slices.ContainsFunc(n.OSDs, func(osd spec.OSD) bool { return osd.DB != "" }) {
			names = append(names, n.Name)
		}
	}
	if len(names) == 0 {
		return nil, nil
	}

	reader, monitors, err := cephop.Node(o)
	if err != nil || len(monitors) == 0 {
		return nil, err
	}
	stores, err := nodes.ReadOSDMetadata(o.Ctx, o.Nodes.Shell(reader))
	if err != nil {
		return nil, o.SkipUnreadable(err, "db and dbSize of the OSDs")
	}

	return op.OnNodes(o, names, func(o *op.Op, node string) (notes []engine.Change, err error) {
		n, _ := o.Spec.Node(node)
		have, err := findOSDs(o, n)
		if err != nil {
			return nil, err
		}
		choices := n.ChooseDisks(have.Disks)
		if have.Disks, err = nodedisk.AddPartitions(o, node, have.Disks); err != nil { // a DB can be on one
			return nil, err
		}

		for _, choice := range choices {
			for _, d := range choice.Disks {
				for _, id := range d.OSDs() {
					notes = append(notes, noteDB(have, stores[int(id)], choice.OSD)...)
				}
			}
		}
		return notes, nil
	})
}

// noteDB compares the DB of one OSD with its entry in the cluster file.
func noteDB(have nodedisk.FoundOSDs, is nodes.OSDMetadata, want spec.OSD) (notes []engine.Change) {
	if want.DB == "" || is.HasDB != "1" {
		return nil
	}
	const advice = "replace the OSD"
	name := cephop.OSDName(is.ID)

	// Ceph names the whole disk, also for a DB on a partition.
	disk, isListed := spec.FindDisk(have.Disks, want.DB)
	isOnDisk := isListed && slices.Contains(strings.Split(is.DBDisks, ","), path.Base(cmp.Or(disk.Parent, disk.Dev)))
	if !isOnDisk && spec.LogicalVolume(want.DB) == "" {
		notes = append(notes, difference(name+"/db", advice, "%s on %s has its DB on %s and not on %s", name, have.Node, is.DBDisks, want.DB))
	}

	// Proxmox VE rounds the size, and an encrypted volume has a header.
	const tolerance = 1 << 30
	if gap := int64(want.DBSize) - is.DBBytes.V; want.DBSize > 0 && max(gap, -gap) >= tolerance {
		notes = append(notes, difference(name+"/dbSize", advice, "%s on %s has a DB of %.0f GiB and not of %s",
			name, have.Node, float64(is.DBBytes.V)/(1<<30), want.DBSize))
	}
	return notes
}
