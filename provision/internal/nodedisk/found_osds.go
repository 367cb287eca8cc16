package nodedisk

import (
	"errors"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// OSDs that are on the disks of a node before quorate has created any: those of a former cluster, and those of this cluster after a
// new installation of the node.

// currentOSDs reads the OSD map of this cluster. It is empty before Ceph has monitors.
func currentOSDs(o *op.Op) (ceph.OSDMap, error) {
	node, monitors, err := cephop.Node(o)
	if err != nil {
		return ceph.OSDMap{}, err
	}
	if len(monitors) > 0 {
		return cephop.Shell{Op: o, Node: node}.OSDMap()
	}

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

// FoundOSDs are the disks of a node, with the OSDs that this Ceph has on them.
type FoundOSDs struct {
	Inventory
	OSDs ceph.OSDMap
}

// FindOSDs completes the disks of the API. That takes the ID of an OSD from the tags of a volume, whatever cluster it belongs to. A
// disk with the OSD of another cluster is returned as one that is only used.
func FindOSDs(o *op.Op, node string, disks []pve.Disk) (f FoundOSDs, err error) {
	f.Inventory = Inventory{Node: node, Disks: slices.Clone(disks)}
	if !slices.ContainsFunc(disks, func(d pve.Disk) bool { return len(d.OSDs()) > 0 }) {
		return f, nil
	}

	// The volumes first: an OSD that is being created is in the map before it has volumes.
	if f.Volumes, err = nodes.ReadOSDVolumes(o.Ctx, o.Nodes.Shell(node)); err != nil {
		return f, err
	}
	if f.OSDs, err = currentOSDs(o); err != nil {
		return f, err
	}

	for i, d := range f.Disks {
		if len(d.OSDs()) > 0 && !f.hasOwnOSD(d) {
			f.Disks[i] = d.WithForeignOSD()
		}
	}
	return f, nil
}

// hasOwnOSD returns whether this Ceph has data on a disk, also if it is only a DB.
func (f FoundOSDs) hasOwnOSD(d pve.Disk) bool {
	volumes := f.VolumesOn(d)
	if len(volumes) == 0 { // an OSD from before ceph-volume, which has a mounted partition
		return slices.ContainsFunc(d.OSDs(), func(id int64) bool { _, exists := f.OSDs.OSD(int(id)); return exists })
	}
	return slices.ContainsFunc(volumes, func(v nodes.OSDVolume) bool { _, ours := f.OSDs.WithUUID(v.UUID); return ours })
}

// Present returns the OSDs of this Ceph whose data is on the disks.
func (f FoundOSDs) Present() []int {
	var ids []int
	for _, v := range f.Volumes {
		if osd, ours := f.OSDs.WithUUID(v.UUID); ours && v.Kind == "block" {
			ids = append(ids, osd.ID)
		}
	}
	return ids
}

// Erase erases a disk that has no data of this Ceph. It returns the name that the disk has now.
func Erase(o *op.Op, node, name string) (dev string, err error) {
	var f FoundOSDs
	if f.Inventory, err = Read(o, node); err != nil {
		return "", err
	}
	d, why := f.Named(name)
	if len(why) > 0 {
		return "", op.ErrorOf(why)
	}

	// The stable name of the disk must still be the planned one. For example, if two disks had the same serial number and the planned
	// one was pulled, the name can lead to the other. A disk has several links, so two different links are no such sign.
	currentName := f.StableName(d)
	bothAreLinks := isLink(currentName) && isLink(name)
	if currentName != name && !bothAreLinks {
		return "", op.Advise(errors.New("the disks have changed since the plan, so "+name+" is not erased"), node, "run the command again")
	}

	volumes := f.VolumesOn(d)
	if len(volumes) == 0 {
		return d.Dev, o.Start(node, "PUT", "/nodes/"+node+"/disks/wipedisk", pve.Params{"disk": d.Dev})
	}

	// The API refuses a disk with active volumes, so ceph-volume erases a disk that has the volumes of an OSD.
	if f.OSDs, err = currentOSDs(o); err != nil {
		return "", err
	}
	if f.hasOwnOSD(d) || slices.ContainsFunc(volumes, func(v nodes.OSDVolume) bool { return v.Open }) {
		return "", op.Advise(errors.New("an OSD uses the disk "+Text(d)), node, "use another disk")
	}
	if why := f.whyNotErased(d); len(why) > 0 {
		return "", op.Advise(op.ErrorOf(why), node, "use another disk")
	}

	return d.Dev, o.Run(node, nodes.EraseDisk(d.Dev))
}

// whyNotErased returns why ceph-volume could damage more than the OSDs of another cluster on a disk.
func (f FoundOSDs) whyNotErased(d pve.Disk) operation.Reasons {
	if d.OfSystem() {
		return operation.Because(diskOfSystem, "the disk %s is used by the operating system", Text(d))
	}
	for _, v := range f.VolumesOn(d) {
		if partition, _ := v.On(d.Dev); partition != "" {
			return operation.Because(osdOnPartition, "the disk %s has an OSD on a partition, so its other partitions can have other data",
				Text(d))
		}
		// ceph-volume unmounts the directory of the OSD with this ID, whatever cluster that belongs to.
		if slices.ContainsFunc(f.Volumes, func(other nodes.OSDVolume) bool { return other.OSD == v.OSD && other.Open }) {
			return operation.Because(osdIDInUse, "the disk %s has %s of another cluster, and an OSD with this ID runs on the node",
				Text(d), cephop.OSDName(v.OSD))
		}
	}
	return nil
}

// PlanActivation starts the OSDs of this Ceph that a node has not run since its installation. An OSD that was only stopped stays so.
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

	// The activation of an OSD creates its file whoami.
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

// linkCephConf makes the link that Proxmox VE makes only with the first daemon that it creates on a node.
func linkCephConf(o *op.Op, node string) error {
	found, err := o.Existing(node, nodes.CephConfigFile)
	if err != nil || len(found) > 0 {
		return err
	}
	return o.Run(node, nodes.LinkCephConfig())
}
