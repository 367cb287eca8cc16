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
	Guests        Kind = "guests"
	Tags          Kind = "tags"
	ResourcePools Kind = "resourcePools"
	Storages      Kind = "storages"
	Pools         Kind = "pools" // of Ceph, ZFS, LVM thin or md
	Disks         Kind = "disks" // by serial number
	Nodes         Kind = "nodes"
)

// Kinds returns all kinds, the most specific first.
func Kinds() []Kind { return []Kind{Guests, Tags, ResourcePools, Storages, Pools, Disks, Nodes} }

// Noun returns the word for one object of the kind.
func (k Kind) Noun() string {
	if k == ResourcePools {
		return "resource pool"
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
	case Nodes:
		return o.Node
	}
	return ""
}

// A Selector is one item of a list in the file.
type Selector struct {
	Kind    Kind
	Name    string
	Cluster string // "" for all clusters
	Line    int
}

// Matches reports whether the selector names an object, whatever its cluster is. Proxmox VE ignores the case of tags by default.
func (s Selector) Matches(o Object) bool {
	if s.Kind != Tags {
		return s.Name == o.NameAs(s.Kind)
	}
	for tag := range strings.SplitSeq(o.Tags, ";") {
		if strings.EqualFold(tag, s.Name) {
			return true
		}
	}
	return false
}

// String returns the selector for a sentence, such as "guest 205".
func (s Selector) String() string { return s.Kind.Noun() + " " + s.Name }

// Key returns the name of the selector as KeysOf lists it.
func (s Selector) Key() string {
	if s.Kind == Tags {
		return strings.ToLower(s.Name)
	}
	return s.Name
}

// KeysOf returns the Key of each selector of a kind that would match one of the objects.
func KeysOf(kind Kind, objects []Object) map[string]bool {
	keys := map[string]bool{}
	for _, o := range objects {
		if kind != Tags {
			keys[o.NameAs(kind)] = true
			continue
		}
		for tag := range strings.SplitSeq(strings.ToLower(o.Tags), ";") {
			keys[tag] = true
		}
	}
	return keys
}
