package nodedisk

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

// An Inventory has the disks of a node, and the volumes of OSDs on them.
type Inventory struct {
	Node    string
	Disks   []pve.Disk
	Volumes []nodes.OSDVolume
	links   map[string]string // the device of each link in /dev/disk/by-id, by the path of the link
}

// Read reads the disks of a node. It never gets a cached answer. It does not read SMART data, because that can take minutes on a failing
// disk.
func Read(o *op.Op, node string) (d Inventory, err error) {
	if d, err = list(o, node); err != nil {
		return d, err
	}
	if d.links, err = nodes.ReadDiskLinks(o.Ctx, o.Nodes.Shell(node)); err != nil {
		return d, err
	}
	d.Volumes, err = nodes.ReadOSDVolumes(o.Ctx, o.Nodes.Shell(node))
	if op.CommandFailed(err) {
		err = op.Advise(err, node, "run `lvs` and `dmesg -T` on this node to find out why LVM fails")
	}
	return d, err
}

// list returns an Inventory without links and volumes.
func list(o *op.Op, node string) (d Inventory, err error) {
	d.Node = node
	if d.Disks, err = op.Read[[]pve.Disk](o, node, "/nodes/"+node+"/disks/list?skipsmart=1"); err != nil {
		return d, err
	}
	err = d.ProbeEmpty(o)
	return d, err
}

func listWithPartitions(o *op.Op, node string) ([]pve.Disk, error) {
	return op.Read[[]pve.Disk](o, node, "/nodes/"+node+"/disks/list?skipsmart=1&include-partitions=1")
}

// AddPartitions returns the disks of a node, followed by their partitions. The disks keep their fields: in a list with partitions, the
// API does not say what uses a disk. A partition gets the type of its disk, such as ssd, in place of "partition".
func AddPartitions(o *op.Op, node string, disks []pve.Disk) ([]pve.Disk, error) {
	all, err := listWithPartitions(o, node)

	var partitions []pve.Disk
	for _, d := range all {
		if d.Parent != "" {
			d.Type = Inventory{Disks: all}.wholeDisk(d).Type
			partitions = append(partitions, d)
		}
	}
	return slices.Concat(disks, partitions), err
}

// wholeDisk returns the disk of a partition, or disk itself.
func (d Inventory) wholeDisk(disk pve.Disk) pve.Disk {
	for _, parent := range d.Disks {
		if parent.Dev == disk.Parent {
			return parent
		}
	}
	return disk
}

// SerialOf returns the serial number of a disk, or "" if it has none.
func SerialOf(d pve.Disk) string {
	if d.Serial == "unknown" {
		return ""
	}
	return strings.TrimSpace(string(d.Serial))
}

// Named returns the disk that has name as its serial number, its device path or one of its links. Unless exactly one disk matches, why has
// the reason.
func (d Inventory) Named(name string) (disk pve.Disk, why operation.Reasons) {
	var found []pve.Disk
	for _, disk := range d.Disks {
		matches := strings.EqualFold(SerialOf(disk), name) || disk.Dev == name || d.hasLink(disk, name)
		if name != "" && matches {
			found = append(found, disk)
		}
	}
	switch len(found) {
	case 0:
		return pve.Disk{}, operation.Because(NoSuchDisk, "%s has no disk %s; %s", d.Node, name, d.EmptyDisks())
	case 1:
		return found[0], nil
	}
	return pve.Disk{}, operation.Because(DiskNameNotUnique, "%d disks of %s have the serial number %s; name one by its path",
		len(found), d.Node, name)
}

// ByIDFolder is the directory with the links of udev that name a disk by its model, serial number or World Wide Name.
const ByIDFolder = "/dev/disk/by-id/"

// hasLink returns whether a link below ByIDFolder names a disk. The links that were read from the node (d.links) are checked first, because
// the API returns only one link of each disk, and not always the same one.
func (d Inventory) hasLink(disk pve.Disk, link string) bool {
	if d.links[link] == disk.Dev {
		return true
	}
	if wwn := wwnLink(disk); wwn != "" {
		return link == wwn
	}
	// If disks have the same model and serial number, the API reports the same link for them. That link then matches all of these disks, so
	// Inventory.Named refuses it as not unique.
	return link == disk.ByID
}

// wwnLink returns the World Wide Name of a disk as a link, or "" if it has none.
func wwnLink(disk pve.Disk) string {
	switch {
	case disk.WWN == "" || disk.WWN == "unknown":
		return ""
	case disk.Type == "nvme":
		return ByIDFolder + "nvme-" + string(disk.WWN)
	}
	return ByIDFolder + "wwn-" + string(disk.WWN)
}

