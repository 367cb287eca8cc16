package nodedisk

import (
	"errors"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// An Erasure has the facts that decide whether a disk can be erased. The plan and the change use the same checks.
type Erasure struct {
	Name string // see Inventory.StableName

	disk     pve.Disk
	found    FoundOSDs
	physical []nodes.PhysicalVolume
	probe    nodes.DiskProbe
}

// ReadErasure reads the present facts about a disk from an earlier list. It fails if another disk has its name now.
func ReadErasure(o *op.Op, node string, disk pve.Disk) (e Erasure, err error) {
	if e.found.Inventory, err = Read(o, node); err != nil {
		return e, err
	}
	if e.disk, err = e.found.findAgain(o, disk); err != nil {
		return e, err
	}
	e.Name = e.found.StableName(e.found.wholeDisk(e.disk))
	if e.disk.Parent != "" {
		e.Name += ", partition " + e.disk.PartitionNumber()
	}

	if e.physical, err = nodes.ReadPhysicalVolumes(o.Ctx, o.Nodes.Shell(node)); err != nil {
		return e, err
	}
	if e.probe, err = probe(o, node, disk.Dev); err != nil {
		return e, err
	}
	if e.disk.Parent != "" { // an encrypted DB is known only by the UUID of its partition, which is in the table of the disk
		table, err := probe(o, node, e.disk.Parent)
		if err != nil {
			return e, err
		}
		e.probe.Partitions = table.Partitions
	}

	if len(e.osdUUIDs()) > 0 {
		e.found.OSDs, err = CurrentOSDs(o)
	}
	return e, err
}

// Erase reads the facts again, and erases the disk if it is still the same one and nothing uses it.
func (e Erasure) Erase(o *op.Op) error {
	node, dev := e.found.Node, e.disk.Dev
	now, err := ReadErasure(o, node, e.disk)
	if err != nil {
		return err
	}
	if now.Name != e.Name {
		err := errors.New("the disks have changed since the plan, so " + dev + " is not erased")
		return op.Advise(err, node, "run the command again")
	}
	if why := now.WhyNot(); len(why) > 0 {
		return op.ErrorOf(why)
	}

	if len(now.found.VolumesOn(now.disk)) > 0 { // the API refuses a disk with active volumes
		return Zap(o, node, nodes.EraseDisk(dev), dev)
	}
	return o.Start(node, "PUT", "/nodes/"+node+"/disks/wipedisk", pve.Params{"disk": dev})
}

// Zap runs a command of ceph-volume that erases volumes, and lets udev read their devices again. udev can miss the last
// write, and Proxmox VE would then refuse the empty device as a member of LVM.
func Zap(o *op.Op, node string, erase nodes.Command, devices ...string) error {
	if err := o.Run(node, erase); err != nil {
		return err
	}
	for _, device := range devices {
		err := o.Run(node, nodes.Change("timeout", "60", "udevadm", "trigger", "--settle", device))
		if err != nil && !op.CommandFailed(err) { // the command fails for a device that is gone
			return err
		}
	}
	return nil
}

// osdUUIDs returns the OSDs of any cluster that have their data, DB or WAL on the disk, with or without LVM.
func (e Erasure) osdUUIDs() []string {
	uuids := slices.Clone(e.probe.OSDs)
	isPartitionOfDisk := func(uuid string) bool { return slices.Contains(e.probe.Partitions, uuid) }
	for _, v := range e.found.Volumes {
		if _, on := v.On(e.disk.Dev); on || slices.ContainsFunc(v.DBUUIDs, isPartitionOfDisk) {
			uuids = append(uuids, v.UUID)
		}
	}
	return uuids
}

// WhyNot returns why the disk must not be erased, even if the user has asked for it.
func (e Erasure) WhyNot() operation.Reasons {
	for _, check := range []func() operation.Reasons{e.whyInUse, e.whyGroupStays, e.whyNotZapped} {
		if why := check(); len(why) > 0 {
			return op.Reworded(why, "", "; use another disk")
		}
	}
	return e.whyGroupIsRemovedByHand()
}

func (e Erasure) whyInUse() operation.Reasons {
	for _, uuid := range e.osdUUIDs() {
		if osd, ours := e.found.OSDs.WithUUID(uuid); ours {
			return operation.Because(diskInUse, "%s of this cluster uses this disk", cephop.OSDName(osd.ID))
		}
	}

	// LVM and the kernel show the uses of a disk with two paths on only one of them.
	whole := e.found.wholeDisk(e.disk)
	for _, other := range e.found.Disks {
		isSameDisk := wwnLink(other) != "" && other.WWN == whole.WWN && other.Serial == whole.Serial
		if isSameDisk && other.Dev != whole.Dev {
			return operation.Because(DiskNameNotUnique, "%s is a second path to this disk", other.Dev)
		}
	}

	// The volumes of a former cluster claim their disk too, because LVM activates them at each boot.
	volumes := e.found.VolumesOn(e.disk)
	switch {
	case e.disk.OfSystem():
		return operation.Because(diskOfSystem, "the operating system uses this disk")
	case userOf(e.probe) != "":
		return operation.Because(diskInUse, "%s uses this disk", userOf(e.probe))
	case slices.ContainsFunc(volumes, func(v nodes.OSDVolume) bool { return v.Open }):
		return operation.Because(diskInUse, "the volume of an OSD on this disk is open")
	case e.probe.Claimed && len(volumes) == 0:
		return operation.Because(diskInUse, "the disk is in use (%s), see `lsblk %s` and `zpool status`", e.disk.Used, e.disk.Dev)
	case e.probe.Unreadable:
		return operation.Because(diskUnreadable, "the disk cannot be read, so its content is unknown")
	}
	return nil
}

// whyGroupStays returns a reason if a volume group on the disk has more than OSDs, or is on other disks too. Such a
// group can be in use without a claim on the disk: Proxmox VE deactivates the volumes of a stopped guest.
func (e Erasure) whyGroupStays() operation.Reasons {
	for _, p := range e.physical {
		if p.Group == "" || !p.On(e.disk.Dev) {
			continue
		}
		for _, other := range e.physical {
			if other.Group == p.Group && !other.On(e.disk.Dev) {
				return operation.Because(diskInUse, "the volume group %s is on this disk and on %s", p.Group, other.Device)
			}
		}
		if p.Volumes > 0 && !e.found.hasOnlyOSDs(p) {
			return operation.Because(diskInUse, "the volume group %s on this disk has volumes that belong to no OSD", p.Group)
		}
	}
	return nil
}

// whyNotZapped returns a reason if ceph-volume could damage more than the OSD volumes on the disk.
func (e Erasure) whyNotZapped() operation.Reasons {
	for _, v := range e.found.VolumesOn(e.disk) {
		if partition, _ := v.On(e.disk.Dev); partition != "" {
			return operation.Because(osdOnPartition, "the disk has an OSD on a partition, so its other partitions can have other data")
		}
	}
	return nil
}

// whyGroupIsRemovedByHand returns a reason if ceph-volume would unmount a running OSD, or delete the partition that it is to erase. Its
// advice is safe only after the other checks.
func (e Erasure) whyGroupIsRemovedByHand() operation.Reasons {
	group := Uses{Physical: e.physical}.PhysicalVolume(e.disk.Dev).Group
	for _, v := range e.found.VolumesOn(e.disk) {
		if e.found.SharesID(v) {
			return operation.Because(osdIDInUse, "the disk has %s of another Ceph cluster, and an OSD with this ID runs on the node; "+
				"if nothing needs the old data, run `vgremove %s` on %s and apply again", cephop.OSDName(v.OSD), group, e.found.Node)
		}
		if e.disk.Parent != "" {
			return operation.Because(osdOnPartition, "the partition has %s of another Ceph cluster; "+
				"if nothing needs the old data, run `vgremove %s` on %s and apply again", cephop.OSDName(v.OSD), group, e.found.Node)
		}
	}
	return nil
}
