package repair

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// whyUnsupported returns why this command cannot replace the OSD with its present disk layout. The OSD must be on a whole disk. Its DB and
// its WAL must each be inside the OSD, or in a volume group on one other disk or partition. Any of these disks may be dead.
//
// A replacement that has begun is not checked, because earlier releases of quorate accepted more layouts.
func (r *OSDReplacement) whyUnsupported(v osdView) operation.Reasons {
	if v.saved {
		return nil
	}
	why := v.whyNoWholeDisk()
	for _, db := range v.dbDevices() {
		if len(why) == 0 {
			why = r.whyNotInGroup(v, db)
		}
	}
	return op.Reworded(why, "this layout is not supported: ", "; "+r.manualSteps())
}

func (r *OSDReplacement) manualSteps() string {
	return fmt.Sprintf("follow \"Replace the disk by hand\" (`quorate runbook replace-disk`): check there first whether the data fits on other OSDs; "+
		"if so, mark the OSD out, wait until `ceph osd safe-to-destroy %d` agrees, stop it, run `pveceph osd destroy %[1]d --cleanup` and `pveceph osd create`", r.ID)
}

// whyNoWholeDisk returns a reason if the data of the old OSD is not on a whole disk of its own.
func (v osdView) whyNoWholeDisk() operation.Reasons {
	if why := v.whyNoSimpleVolume("block", "data"); len(why) > 0 {
		return why
	}
	if len(v.sharers) > 0 {
		return operation.Because(layoutUnsupported, "the disk of the OSD also had %s; destroy each of these OSDs, and create the new ones with --osds-per-device %d",
			cephop.OSDNames(v.sharers), len(v.sharers)+1)
	}
	disk, gone := v.disks.Named(v.Data.Name)
	if len(gone) > 0 {
		return nil
	}
	device := disk.Dev + v.Data.Partition
	if uses := v.uses.Beside(disk, v.UUID, device); len(uses) > 0 {
		return operation.Because(layoutUnsupported, "the disk of the OSD also has %s", strings.Join(uses, ", "))
	}
	if v.Data.Partition != "" {
		return operation.Because(layoutUnsupported, "the OSD is on the partition %s", device)
	}
	return nil
}

// whyNotInGroup returns a reason if the place of a DB or WAL of the old OSD is not supported. It must be in a volume group on another disk
// than the data, and that disk needs a name that does not change at a reboot.
func (r *OSDReplacement) whyNotInGroup(v osdView, db dbDevice) operation.Reasons {
	what := strings.ToUpper(db.kind)
	disk, missing := v.disks.Named(db.Name)
	gone := len(missing) > 0
	_, hasVolume := v.volume(db.kind)
	// A dead disk that is still in the node shows no volumes, so its layout cannot be checked. That does not matter if --db-disk replaces
	// it.
	replaced := r.DBDisk != "" && v.isOnDBDisk(db) && !v.uses.HasPartitions(disk)

	switch {
	case !gone && db.Name == v.Data.Name:
		return operation.Because(layoutUnsupported, "the %s is a separate volume on the disk of the OSD", what)
	case !gone && db.Name == disk.Dev: // the disk has only its kernel name, which another disk can have after a reboot
		return operation.Because(layoutUnsupported, "the disk of the %s (%s) has no serial number and no link in /dev/disk/by-id", what, disk.Dev)
	case hasVolume || v.oldIsUp():
		return v.whyNoSimpleVolume(db.kind, what)
	case gone && !v.isOnDBDisk(db):
		return operation.Because(layoutUnsupported, "the WAL had a disk of its own (%s), which is gone", db.osdDevice)
	case !gone && !replaced:
		return operation.Because(layoutUnsupported,
			"the %s is not in a logical volume on %s, or LVM cannot read this disk (the command supports a dead disk once it is out of the node)",
			what, disk.Dev)
	}
	return nil
}

// whyNoSimpleVolume returns a reason if a part of the old OSD has an unsupported layout. The part must be a logical volume, and its volume
// group must be on a single disk or partition. kind is block, db or wal, and what is the name of the part in the message. If the OSD is
// down, a missing volume is accepted, because its disk may be dead.
func (v osdView) whyNoSimpleVolume(kind, what string) operation.Reasons {
	volume, found := v.volume(kind)
	if !found {
		if v.oldIsUp() {
			return operation.Because(layoutUnsupported,
				"the %s is not in a logical volume of ceph-volume (if its disk has just died, wait until the OSD is down)", what)
		}
		return nil
	}

	disk, partition, found := v.disks.Under(volume)
	if !found {
		return operation.Because(layoutUnsupported, "the %s is on %s, which Proxmox VE does not list as a disk", what, strings.Join(volume.Devices, ", "))
	}

	own := v.uses.PhysicalVolume(disk.Dev + partition)
	for _, other := range v.uses.Physical {
		if own.Group != "" && other.Group == own.Group && other.Device != own.Device {
			return operation.Because(layoutUnsupported, "the volume group of the %s is on both %s and %s", what, own.Device, other.Device)
		}
	}
	return nil
}

func (v osdView) oldIsUp() bool { return v.old != nil && bool(v.old.Up) }

// volume returns the logical volume of the old OSD that has a kind: block, db or wal.
func (v osdView) volume(kind string) (nodes.OSDVolume, bool) {
	volumes := v.disks.VolumesOf(v.UUID)
	i := slices.IndexFunc(volumes, func(volume nodes.OSDVolume) bool { return volume.Kind == kind })
	if i < 0 {
		return nodes.OSDVolume{}, false
	}
	return volumes[i], true
}

// lostDBDisk reports whether the node no longer has the disk with the DB of the old OSD.
func (v osdView) lostDBDisk() bool {
	return slices.ContainsFunc(v.dbDevices(), func(db dbDevice) bool {
		_, missing := v.disks.Named(db.Name)
		return len(missing) > 0 && v.isOnDBDisk(db)
	})
}
