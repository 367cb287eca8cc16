package pvesim

import (
	"fmt"
	"slices"
)

// Disks that have more than the volumes of OSDs.

// PartitionDisk gives a disk of node i partitions with these uses, as disks/list names them. Its OSD is on one more partition.
func (c *Cluster) PartitionDisk(i int, dev string, uses ...string) {
	c.update(func() { c.node(i).findDisk(dev).otherPartitions = uses })
}

// AddLogicalVolume adds a volume that belongs to no OSD to the volume group on a disk of node i.
func (c *Cluster) AddLogicalVolume(i int, dev string) {
	c.update(func() { c.node(i).findDisk(dev).otherVolumes++ })
}

// partitions returns the uses of the partitions. That of an OSD keeps the type for LVM when its volumes are erased.
func (d *disk) partitions() []string {
	switch {
	case len(d.otherPartitions) > 0:
		return append(slices.Clone(d.otherPartitions), "LVM")
	case d.Used == "BIOS boot":
		return []string{"BIOS boot", "EFI", "LVM"}
	}
	return nil
}

// physicalVolume returns the device that has the volumes of OSDs.
func (d *disk) physicalVolume() string {
	if len(d.otherPartitions) > 0 {
		return fmt.Sprint(d.Dev, len(d.otherPartitions)+1)
	}
	return d.Dev
}

// used is the use of the disk, or else that of its first partition that has one (get_disks in PVE::Diskmanage).
func (d *disk) used() string {
	for _, use := range d.partitions() {
		if use != "" {
			return use
		}
	}
	return choose(len(d.volumes)+d.otherVolumes > 0, "LVM", d.Used)
}
