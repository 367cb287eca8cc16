package nodedisk

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// Uses describes what is on the disks of a node. It is needed to advise that a disk can be pulled, and to explain why a disk is refused.
type Uses struct {
	Inventory  Inventory
	Partitions []pve.Disk
	Physical   []nodes.PhysicalVolume
	osds       ceph.OSDMap
}

// ReadUses reads the partitions of a node and its physical volumes of LVM. osds is the OSD map of this cluster.
func ReadUses(o *op.Op, disks Inventory, osds ceph.OSDMap) (Uses, error) {
	u := Uses{Inventory: disks, osds: osds}
	all, err := listWithPartitions(o, disks.Node)
	if err != nil {
		return u, err
	}
	for _, d := range all {
		if d.Parent != "" {
			u.Partitions = append(u.Partitions, d)
		}
	}
	slices.SortFunc(u.Partitions, func(a, b pve.Disk) int { return strings.Compare(a.Dev, b.Dev) })
	u.Physical, err = nodes.ReadPhysicalVolumes(o.Ctx, o.Nodes.Shell(disks.Node))
	return u, err
}

// Of lists all that is on a disk.
func (u Uses) Of(disk pve.Disk) []string { return u.Beside(disk, "", "") }

// Beside lists what is on a disk apart from the OSD with this UUID. osdDevice is the disk or partition that has or had the data of this
// OSD, or "".
func (u Uses) Beside(disk pve.Disk, uuid, osdDevice string) []string {
	var uses []string
	for _, volume := range u.Inventory.VolumesOn(disk) {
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
func (u Uses) devicesOf(disk pve.Disk) []pve.Disk {
	var partitions []pve.Disk
	for _, p := range u.Partitions {
		if p.Parent == disk.Dev {
			partitions = append(partitions, p)
		}
	}
	if len(partitions) == 0 {
		return []pve.Disk{disk}
	}
	return partitions
}

// HasPartitions returns whether a disk has at least one partition.
func (u Uses) HasPartitions(disk pve.Disk) bool {
	return slices.ContainsFunc(u.Partitions, func(p pve.Disk) bool { return p.Parent == disk.Dev })
}

// Device returns the partition of a disk with a suffix such as "3" or "p3", or the disk itself if partition is "".
func (u Uses) Device(disk pve.Disk, partition string) (pve.Disk, bool) {
	for _, p := range u.Partitions {
		if p.Dev == disk.Dev+partition {
			return p, true
		}
	}
	return disk, partition == ""
}

// PhysicalVolume returns the LVM physical volume on a device, or the zero value if LVM does not use the device.
func (u Uses) PhysicalVolume(device string) nodes.PhysicalVolume {
	for _, p := range u.Physical {
		if p.Device == device {
			return p
		}
	}
	return nodes.PhysicalVolume{}
}

// volumeText describes the volume of an OSD, such as "osd.3" or "the DB of osd.3".
func (u Uses) volumeText(v nodes.OSDVolume) string {
	text := cephop.OSDName(v.OSD)
	if _, ours := u.osds.WithUUID(v.UUID); !ours {
		text += " (not of this cluster)"
	}
	if v.Kind != "block" {
		text = "the " + strings.ToUpper(v.Kind) + " of " + text
	}
	return text
}

// deviceText describes the use of a disk or a partition. It returns "" if the device is unused or has only volumes of OSDs. ofOSD is true
// if the device has or had the data of the OSD that the caller does not want listed.
func (u Uses) deviceText(d pve.Disk, ofOSD bool) string {
	i := slices.IndexFunc(u.Physical, func(p nodes.PhysicalVolume) bool { return p.Device == d.Dev && p.Group != "" })
	inVolumeGroup := i >= 0
	isBlankOrLVM := slices.Contains([]pve.Text{"", "LVM", "LVM2_member", "Device Mapper", readErrors}, d.Used)

	switch {
	case inVolumeGroup && u.Inventory.hasOnlyOSDs(u.Physical[i]):
		return ""
	case inVolumeGroup:
		return fmt.Sprintf("the volume group %s on %s", u.Physical[i].Group, d.Dev)
	case d.Mounted.V || d.Used == "mounted":
		return "a mounted file system on " + d.Dev
	case d.OfSystem():
		return "the boot loader on " + d.Dev
	case ofOSD && isBlankOrLVM: // the volume of the OSD is erased or unreadable, and nothing else is on the device
		return ""
	case d.Used != "":
		return string(d.Used) + " on " + d.Dev
	case d.Parent != "": // a partition without a signature can still be in use, as the DB of an OSD or the disk of a guest
		return "the partition " + d.Dev
	}
	return ""
}
