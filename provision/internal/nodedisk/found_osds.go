package nodedisk

import (
	"errors"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// The disks of a node can have OSDs before quorate creates any. They are from a former cluster, or from this cluster if the node was
// installed again.

// CurrentOSDs reads the OSD map of this cluster. It is empty before Ceph has monitors.
func CurrentOSDs(o *op.Op) (ceph.OSDMap, error) {
	node, monitors, err := cephop.Node(o)
	if err != nil {
		return ceph.OSDMap{}, err
	}
	if len(monitors) > 0 {
		return cephop.Shell{Op: o, Node: node}.OSDMap()
	}

	// No node reports a monitor. That means "no Ceph yet" only if ceph.conf names no monitor either.
	m, err := o.Cluster()
	if err != nil {
		return ceph.OSDMap{}, err
	}
	text, err := o.ReadFile(m.Node, cephop.ConfPath)
	if err != nil {
		return ceph.OSDMap{}, err
	}
	conf, err := cephconf.Parse([]byte(text))
	if err != nil || conf["global"]["mon_host"] != "" {
		return ceph.OSDMap{}, errors.Join(err, errors.New("ceph.conf names monitors, but no node reports one, so it is not known "+
			"whether the OSDs on the disks belong to this cluster; check `ceph status`"))
	}
	return ceph.OSDMap{}, nil
}

// FoundOSDs has the disks of a node and the OSD map of this cluster, which shows whether an OSD on a disk belongs to this cluster.
type FoundOSDs struct {
	Inventory
	OSDs ceph.OSDMap
}

// FindOSDs finds out which OSDs on the disks of a node belong to this cluster. disks is the list from the API, which takes the ID of an OSD
// from the LVM tags of a volume, even if the OSD belongs to another cluster. In the result, the disk of such a foreign OSD is marked as
// used, but has no OSD.
func FindOSDs(o *op.Op, node string, disks []pve.Disk) (f FoundOSDs, err error) {
	f.Inventory = Inventory{Node: node, Disks: slices.Clone(disks)}

	// Proxmox VE lists an OSD only if the name of its volume begins with osd-.
	n, _ := o.Spec.Node(node)
	namesVolume := slices.ContainsFunc(n.OSDs, func(want spec.OSD) bool { return spec.LogicalVolume(want.Dev) != "" })
	if !namesVolume && !slices.ContainsFunc(disks, func(d pve.Disk) bool { return len(d.OSDs()) > 0 }) {
		return f, nil
	}

	// Read the volumes before the OSD map. A new OSD is in the map before it has volumes, so in this order an OSD that is being created is
	// not mistaken for one of another cluster.
	if f.Volumes, err = nodes.ReadOSDVolumes(o.Ctx, o.Nodes.Shell(node)); err != nil {
		return f, err
	}
	if f.OSDs, err = CurrentOSDs(o); err != nil {
		return f, err
	}

	for i, d := range f.Disks {
		if len(d.OSDs()) > 0 && !f.hasOwnOSD(d) {
			f.Disks[i] = d.WithForeignOSD()
		}
	}
	return f, nil
}

// hasOwnOSD returns whether a disk has data of an OSD of this cluster, even if that is only its DB.
func (f FoundOSDs) hasOwnOSD(d pve.Disk) bool {
	volumes := f.VolumesOn(d)
	if len(volumes) == 0 { // an OSD that is older than ceph-volume has a mounted partition and no LVM volume
		return slices.ContainsFunc(d.OSDs(), func(id int64) bool { _, exists := f.OSDs.OSD(int(id)); return exists })
	}
	return slices.ContainsFunc(volumes, func(v nodes.OSDVolume) bool { _, ours := f.OSDs.WithUUID(v.UUID); return ours })
}

// HasOSDOnVolume returns whether the logical volume at a path has the data of an OSD of this cluster.
func (f FoundOSDs) HasOSDOnVolume(path string) bool {
	return slices.ContainsFunc(f.Volumes, func(v nodes.OSDVolume) bool {
		_, ours := f.OSDs.WithUUID(v.UUID)
		return ours && v.Kind == "block" && spec.LogicalVolume(v.Path) == spec.LogicalVolume(path)
	})
}

// Present returns the OSDs of this cluster whose data is on the disks.
func (f FoundOSDs) Present() []int {
	var ids []int
	for _, v := range f.Volumes {
		if osd, ours := f.OSDs.WithUUID(v.UUID); ours && v.Kind == "block" {
			ids = append(ids, osd.ID)
		}
	}
	return ids
}

// PlanActivation plans to start the OSDs of this cluster on a node that was installed again. It skips an OSD that has been activated on the
// new installation already, and was stopped later.
func PlanActivation(o *op.Op, f FoundOSDs) ([]engine.Change, error) {
	var down []nodes.OSDVolume
	var paths []string
	for _, v := range f.Volumes {
		osd, ours := f.OSDs.WithUUID(v.UUID)
		if !ours || v.Kind != "block" {
			continue
		}
		hasNeverStarted := slices.Contains(osd.State, "new")
		if !bool(osd.Up) && !hasNeverStarted {
			down = append(down, v)
			paths = append(paths, "/var/lib/ceph/osd/ceph-"+strconv.Itoa(v.OSD)+"/whoami")
		}
	}

	// The activation of an OSD creates the file whoami in its directory. So if this file exists, the OSD was activated on this
	// installation.
	activated, err := nodes.PathsExist(o.Ctx, o.Nodes.Shell(f.Node), paths...)
	if err != nil {
		return nil, err
	}

	var changes []engine.Change
	for i, v := range down {
		if activated[i] {
			continue
		}
		changes = append(changes, engine.Change{
			Node: f.Node, Text: "start " + cephop.OSDName(v.OSD) + " with the data on its disk", Path: cephop.OSDName(v.OSD), From: v.UUID, To: "up",
			Action: engine.Update, Risk: engine.Low,
			Do: o.Do(func(o *op.Op) error {
				if err := linkCephConf(o, f.Node); err != nil {
					return err
				}
				return o.Run(f.Node, nodes.ActivateOSD(v.OSD, v.UUID))
			}),
		})
	}
	return changes, nil
}

// linkCephConf creates the link from /etc/ceph/ceph.conf to /etc/pve/ceph.conf if it is missing. Proxmox VE creates this link only with the
// first daemon that it creates on a node, and not when an existing OSD is activated.
func linkCephConf(o *op.Op, node string) error {
	found, err := o.Existing(node, nodes.CephConfigFile)
	if err != nil || len(found) > 0 {
		return err
	}
	return o.Run(node, nodes.LinkCephConfig())
}