// longestLink returns the longest link of a disk, which is the most specific one, or "". Links named lvm-* are ignored, because they
// disappear when the disk is erased.
func (d Inventory) longestLink(disk pve.Disk) string {
	longest := ""
	for _, link := range slices.Sorted(maps.Keys(d.links)) {
		if d.links[link] == disk.Dev && len(link) > len(longest) && !strings.HasPrefix(link, ByIDFolder+"lvm-") {
			longest = link
		}
	}
	return longest
}

// StableName returns a name that finds the disk again after device paths have changed. This is its serial number if that is unique, or else
// its World Wide Name if that is unique, or else another link. The device path is the last resort.
func (d Inventory) StableName(disk pve.Disk) string {
	if _, why := d.Named(SerialOf(disk)); len(why) == 0 {
		return SerialOf(disk)
	}
	if _, why := d.Named(wwnLink(disk)); len(why) == 0 {
		return wwnLink(disk)
	}
	return cmp.Or(d.longestLink(disk), disk.ByID, disk.Dev)
}

// EmptyDisks describes the disks that can get an OSD, for a message to the user.
func (d Inventory) EmptyDisks() string {
	var texts []string
	for _, disk := range d.Disks {
		if disk.Empty() {
			texts = append(texts, Text(disk))
		}
	}
	if len(texts) == 0 {
		return "it has no empty disk"
	}
	return "its empty disks: " + strings.Join(texts, "; ")
}

// VolumesOn returns the volumes of OSDs on a disk.
func (d Inventory) VolumesOn(disk pve.Disk) []nodes.OSDVolume {
	return slices.DeleteFunc(slices.Clone(d.Volumes), func(v nodes.OSDVolume) bool {
		_, on := v.On(disk.Dev)
		return !on
	})
}

// VolumesOf returns the volumes of the OSD with a UUID.
func (d Inventory) VolumesOf(uuid string) []nodes.OSDVolume {
	return slices.DeleteFunc(slices.Clone(d.Volumes), func(v nodes.OSDVolume) bool { return v.UUID != uuid })
}

// hasOnlyOSDs returns whether all logical volumes in the volume group of p belong to OSDs and are on p.
func (d Inventory) hasOnlyOSDs(p nodes.PhysicalVolume) bool {
	count := 0
	for _, v := range d.Volumes {
		if slices.Contains(v.Devices, p.Device) {
			count++
		}
	}
	return count > 0 && count == p.Volumes
}

// SharesID returns whether another OSD with the same ID as that of v runs on the node. ceph-volume must not erase v
// then, because it first unmounts /var/lib/ceph/osd/ceph-ID.
func (d Inventory) SharesID(v nodes.OSDVolume) bool {
	return slices.ContainsFunc(d.Volumes, func(other nodes.OSDVolume) bool {
		return other.OSD == v.OSD && other.UUID != v.UUID && other.Open
	})
}

// Under returns the disk on which a volume is. partition is the suffix of its partition, such as "3" or "p3", or "" for the whole disk.
func (d Inventory) Under(v nodes.OSDVolume) (disk pve.Disk, partition string, found bool) {
	for _, disk := range d.Disks {
		if partition, on := v.On(disk.Dev); on {
			return disk, partition, true
		}
	}
	return pve.Disk{}, "", false
}

// WithDeviceID returns the disk with a device ID of Ceph, which has the form VENDOR_MODEL_SERIAL. It returns false unless exactly one disk
// has this serial number.
func (d Inventory) WithDeviceID(id string) (pve.Disk, bool) {
	var found []pve.Disk
	for _, disk := range d.Disks {
		serial := strings.Join(strings.Fields(SerialOf(disk)), "_") // the ID has underscores in place of spaces
		if serial != "" && strings.HasSuffix(id, "_"+serial) {
			found = append(found, disk)
		}
	}
	if len(found) != 1 {
		return pve.Disk{}, false
	}
	return found[0], true
}

// Text describes a disk for people, with its device path, size, model and serial number.
func Text(d pve.Disk) string {
	serial := "no serial number"
	if SerialOf(d) != "" {
		serial = "serial number " + SerialOf(d)
	}
	return fmt.Sprintf("%s, %d GB, model %s, %s", d.Dev, d.Size.V/1e9, d.Model, serial)
}
