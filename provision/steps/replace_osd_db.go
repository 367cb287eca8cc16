package steps

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// whyNoDB returns why Proxmox VE would not create the DB or the WAL of the new OSD. Its own check comes too late: the old OSD
// is destroyed by then.
func (r *OSDReplacement) whyNoDB(v osdView) operation.Reasons {
	switch {
	case v.DB == nil && v.WAL == nil:
		return nil
	case v.target.osd != nil || v.target.creating:
		return nil
	case v.old == nil && r.Disk == "":
		return nil
	}
	for _, device := range []*osdDevice{v.DB, v.WAL} {
		if device == nil {
			continue
		}
		name, partition := r.placeOf(device, v.osdRecord)
		disk, missing := v.disks.named(name)
		if len(missing) > 0 { // it can come together with the new disk
			continue
		}
		if why := v.whyNoVolume(disk, partition, device.Bytes, v.uses.physical); len(why) > 0 {
			return reworded(why, "Proxmox VE cannot create a DB or WAL on "+diskText(disk)+": ",
				"; name another disk with --db-disk, and the new disk with --disk")
		}
	}
	return nil
}

// placeOf returns the disk and the partition on which the new OSD gets what the old one had on a device.
func (r *OSDReplacement) placeOf(device *osdDevice, record osdRecord) (name, partition string) {
	if r.DBDisk != "" && record.DB != nil && device.Dev == record.DB.Dev {
		return r.DBDisk, ""
	}
	return device.Name, device.Partition
}

// whyNoVolume follows createosd in PVE::API2::Ceph::OSD, for the time when the volumes of the old OSD are erased.
func (v osdView) whyNoVolume(disk pve.Disk, partition string, bytes int64, physical []nodes.PhysicalVolume) operation.Reasons {
	device := disk.Dev + partition
	i := slices.IndexFunc(physical, func(p nodes.PhysicalVolume) bool { return p.Device == device })
	if i < 0 {
		switch {
		case disk.Used != "" && !disk.GPT.V && partition == "":
			return operation.Because(diskNotEmpty, "it is in use (%s)", disk.Used)
		case disk.Size.V < bytes:
			return operation.Because(diskTooSmall, "it is smaller than %s", human.Size(bytes))
		}
		return nil
	}
	group := physical[i]
	erased := 0
	for _, volume := range v.disks.volumesOf(v.UUID) {
		if slices.Contains(volume.Devices, device) {
			erased++
		}
	}
	switch {
	case erased > 0 && erased == group.Volumes: // ceph-volume removes the group with its last volume
	case !strings.HasPrefix(group.Group, "ceph-"):
		return operation.Because(volumeGroupNotOfCeph, "the name of its volume group (%s) does not begin with ceph-",
			cmp.Or(group.Group, "none"))
	case erased == 0 && group.Free < bytes:
		return operation.Because(volumeGroupFull, "its volume group has %s free, but needs %s", human.Size(group.Free), human.Size(bytes))
	}
	return nil
}
