package spec

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// A DiskChoice is an entry of osds:, with the disks or the partition that it selects on its node.
type DiskChoice struct {
	OSD
	Disks   []pve.Disk // none for a logical volume, because Proxmox VE does not list these
	Missing string     // why there are not enough disks
}

// ChooseDisks returns a choice for each entry of osds:, in their order. No two entries get the same disk.
func (n Node) ChooseDisks(disks []pve.Disk) []DiskChoice {
	forMatch := slices.DeleteFunc(slices.Clone(disks), func(d pve.Disk) bool { return n.reserves(d, disks) })
	taken := map[string]bool{}

	var choices []DiskChoice
	for _, o := range n.OSDs {
		c := DiskChoice{OSD: o}
		if o.Match != nil {
			c.Disks, c.Missing = o.Choose(forMatch, taken)
		} else if LogicalVolume(o.Dev) == "" {
			c.Disks, c.Missing = o.Choose(disks, taken)
		}
		choices = append(choices, c)
	}
	return choices
}

// reserves returns whether match: must not select a disk, because the file names it for a DB, or names one of its partitions.
func (n Node) reserves(d pve.Disk, disks []pve.Disk) bool {
	return slices.ContainsFunc(n.OSDs, func(o OSD) bool {
		if own, found := o.findDisk(disks); found && own.Parent == d.Dev {
			return true
		}
		db, found := FindDisk(disks, o.DB)
		return found && db.Dev == d.Dev && d.Empty()
	})
}

// FindDisk returns the disk or partition with a device name, or with a path in /dev/disk/by-id.
func FindDisk(disks []pve.Disk, path string) (pve.Disk, bool) { return OSD{Dev: path}.findDisk(disks) }

// partitionLink matches the name of a partition in /dev/disk/by-id, and captures the name of its disk and its number.
var partitionLink = regexp.MustCompile(`^(.+)-part(\d+)$`)

// findDisk returns the disk or partition that dev: or byId: of the entry names.
func (o OSD) findDisk(disks []pve.Disk) (pve.Disk, bool) {
	name, byID := strings.CutPrefix(cmp.Or(o.ByID, o.Dev), byIDFolder)
	if o.ByID == "" && !byID {
		return find(disks, func(d pve.Disk) bool { return name != "" && d.Dev == name })
	}

	m := partitionLink.FindStringSubmatch(name)
	if m == nil {
		return find(disks, func(d pve.Disk) bool { return hasLink(d, name) })
	}
	parent, found := find(disks, func(d pve.Disk) bool { return hasLink(d, m[1]) })
	return find(disks, func(d pve.Disk) bool { return found && d.Parent == parent.Dev && d.PartitionNumber() == m[2] })
}

var (
	volumePath = regexp.MustCompile(`^/dev/([^/]+)/([^/]+)$`)
	// mapperPath matches /dev/mapper/GROUP-VOLUME, in which each hyphen of the two names is doubled.
	mapperPath = regexp.MustCompile(`^/dev/mapper/((?:[^/-]|--)+)-((?:[^/-]|--)+)$`)
)

// LogicalVolume returns GROUP/VOLUME if a path has the form of a logical volume of LVM, and otherwise "".
func LogicalVolume(path string) string {
	if m := mapperPath.FindStringSubmatch(path); m != nil {
		return strings.ReplaceAll(m[1]+"/"+m[2], "--", "-")
	}

	m := volumePath.FindStringSubmatch(path)
	if m == nil || slices.Contains([]string{"mapper", "cciss", "md", "block", "disk"}, m[1]) {
		return ""
	}
	return m[1] + "/" + m[2]
}

// PerDevice returns the number of OSDs that the entry puts on each of its disks.
func (o OSD) PerDevice() int { return max(1, o.OSDsPerDevice) }

// DBDiskHasPartitions is why db: must not name a disk with partitions. Proxmox VE would add a partition for each DB with sgdisk, after
// which the kernel must read the whole table again. It refuses that while any partition of the disk is open, also that of the first DB.
const DBDiskHasPartitions = "it has partitions, and the kernel does not see one that Proxmox VE adds while another is in use"

// PartitionForDB returns the advice for DBDiskHasPartitions. Unlike sgdisk, partx gives the kernel single partitions.
func PartitionForDB(disk string) string {
	return "write an empty partition in db:, which several OSDs can share; `sgdisk --new 0:0:0 " + disk + " && partx --update " + disk +
		"` creates one in the free space"
}

// LostOSDs returns the OSDs of the node that are down and on none of its disks, as after a disk has died. It returns none if they are too
// few to explain the entries that find no disk. osds are those of the whole cluster.
func (n Node) LostOSDs(disks []pve.Disk, osds []pve.OSD) (lost []int) {
	for _, osd := range osds {
		hasDisk := slices.ContainsFunc(disks, func(d pve.Disk) bool { return slices.Contains(d.OSDs(), int64(osd.ID)) })
		if osd.Node == n.Name && !osd.Up && !hasDisk {
			lost = append(lost, osd.ID)
		}
	}

	missing := 0
	for _, c := range n.ChooseDisks(disks) {
		if c.Missing != "" {
			missing++
		}
	}
	if missing > len(lost) {
		return nil
	}
	return lost
}
