package preflight

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// An osdEntry is an entry of osds: in the cluster file, together with the disks that it selects on its node.
type osdEntry struct {
	spec.OSD
	path    string
	node    node
	all     []pve.Disk // all disks of the node
	disks   []pve.Disk // the disks that apply would use for this entry
	missing string     // why there are not enough disks
}

// osds returns all OSDs of the file on the nodes whose disks are known.
func (r *run) osds() []osdEntry {
	var out []osdEntry
	for _, n := range r.reachableNodes() {
		if len(n.OSDs) == 0 {
			continue
		}
		all, ok := fact(r, n.Name, "its disks", n.facts.Disks)
		if !ok {
			continue
		}
		all = r.withForeignOSDs(n, all)
		for i, c := range n.ChooseDisks(all) {
			path := fmt.Sprintf("%s.osds[%d]", n.path, i)
			out = append(out, osdEntry{OSD: c.OSD, path: path, node: n, all: all, disks: c.Disks, missing: c.Missing})
		}
	}
	return out
}

// withForeignOSDs marks the OSDs on the disks that belong to another cluster. These are all if this cluster has no Ceph monitors yet.
// Otherwise that is known only if the layout was read; the plan always finds it out.
func (r *run) withForeignOSDs(n node, disks []pve.Disk) []pve.Disk {
	monitors, known := r.Facts.Ceph.Mons.Get()
	hasNoCeph := known && len(monitors) == 0

	disks = slices.Clone(disks)
	for i, d := range disks {
		volumes := slices.DeleteFunc(slices.Clone(n.facts.Host.Disks.Volumes.Or(nil)), func(v nodes.OSDVolume) bool {
			_, on := v.On(d.Dev)
			return !on
		})
		hasOwn := len(volumes) == 0 || slices.ContainsFunc(volumes, func(v nodes.OSDVolume) bool { return !r.Facts.Layout.IsForeign(v) })
		if len(d.OSDs()) > 0 && (hasNoCeph || !hasOwn) {
			disks[i] = d.WithForeignOSD()
		}
	}
	return disks
}

// withoutOSD returns the disks of an entry that are still to get their OSDs. A logical volume counts as a disk of unknown size and type.
func (r *run) withoutOSD(o osdEntry) []pve.Disk {
	volume := spec.LogicalVolume(o.Dev)
	hasOSD := func(v nodes.OSDVolume) bool {
		return spec.LogicalVolume(v.Path) == volume && !r.Facts.Layout.IsForeign(v)
	}
	if volume != "" && !slices.ContainsFunc(o.node.facts.Host.Disks.Volumes.Or(nil), hasOSD) {
		return []pve.Disk{{Dev: o.Dev}}
	}
	return slices.DeleteFunc(slices.Clone(o.disks), func(d pve.Disk) bool { return len(d.OSDs()) > 0 })
}

func disksExist(r *run) {
	for _, o := range r.osds() {
		if o.missing != "" {
			r.add(Error, o.path, "available disks: "+describeDisks(o.all), "%s: %s", o.node.Name, o.missing)
			r.markAlready(len(o.node.LostOSDs(o.all, r.Facts.Ceph.OSDs.Or(nil))) > 0)
		}
	}
}

// describeDisks lists disks and empty partitions, and what uses the disks.
func describeDisks(disks []pve.Disk) string {
	var out []string
	for _, d := range disks {
		if d.Parent != "" && !d.Empty() {
			continue
		}
		use := cmp.Or(string(d.Used), "empty")
		if ids := d.OSDs(); len(ids) > 0 {
			use = pve.OSDID(ids[0]).String()
		}
		out = append(out, fmt.Sprintf("%s [%d GB, %s]", d.Dev, d.Size.V/1e9, use))
	}
	return cmp.Or(strings.Join(out, ", "), "no disks")
}

// wholeDisk returns the disk of a partition, or d itself.
func wholeDisk(d pve.Disk, disks []pve.Disk) pve.Disk {
	if parent, isPartition := spec.FindDisk(disks, d.Parent); isPartition {
		return parent
	}
	return d
}

