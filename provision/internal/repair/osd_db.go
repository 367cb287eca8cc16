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

// A dbDevice is the place of a DB or a WAL.
type dbDevice struct {
	osdDevice
	kind   string  // db or wal
	minGiB float64 // that Proxmox VE accepts
}

// newGiB returns the size for the new OSD.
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

// isOnDBDisk needs both names: a disk that was gone has only its former Dev, which another disk can have got.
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

// dbPlaces returns the places for the new OSD. The check and the request both use them.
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
		// Proxmox VE refuses one device for both, and Ceph then keeps the WAL in the DB.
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
		if len(place.missing) > 0 { // it can come together with the new disk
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

// The defaults of LVM.
const (
	lvmHeader = 1 << 20
	lvmExtent = 4 << 20
)

// whyNoVolume follows createosd in PVE::API2::Ceph::OSD, for the time when the volumes of the old OSD are erased.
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
			return nil // an earlier release has begun with a DB on a plain partition, and Proxmox VE appends another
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

func (v osdView) isOldDisk(place dbPlace) bool {
	old, _ := v.disks.Named(place.old.Name)
	return old.Dev == place.disk.Dev
}

// isGroupErased returns whether the volume group of a place has only volumes of the old OSD. ceph-volume removes it with the last one.
func (v osdView) isGroupErased(place dbPlace) bool {
	erased := 0
	for _, volume := range v.disks.VolumesOf(v.UUID) {
		if slices.Contains(volume.Devices, place.device()) {
			erased++
		}
	}
	return erased > 0 && erased == v.uses.PhysicalVolume(place.device()).Volumes
}

// needsGroup returns whether a place is a partition that loses its volume group, or has lost it. The partition keeps the type for LVM,
// so Proxmox VE looks for a group there, and creates none.
func (v osdView) needsGroup(place dbPlace) bool {
	device, found := v.uses.Device(place.disk, place.partition)
	if !found || place.partition == "" || device.Used != "LVM" || device.Mounted.V {
		return false
	}
	return v.isGroupErased(place) || v.uses.PhysicalVolume(place.device()).Group == ""
}

// planGroups creates the groups of needsGroup. Wiping the partition would work too, but its type hides from Proxmox VE whether it has
// got other data since, and vgcreate checks that.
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
