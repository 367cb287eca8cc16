package normal

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/alertlabels"
)

// A Kind is a kind of object. Its value is the key of such a list in the file.
type Kind string

// The kinds of objects.
const (
	MountPoints   Kind = "mountPoints" // of file systems in VMs
	Guests        Kind = "guests"
	Tags          Kind = "tags"
	ResourcePools Kind = "resourcePools"
	Storages      Kind = "storages"
	Pools         Kind = "pools" // of Ceph, ZFS, LVM thin or md
	Disks         Kind = "disks" // by serial number
	Services      Kind = "services"
	Nodes         Kind = "nodes"
)

// Kinds returns all kinds, the most specific first.
func Kinds() []Kind {
	return []Kind{MountPoints, Guests, Tags, ResourcePools, Storages, Pools, Disks, Services, Nodes}
}

// CanBeOnNode reports whether an item of the kind can name the node of its object, as "rpool on pve2" does.
func (k Kind) CanBeOnNode() bool { return k == Storages || k == Pools || k == Disks || k == Services }

// Noun returns the word for one object of the kind.
func (k Kind) Noun() string {
	switch k {
	case ResourcePools:
		return "resource pool"
	case MountPoints:
		return "mount point"
	}
	return strings.TrimSuffix(string(k), "s")
}

// LabelIn returns the label by which an alert of the full set names an object of the kind, or "" if the alert is not about one.
func (k Kind) LabelIn(alert string) string {
	var have, want []string
	switch k {
	case Guests, Tags, ResourcePools:
		have, want = alertlabels.About(alert), []string{"id", "vmid"}
	case Nodes:
		have, want = alertlabels.About(alert), []string{"node"}
	case Storages:
		if alert == "GuestStorageLost" { // in the core, it is about guests. A storage that sleeps must not hide them.
			return ""
		}
		have, want = alertlabels.Object(alert), []string{"storage"}
	case Pools:
		if alert == "CephPoolFull" { // the core has only Ceph's health check, which names no pool
			return ""
		}
		have, want = alertlabels.Object(alert), []string{"pool"}
	case Disks:
		have, want = alertlabels.Object(alert), []string{"serial"}
	case Services:
		have, want = alertlabels.Object(alert), []string{"daemon"}
	case MountPoints:
		have, want = alertlabels.Object(alert), []string{"mountpoint"}
	}

	for _, alternatives := range have {
		if label, _, _ := strings.Cut(alternatives, "|"); slices.Contains(want, label) {
			return label
		}
	}
	return ""
}

// KindsOf returns the kinds of objects that the file can name for an alert, the most specific first.
func KindsOf(alert string) (all []Kind) {
	for _, k := range Kinds() {
		if k.LabelIn(alert) != "" {
			all = append(all, k)
		}
	}
	return all
}

// An Object is what a fault or a measured value is about. A field that does not apply is zero.
type Object struct {
	VMID         int
	Tags         string // as Proxmox VE lists them, with semicolons
	ResourcePool string
	Storage      string
	Pool         string
	Serial       string
	Service      string
	MountPoint   string
	Node         string // "" for a shared storage
}

// NameAs returns the name of the object in a list of a kind, or "". It is "" for Tags, because a guest can have several.
func (o Object) NameAs(k Kind) string {
	switch k {
	case Guests:
		if o.VMID > 0 {
			return strconv.Itoa(o.VMID)
		}
	case ResourcePools:
		return o.ResourcePool
	case Storages:
		return o.Storage
	case Pools:
		return o.Pool
	case Disks:
		return o.Serial
	case Services:
		return o.Service
	case MountPoints:
		return o.MountPoint
	case Nodes:
		return o.Node
	}
	return ""
}
