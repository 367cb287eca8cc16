package nodedisk

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Proxmox VE overwrites each disk that its list shows as unused, but that list misses uses: see nodes.DiskProbe.

// readErrors is the use of a disk whose content is unknown.
const readErrors = "read errors"

// ProbeEmpty probes the disks that Proxmox VE lists as unused, and sets the field Used of those that are not.
func (d *Inventory) ProbeEmpty(o *op.Op) error {
	var empty []*pve.Disk
	var devices []string
	for i, disk := range d.Disks {
		if disk.Empty() {
			empty = append(empty, &d.Disks[i])
			devices = append(devices, disk.Dev)
		}
	}

	probes, err := nodes.ProbeDisks(o.Ctx, o.Nodes.Shell(d.Node), devices...)
	for i, p := range probes {
		empty[i].Used = pve.Text(useOf(p))
	}
	return err
}

func probe(o *op.Op, node, device string) (nodes.DiskProbe, error) {
	probes, err := nodes.ProbeDisks(o.Ctx, o.Nodes.Shell(node), device)
	if err != nil {
		return nodes.DiskProbe{}, err
	}
	return probes[0], nil
}

// useOf returns what a probed disk has, or "" if it is empty.
func useOf(p nodes.DiskProbe) string {
	switch {
	case userOf(p) != "":
		return "data of " + userOf(p)
	case len(p.Signatures) > 0:
		return p.Signatures[0]
	case len(p.Partitions) > 0:
		return "partitions"
	case p.Claimed:
		return "data of a kernel driver"
	case p.Unreadable:
		return readErrors
	}
	return ""
}

// userOf names a guest or a program that uses a probed disk, or returns "".
func userOf(p nodes.DiskProbe) string {
	switch {
	case len(p.Guests) > 0:
		return "guest " + p.Guests[0]
	case len(p.Programs) > 0:
		return fmt.Sprintf("the program %q", p.Programs[0])
	}
	return ""
}

// findAgain returns the present state of a disk or partition from an earlier list. It fails if the device name now belongs to another one.
func (d Inventory) findAgain(o *op.Op, earlier pve.Disk) (pve.Disk, error) {
	if earlier.Parent != "" {
		partitions, err := AddPartitions(o, d.Node, nil)
		if err != nil {
			return pve.Disk{}, err
		}
		d.Disks = slices.DeleteFunc(partitions, func(p pve.Disk) bool { return p.Dev != earlier.Dev })
		if err := d.ProbeEmpty(o); err != nil {
			return pve.Disk{}, err
		}
	}

	for _, disk := range d.Disks {
		if disk.Dev == earlier.Dev && disk.Serial == earlier.Serial && disk.WWN == earlier.WWN && disk.Size == earlier.Size {
			return disk, nil
		}
	}
	err := errors.New(earlier.Dev + " is not the disk of the plan any more")
	return pve.Disk{}, op.Advise(err, d.Node, "run the command again")
}

// CheckEmpty returns an error unless a disk of a plan still has its device name, and is still empty.
func CheckEmpty(o *op.Op, node string, planned pve.Disk) error {
	disks, err := list(o, node)
	if err != nil {
		return err
	}
	disk, err := disks.findAgain(o, planned)
	if err != nil {
		return err
	}
	if !disk.Empty() {
		return op.Advise(fmt.Errorf("the disk is not empty any more (%s)", disk.Used), node, "use another disk")
	}
	return nil
}

// WhyNoDB returns why a disk or partition must not get the DB or WAL of an OSD, although Proxmox VE would accept it.
// Other OSDs can share the device.
func WhyNoDB(o *op.Op, node, device string) (operation.Reasons, error) {
	listed, err := listWithPartitions(o, node)
	if err != nil {
		return nil, err
	}
	p, err := probe(o, node, device)
	if err != nil {
		return nil, err
	}
	return whyNoDB(listed, p, device), nil
}

// whyNoDB judges the probed device p. listed are the disks and partitions of its node.
func whyNoDB(listed []pve.Disk, p nodes.DiskProbe, device string) operation.Reasons {
	i := slices.IndexFunc(listed, func(d pve.Disk) bool { return d.Dev == p.Device })
	if i < 0 {
		return operation.Because(NoSuchDisk, "the node has no disk or partition %s for the DB or WAL; see `lsblk`", device)
	}
	if isOverwritten := listed[i].Empty(); !isOverwritten { // Proxmox VE adds a volume or a partition, or refuses the device
		p = nodes.DiskProbe{Guests: p.Guests}
	}
	if use := useOf(p); use != "" {
		return operation.Because(diskInUse, "%s cannot get a DB or WAL: it has %s; use another disk", device, use)
	}
	return nil
}

// WhyNoDBInFile is WhyNoDB for the device in db: of a cluster file, which also must not have partitions.
func WhyNoDBInFile(o *op.Op, node, device string) (operation.Reasons, error) {
	p, err := probe(o, node, device)
	if err != nil {
		return nil, err
	}
	listed, err := listWithPartitions(o, node)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(listed, func(d pve.Disk) bool { return d.Parent == p.Device }) {
		return operation.Because(diskInUse, "%s cannot get a DB: %s; %s", device, spec.DBDiskHasPartitions, spec.PartitionForDB(p.Device)), nil
	}
	return whyNoDB(listed, p, device), nil
}

// UseOfVolume returns what a logical volume has, or "" if it is empty. exists is false if it is missing, inactive or cannot be read.
func UseOfVolume(o *op.Op, node, path string) (use string, exists bool, err error) {
	p, err := probe(o, node, path)
	if use = useOf(p); use == readErrors {
		return "", false, err
	}
	return use, true, err
}

// UseBesideCeph returns what a disk or partition has, or "" if it is empty or has a volume group of Ceph.
func UseBesideCeph(o *op.Op, node, device string) (string, error) {
	p, err := probe(o, node, device)
	if err != nil {
		return "", err
	}
	physical, err := nodes.ReadPhysicalVolumes(o.Ctx, o.Nodes.Shell(node))
	if strings.HasPrefix(Uses{Physical: physical}.PhysicalVolume(p.Device).Group, "ceph-") {
		p = nodes.DiskProbe{Guests: p.Guests}
	}
	return useOf(p), err
}
