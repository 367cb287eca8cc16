package steps

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
)

// diskUses knows what is on the disks of a node. Advice to pull a disk needs it, and so does the refusal of a disk.
type diskUses struct {
	disks      nodeDisks
	partitions []pve.Disk
	physical   []nodes.PhysicalVolume
	osds       ceph.OSDMap
}

func readDiskUses(o *Op, disks nodeDisks, osds ceph.OSDMap) (diskUses, error) {
	u := diskUses{disks: disks, osds: osds}
	all, err := read[[]pve.Disk](o, disks.node, "/nodes/"+disks.node+"/disks/list?skipsmart=1&include-partitions=1")
	if err != nil {
		return u, err
	}
	for _, d := range all {
		if d.Parent != "" {
			u.partitions = append(u.partitions, d)
		}
	}
	slices.SortFunc(u.partitions, func(a, b pve.Disk) int { return strings.Compare(a.Dev, b.Dev) })
	u.physical, err = nodes.ReadPhysicalVolumes(o.ctx, o.Nodes.Shell(disks.node))
	return u, err
}

// of lists all that is on a disk.
func (u diskUses) of(disk pve.Disk) []string { return u.beside(disk, "", "") }

// beside lists what is on a disk, without the OSD with a UUID, whose data is or was on osdDevice.
func (u diskUses) beside(disk pve.Disk, uuid, osdDevice string) []string {
	var uses []string
	for _, volume := range u.disks.volumesOn(disk) {
		if volume.UUID != uuid {
			uses = append(uses, u.volumeText(volume))
		}
	}
	for _, device := range u.devicesOf(disk) {
		if use := u.deviceText(device, device.Dev == osdDevice); use != "" {
			uses = append(uses, use)
		}
	}
	return uses
}

// devicesOf returns the partitions of a disk, or the disk if it has none.
func (u diskUses) devicesOf(disk pve.Disk) []pve.Disk {
	var partitions []pve.Disk
	for _, p := range u.partitions {
		if p.Parent == disk.Dev {
			partitions = append(partitions, p)
		}
	}
	if len(partitions) == 0 {
		return []pve.Disk{disk}
	}
	return partitions
}

func (u diskUses) hasPartitions(disk pve.Disk) bool {
	return slices.ContainsFunc(u.partitions, func(p pve.Disk) bool { return p.Parent == disk.Dev })
}

// device returns a partition of a disk, or the disk if partition is "".
func (u diskUses) device(disk pve.Disk, partition string) (pve.Disk, bool) {
	for _, p := range u.partitions {
		if p.Dev == disk.Dev+partition {
			return p, true
		}
	}
	return disk, partition == ""
}

// physicalVolume returns the zero value if LVM does not use a device.
func (u diskUses) physicalVolume(device string) nodes.PhysicalVolume {
	for _, p := range u.physical {
		if p.Device == device {
			return p
		}
	}
	return nodes.PhysicalVolume{}
}

func (u diskUses) volumeText(v nodes.OSDVolume) string {
	text := osdName(v.OSD)
	if _, ours := u.osds.WithUUID(v.UUID); !ours {
		text += " (not of this cluster)"
	}
	if v.Kind != "block" {
		text = "the " + strings.ToUpper(v.Kind) + " of " + text
	}
	return text
}

// deviceText describes the use of a disk or a partition. It returns "" if there is none beside the volumes of OSDs.
func (u diskUses) deviceText(d pve.Disk, ofOSD bool) string {
	i := slices.IndexFunc(u.physical, func(p nodes.PhysicalVolume) bool { return p.Device == d.Dev && p.Group != "" })
	switch {
	case i >= 0 && u.hasOnlyOSDs(u.physical[i]):
		return ""
	case i >= 0:
		return fmt.Sprintf("the volume group %s on %s", u.physical[i].Group, d.Dev)
	case d.Mounted.V || d.Used == "mounted":
		return "a mounted file system on " + d.Dev
	case d.OfSystem():
		return "the boot loader on " + d.Dev
	case ofOSD && slices.Contains([]pve.Text{"", "LVM", "LVM2_member", "Device Mapper"}, d.Used): // it is erased, or cannot be read any more
		return ""
	case d.Used != "":
		return string(d.Used) + " on " + d.Dev
	case d.Parent != "": // the DB of an OSD and the disk of a guest need no signature
		return "the partition " + d.Dev
	}
	return ""
}

// hasOnlyOSDs returns whether all volumes in the group of a physical volume belong to OSDs and lie on it.
func (u diskUses) hasOnlyOSDs(p nodes.PhysicalVolume) bool {
	count := 0
	for _, v := range u.disks.volumes {
		if slices.Contains(v.Devices, p.Device) {
			count++
		}
	}
	return count > 0 && count == p.Volumes
}
