package repair

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
)

// A dbDevice is the separate DB or WAL of the old OSD.
type dbDevice struct {
	osdDevice
	kind   string  // db or wal
	minGiB float64 // the smallest size that Proxmox VE accepts
}

// newGiB returns the size in GiB to request for the new OSD: the old size, rounded down to two decimals, but at least minGiB.
func (d dbDevice) newGiB() float64 {
	gib := float64(d.Bytes) / (1 << 30)
	return max(math.Floor(gib*100)/100, d.minGiB)
}

func (r osdRecord) dbDevices() []dbDevice {
	var all []dbDevice
	if r.DB != nil {
		all = append(all, dbDevice{osdDevice: *r.DB, kind: "db", minGiB: 1})
	}
	if r.WAL != nil {
		all = append(all, dbDevice{osdDevice: *r.WAL, kind: "wal", minGiB: 0.5})
	}
	return all
}

// isOnDBDisk returns whether d is on the same disk as the old OSD's DB. Equal device names are not enough. If a disk was gone when the
// record was made, Dev is its former name, and another disk may have got that name since. So the names count only if both disks were gone,
// or both were present. A disk that was gone has an empty Name.
func (r osdRecord) isOnDBDisk(d dbDevice) bool {
	if r.DB == nil {
		return false
	}
	isGone := d.Name == ""
	dbIsGone := r.DB.Name == ""
	return d.Dev == r.DB.Dev && isGone == dbIsGone
}

// A dbPlace is where the new OSD gets its DB or its WAL.
type dbPlace struct {
	old       dbDevice
	disk      pve.Disk
	partition string
	missing   operation.Reasons // why the disk was not found
}

func (p dbPlace) device() string { return p.disk.Dev + p.partition }

// dbPlaces returns where the new OSD gets its DB and its WAL: where the old OSD had them, or on the disk of --db-disk. The checks and the
// API request both use this function, so they cannot disagree.
func (r *OSDReplacement) dbPlaces(record osdRecord, disks nodedisk.Inventory) []dbPlace {
	var places []dbPlace
	for _, old := range record.dbDevices() {
		place := dbPlace{old: old}
		if r.DBDisk != "" && record.isOnDBDisk(old) {
			place.disk, place.missing = disks.Named(r.DBDisk)
		} else {
			place.disk, place.missing = disks.Named(old.Name)
			place.partition = old.Partition
		}
		// Proxmox VE refuses the same device for the DB and the WAL. The WAL is then left out, and Ceph keeps it inside the DB.
		if len(places) == 0 || places[0].device() != place.device() {
			places = append(places, place)
		}
	}
	return places
}

const nameAnotherDBDisk = "name another disk with --db-disk, and the new disk with --disk"

// whyNoDB returns why Proxmox VE would not create the DB or the WAL of the new OSD.
func (r *OSDReplacement) whyNoDB(v osdView) operation.Reasons {
	for _, place := range r.dbPlaces(v.osdRecord, v.disks) {
		if len(place.missing) > 0 { // the user may put in the missing disk later, together with the new data disk
			continue
		}
		advice := nameAnotherDBDisk
		if !v.isOnDBDisk(place.old) {
			advice = r.manualSteps()
		}
		if why := v.whyNoVolume(place); len(why) > 0 {
			return op.Reworded(why, "the new OSD cannot get a DB or WAL on "+nodedisk.Text(place.disk)+": ", "; "+advice)
		}
	}
	return nil
}

// The default sizes of LVM's metadata on a physical volume, and of an extent, in bytes.
const (
	lvmHeader = 1 << 20
	lvmExtent = 4 << 20
)

