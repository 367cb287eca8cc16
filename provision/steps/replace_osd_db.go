package steps

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// whyNoDB returns why Proxmox VE would not create the DB or the WAL of the new OSD, or "". Its own check comes too late: the old OSD
// is destroyed by then.
func (r *OSDReplacement) whyNoDB(v osdView) string {
	if v.DB == nil && v.WAL == nil || v.target.osd != nil || v.target.creating || v.old == nil && r.Disk == "" {
		return ""
	}
	for _, device := range []*osdDevice{v.DB, v.WAL} {
		if device == nil {
			continue
		}
		name, partition := r.placeOf(device, v.osdRecord)
		disk, missing := v.disks.named(name)
		if missing != "" { // it can come together with the new disk
			continue
		}
		if why := v.whyNoVolume(disk, partition, device.Bytes, v.uses.physical); why != "" {
			return fmt.Sprintf("Proxmox VE cannot create a DB or WAL on %s: %s; name another disk with --db-disk, and the new disk with --disk",
				diskText(disk), why)
		}
	}
	return ""
}

// placeOf returns the disk and the partition on which the new OSD gets what the old one had on a device.
func (r *OSDReplacement) placeOf(device *osdDevice, record osdRecord) (name, partition string) {
	if r.DBDisk != "" && record.DB != nil && device.Dev == record.DB.Dev {
		return r.DBDisk, ""
	}
	return device.Name, device.Partition
}

// whyNoVolume follows createosd in PVE::API2::Ceph::OSD, for the time when the volumes of the old OSD are erased.
func (v osdView) whyNoVolume(disk pve.Disk, partition string, bytes int64, physical []nodes.PhysicalVolume) string {
	device := disk.Dev + partition
	i := slices.IndexFunc(physical, func(p nodes.PhysicalVolume) bool { return p.Device == device })
	if i < 0 {
		switch {
		case disk.Used != "" && !disk.GPT.V && partition == "":
			return "it is in use (" + string(disk.Used) + ")"
		case disk.Size.V < bytes:
			return "it is smaller than " + pve.Size(bytes)
		}
		return ""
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
		return "the name of its volume group (" + cmp.Or(group.Group, "none") + ") does not begin with ceph-"
	case erased == 0 && group.Free < bytes:
		return "its volume group has " + pve.Size(group.Free) + " free, but needs " + pve.Size(bytes)
	}
	return ""
}
