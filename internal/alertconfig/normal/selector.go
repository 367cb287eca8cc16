package normal

import (
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Selector is one item of a list in the file: NAME, then " on NODE" or " in VMID", and "@CLUSTER" if it has these.
type Selector struct {
	Kind    Kind
	Name    string
	Node    string // "" for all nodes
	Guest   string // the VMID of a mount point; "" for all VMs
	Cluster string // "" for all clusters
	Line    int
}

const (
	onNode  = " on "
	inGuest = " in "
)

var (
	guestName    = lazyregexp.New(`^[1-9][0-9]{2,8}$`)
	nodeName     = lazyregexp.New(`^[a-zA-Z0-9][a-zA-Z0-9-]*$`)
	tagName      = lazyregexp.New(`^\w[\w.+-]{0,99}$`)
	otherName    = lazyregexp.New(`^[\w./][\w./:+ -]{0,99}$`)
	serialName   = lazyregexp.New(`^[^\pC@"'$\\]{1,100}$`)
	mountPoint   = lazyregexp.New(`^(/|[A-Z]:\\)[\pL\p{Nd}/\\:._+=, …-]{0,200}$`)
	mountInGuest = lazyregexp.New(`^(.+)` + inGuest + `(\d+)$`)
	clusterName  = lazyregexp.New(`^[\w.-]+$`)
)

// ParseSelector reads one item of a list. The second result is false if the list cannot have that item.
func ParseSelector(kind Kind, item string) (Selector, bool) {
	name, cluster, hasCluster := strings.Cut(item, "@")
	if hasCluster && !clusterName.MatchString(cluster) {
		return Selector{}, false
	}
	s := Selector{Kind: kind, Name: name, Cluster: cluster}

	if object, node, hasNode := strings.Cut(name, onNode); hasNode && kind.CanBeOnNode() {
		s.Name = strings.TrimSpace(object)
		s.Node = strings.TrimSpace(node)
		if !nodeName.MatchString(s.Node) {
			return Selector{}, false
		}
	}

	switch kind {
	case MountPoints:
		if parts := mountInGuest.FindStringSubmatch(name); parts != nil {
			s.Name = strings.TrimSpace(parts[1])
			s.Guest = parts[2]
		}
		return s, mountPoint.MatchString(s.Name) && (s.Guest == "" || guestName.MatchString(s.Guest))
	case Guests:
		return s, guestName.MatchString(s.Name)
	case Nodes:
		return s, nodeName.MatchString(s.Name)
	case Tags:
		return s, tagName.MatchString(s.Name)
	case Disks:
		return s, serialName.MatchString(s.Name)
	}
	return s, otherName.MatchString(s.Name)
}

// Matches reports whether the selector names an object, whatever its cluster is. Proxmox VE ignores the case of tags by default.
func (s Selector) Matches(o Object) bool {
	if s.Kind != Tags {
		isOnNode := s.Node == "" || s.Node == o.Node
		isInGuest := s.Guest == "" || s.Guest == o.NameAs(Guests)
		return s.Name == o.NameAs(s.Kind) && isOnNode && isInGuest
	}
	for tag := range strings.SplitSeq(o.Tags, ";") {
		if strings.EqualFold(tag, s.Name) {
			return true
		}
	}
	return false
}

// FitsAlert reports whether an alert has the labels that the selector compares.
func (s Selector) FitsAlert(alert string) bool {
	return s.Kind.LabelIn(alert) != "" && (s.Node == "" || Nodes.LabelIn(alert) != "")
}

// String returns the selector for a sentence, such as "guest 205" or "pool rpool on pve2".
func (s Selector) String() string { return s.Kind.Noun() + " " + s.item() }

// item returns the selector as the file has it, without its cluster.
func (s Selector) item() string {
	switch {
	case s.Node != "":
		return s.Name + onNode + s.Node
	case s.Guest != "":
		return s.Name + inGuest + s.Guest
	}
	return s.Name
}

// Key returns the selector as KeysOf lists it.
func (s Selector) Key() string {
	if s.Kind == Tags {
		return strings.ToLower(s.Name)
	}
	return s.item()
}

// KeysOf returns the Key of each selector of a kind that would match one of the objects.
func KeysOf(kind Kind, objects []Object) map[string]bool {
	keys := map[string]bool{}
	for _, o := range objects {
		if kind != Tags {
			keys[o.NameAs(kind)] = true
			keys[Selector{Name: o.NameAs(kind), Node: o.Node}.item()] = true
			continue
		}
		for tag := range strings.SplitSeq(strings.ToLower(o.Tags), ";") {
			keys[tag] = true
		}
	}
	return keys
}