// whyNoVolume returns why Proxmox VE would not create a DB or WAL volume at a place, once the volumes of the old OSD are erased. It follows
// the checks of createosd in PVE::API2::Ceph::OSD.
func (v osdView) whyNoVolume(place dbPlace) operation.Reasons {
	extents := int64(math.Ceil(place.old.newGiB() * (1 << 30) / lvmExtent))
	bytes := extents * lvmExtent
	device, found := v.uses.Device(place.disk, place.partition)
	group := v.uses.PhysicalVolume(place.device())
	switch {
	case !found:
		return operation.Because(dbDiskMissing, "it has no partition %s any more", place.device())
	case v.uses.HasPartitions(device):
		if v.saved && device.GPT.V && place.old.Partition == "" && v.isOldDisk(place) {
			// The disk has partitions, but is accepted in one case: an earlier release of quorate has begun this replacement, for a DB on a
			// plain partition of this disk. Proxmox VE then appends another partition.
			return nil
		}
		return operation.Because(diskNotEmpty, "it has partitions")
	case device.Used == "" || v.isGroupErased(place) || v.needsGroup(place): // the device gets a new volume group
		if device.Size.V < bytes+lvmHeader {
			return operation.Because(diskTooSmall, "it is smaller than %s plus the header of LVM", human.Size(bytes))
		}
		return nil
	case group.Device == "":
		return operation.Because(diskNotEmpty, "it is in use (%s)", device.Used)
	case !strings.HasPrefix(group.Group, "ceph-"):
		return operation.Because(volumeGroupNotOfCeph, "the name of its volume group (%s) does not begin with ceph-",
			cmp.Or(group.Group, "none"))
	}

	// The device keeps its volume group. The space of the old volume, in whole extents, becomes free.
	free := group.Free
	if volume, _ := v.volume(place.old.kind); slices.Contains(volume.Devices, place.device()) {
		oldExtents := (place.old.Bytes + lvmExtent - 1) / lvmExtent
		free += oldExtents * lvmExtent
	}
	if free < bytes {
		return operation.Because(volumeGroupFull, "its volume group has %s free, but needs %s", human.Size(free), human.Size(bytes))
	}
	return nil
}

// isOldDisk returns whether a place is on the disk on which the old OSD had this DB or WAL.
func (v osdView) isOldDisk(place dbPlace) bool {
	old, _ := v.disks.Named(place.old.Name)
	return old.Dev == place.disk.Dev
}

// isGroupErased returns whether the volume group at a place disappears when the old OSD is erased. That happens if the group has only
// volumes of that OSD, because ceph-volume removes a group together with its last volume.
func (v osdView) isGroupErased(place dbPlace) bool {
	erased := 0
	for _, volume := range v.disks.VolumesOf(v.UUID) {
		if slices.Contains(volume.Devices, place.device()) {
			erased++
		}
	}
	return erased > 0 && erased == v.uses.PhysicalVolume(place.device()).Volumes
}

// needsGroup returns whether a place is a partition for which this command must create a volume group, because the group is erased with the
// old OSD or is gone already. The partition keeps the type "LVM", so Proxmox VE expects a group there and creates none.
func (v osdView) needsGroup(place dbPlace) bool {
	device, found := v.uses.Device(place.disk, place.partition)
	if !found || place.partition == "" || device.Used != "LVM" || device.Mounted.V {
		return false
	}
	return v.isGroupErased(place) || v.uses.PhysicalVolume(place.device()).Group == ""
}

// planGroups plans a new volume group on each partition for which needsGroup is true. Wiping the partition would work too, but is less
// safe. The partition may have got other data, and Proxmox VE does not show that for the partition type "LVM". vgcreate checks for such
// data.
func (r *OSDReplacement) planGroups(o *op.Op, v osdView) ([]engine.Change, error) {
	if v.doneReason != "" || v.target.osd != nil || v.target.creating || r.replacedByHand(v) {
		return nil, nil
	}

	var changes []engine.Change
	for _, place := range r.dbPlaces(v.osdRecord, v.disks) {
		if !v.needsGroup(place) {
			continue
		}

		kind := place.old.kind
		changes = append(changes, engine.Change{
			Node: v.Node, Text: "create a volume group for the new " + strings.ToUpper(kind) + " on " + place.device(),
			Path: cephop.OSDName(r.ID) + "/" + kind + "-group", To: "a volume group", Action: engine.Create, Risk: engine.Medium,
			Do: o.Do(func(o *op.Op) error {
				err := o.Run(v.Node, nodes.CreateVolumeGroup("ceph-"+kind+"-"+v.UUID, place.device()))
				if op.CommandFailed(err) {
					return op.Advise(err, v.Node, "check the partition with `lsblk -f %s`; for a DB, you can %s", place.device(), nameAnotherDBDisk)
				}
				return err
			}),
		})
	}
	return changes, nil
}