// isSystemDisk returns whether the operating system uses the disk d or one of its partitions. disks are all disks and partitions of the
// node.
func isSystemDisk(d pve.Disk, disks []pve.Disk) bool {
	if len(d.OSDs()) > 0 {
		return false
	}
	isSystemPartition := func(p pve.Disk) bool { return p.Parent == d.Dev && p.OfSystem() }
	return d.OfSystem() || slices.ContainsFunc(disks, isSystemPartition)
}

func osDisk(r *run) {
	for _, o := range r.osds() {
		for _, d := range o.disks {
			if isSystemDisk(d, o.all) {
				r.add(Error, o.path, "use another disk, or an empty partition; available disks: "+describeDisks(o.all), "disk %s of %s contains the operating system (%s) and cannot become an OSD", o, o.node.Name, cmp.Or(string(d.Used), "partitions in use"))
			}
		}
	}
}

func disksEmpty(r *run) {
	for _, o := range r.osds() {
		for _, d := range o.disks {
			switch {
			case d.Used == "":
			case len(d.OSDs()) > 0 || o.node.runsTask("cephcreateosd"): // an earlier run has created the OSD, or is still creating it
			case isSystemDisk(d, o.all): // the check OSDisk reports this
			case o.Wipe:
				r.add(Warning, o.path, "apply also needs --allow-wipe", "disk %s of %s contains data (%s), which will be destroyed", o, o.node.Name, d.Used)
			case d.MayBeInUse():
				r.add(Error, o.path, "use another disk, or check it with `lsblk`, `pvs` and `zpool status`",
					"disk %s of %s is not empty (%s), and may be in use", o, o.node.Name, d.Used)
			default:
				r.add(Error, o.path, "use another disk; if nothing needs its data, write wipe: true to erase it", "disk %s of %s is not empty (%s)", o, o.node.Name, d.Used)
			}
		}
	}
}

func disksEqual(r *run) {
	sizes := map[string][]string{} // by node
	var names []string
	for _, o := range r.osds() {
		if !slices.Contains(names, o.node.Name) && spec.LogicalVolume(o.Dev) == "" { // the size of a volume is not known
			names = append(names, o.node.Name)
		}
		for _, d := range o.disks {
			// Round to 10 GB, because disks of the same nominal size differ slightly between manufacturers.
			gigabytes := (d.Size.V + 5e9) / 1e10 * 10
			sizes[o.node.Name] = append(sizes[o.node.Name], fmt.Sprintf("%d GB %s", gigabytes, wholeDisk(d, o.all).Type))
		}
	}
	text := func(node string) string {
		return cmp.Or(strings.Join(slices.Sorted(slices.Values(sizes[node])), ", "), "no disks")
	}
	for _, n := range names {
		if text(n) != text(names[0]) {
			r.addNode(n, Warning, "use the same disks in all nodes", "has %s for OSDs, but %s has %s: larger disks get more load", text(n), names[0], text(names[0]))
		}
	}
}

// raidModel matches the model of a disk behind a RAID controller.
var raidModel = regexp.MustCompile(`(?i)perc|megaraid|logical volume|lsi mr|raid`)

func diskHealth(r *run) {
	for _, o := range r.osds() {
		for _, d := range o.disks {
			d = wholeDisk(d, o.all)
			percentLeft, err := strconv.Atoi(string(d.Wearout)) // N/A for hard disks
			switch {
			case d.Health != "" && !slices.Contains([]string{"PASSED", "OK", "UNKNOWN"}, d.Health):
				r.addNode(o.node.Name, Warning, "replace the disk", "disk %s (%s) reports its health as %s", d.Dev, d.Model, d.Health)
			case err == nil && percentLeft < 20:
				r.addNode(o.node.Name, Warning, "replace the disk", "disk %s (%s) has only %d %% of its lifetime left", d.Dev, d.Model, percentLeft)
			}
			if raidModel.MatchString(string(d.Model)) {
				r.addNode(o.node.Name, Warning, "switch the controller to HBA or IT mode", "disk %s (%s) is behind a RAID controller, which hides disk errors from Ceph and can lose writes at a power failure", d.Dev, d.Model)
			}
		}
	}
}
