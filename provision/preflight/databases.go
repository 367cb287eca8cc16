package preflight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

// The sizes of LVM's header on a device and of an extent, and the smallest DB that Proxmox VE accepts, in bytes.
const (
	lvmHeader = 1 << 20
	lvmExtent = 4 << 20
	minDBSize = 1 << 30
)

// A dbDevice is a disk or partition with the DBs that apply would create on it.
type dbDevice struct {
	disk  pve.Disk
	entry osdEntry // the first that names the device
	count int
	bytes int64
}

func dbDevices(r *run) {
	var devices []*dbDevice
	entries := r.osds()
	for _, o := range entries {
		fresh := r.withoutOSD(o)
		if o.DB == "" || len(fresh) == 0 || o.node.runsTask("cephcreateosd") {
			continue
		}
		disk, ok := r.findDB(o, entries)
		if !ok {
			continue
		}
		if o.DBSize > 0 && o.DBSize < minDBSize {
			r.add(Error, o.path+".dbSize", "write at least 1G", "%s: Proxmox VE creates no DB of %s", o.node.Name, human.Size(int64(o.DBSize)))
		}

		configured := int64(0)
		if o.DBSize == 0 {
			configured, _ = fact(r, o.node.Name, "the default size of a DB", r.Facts.Layout.DBSize)
		}
		i := slices.IndexFunc(devices, func(d *dbDevice) bool { return d.entry.node.Name == o.node.Name && d.disk.Dev == disk.Dev })
		if i < 0 {
			i = len(devices)
			devices = append(devices, &dbDevice{disk: disk, entry: o})
		}
		for _, d := range fresh {
			extents := (d.DBSize(int64(o.DBSize), configured) + lvmExtent - 1) / lvmExtent
			devices[i].bytes += extents * lvmExtent
			devices[i].count++
		}
	}

	for _, d := range devices {
		r.checkRoom(*d)
	}
}

// findDB returns the device that db: of an entry names. If there is none, or an OSD is to get it, findDB adds a finding.
func (r *run) findDB(o osdEntry, entries []osdEntry) (pve.Disk, bool) {
	path := o.DB
	if target, isLink := o.node.facts.Host.Disks.Links.Or(nil)[path]; isLink {
		path = target
	}

	disk, found := spec.FindDisk(o.all, path)
	if !found {
		// The plan decides about logical volumes and other links, because it can follow them on the node.
		if strings.Count(o.DB, "/") == 2 || strings.HasPrefix(o.DB, "/dev/disk/by-id/") {
			r.add(Error, o.path+".db", "available disks: "+describeDisks(o.all), "%s: the node has no disk %s for the DB", o.node.Name, o.DB)
		}
		return disk, false
	}

	isDBOrItsDisk := func(d pve.Disk) bool { return d.Dev == disk.Dev || d.Dev == disk.Parent && len(d.OSDs()) == 0 }
	for _, other := range entries {
		if other.node.Name == o.node.Name && slices.ContainsFunc(other.disks, isDBOrItsDisk) {
			r.add(Error, o.path+".db", "use another device, or remove db:", "%s: %s cannot get a DB, because it is for an OSD", o.node.Name, o.DB)
			return disk, false
		}
	}
	return disk, true
}

// checkRoom adds a finding unless Proxmox VE can create all DBs on a device. It follows createosd in PVE::API2::Ceph::OSD.
func (r *run) checkRoom(d dbDevice) {
	o := d.entry
	if d.disk.Used == "partitions" {
		r.add(Error, o.path+".db", spec.PartitionForDB(d.disk.Dev), "%s: %s cannot get a DB: %s", o.node.Name, o.DB, spec.DBDiskHasPartitions)
		return
	}

	free, why, known := r.roomOn(d.disk, o)
	if why != "" {
		r.add(Error, o.path+".db", "use an empty disk or partition; wipe: true does not erase the device of a DB",
			"%s: %s cannot get a DB: %s", o.node.Name, o.DB, why)
		return
	}
	if !known || d.bytes <= free {
		return
	}

	fix := "use a larger device"
	if each := free / int64(d.count) / minDBSize; each > 0 {
		fix = fmt.Sprintf("write dbSize: %dG for %s, or %s", each, human.Plural(d.count, "this OSD", "each of these OSDs"), fix)
	}
	r.add(Error, o.path+".db", fix, "%s: %s has %s free, but %s %s %s", o.node.Name, o.DB, human.Size(free),
		human.Count(d.count, "DB"), human.Plural(d.count, "needs", "need"), human.Size(d.bytes))
}

// roomOn returns the bytes that a device has for DBs, or why it can have none.
func (r *run) roomOn(d pve.Disk, o osdEntry) (free int64, why string, known bool) {
	switch {
	case d.Empty():
		return max(0, d.Size.V-lvmHeader) / lvmExtent * lvmExtent, "", true

	case d.Used == "LVM":
		physical, known := fact(r, o.node.Name, "its volume groups", o.node.facts.Host.Disks.Physical)
		i := slices.IndexFunc(physical, func(p nodes.PhysicalVolume) bool { return p.Device == d.Dev && strings.HasPrefix(p.Group, "ceph-") })
		if i >= 0 {
			return physical[i].Free, "", true
		}
		if known {
			why = "it is marked for LVM, but has no volume group whose name begins with ceph-"
		}
		return 0, why, known
	}
	return 0, fmt.Sprintf("it is not empty (%s)", d.Used), true
}
