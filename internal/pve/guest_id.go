package pve

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// The kinds of guests, as the API calls them.
const (
	KindVM        = "qemu"
	KindContainer = "lxc"
)

// A GuestID identifies a guest. No two guests of a cluster have the same VMID, whatever their kind.
type GuestID struct {
	Kind string // KindVM, KindContainer, or "" if only the VMID is known
	VMID int
}

// IDOfVM returns the ID of a virtual machine.
func IDOfVM(vmid int) GuestID { return GuestID{Kind: KindVM, VMID: vmid} }

// GuestIDOfKind returns the ID of a guest whose kind and VMID are separate texts, as in the names of files and tasks. The VMID is 0
// if its text is no number.
func GuestIDOfKind(kind, vmid string) GuestID {
	id, _ := ParseGuestID(vmid)
	id.Kind = kind
	return id
}

// String returns the ID as people see it, and as the HA manager writes it: vm:100, ct:101. Without a kind, it is the VMID.
func (id GuestID) String() string {
	switch id.Kind {
	case KindVM:
		return "vm:" + strconv.Itoa(id.VMID)
	case KindContainer:
		return "ct:" + strconv.Itoa(id.VMID)
	}
	return strconv.Itoa(id.VMID)
}

// Named returns the ID with the name of the guest, as all output for people shows it: vm:100 (mail). Without a name, it returns only the
// ID.
func (id GuestID) Named(name string) string {
	if !id.IsName(name) {
		return id.String()
	}
	return id.String() + " (" + name + ")"
}

// IsName reports whether name is a real name of the guest. It is false for "", and for the placeholders that Proxmox VE reports for a guest
// without a name: VM 100, CT101.
func (id GuestID) IsName(name string) bool {
	vmid := strconv.Itoa(id.VMID)
	return name != "" && name != "VM "+vmid && name != "CT"+vmid
}

// Label returns the ID as the API and the label id of metrics have it: qemu/100, lxc/101. The ID must have a kind.
func (id GuestID) Label() string { return id.Kind + "/" + strconv.Itoa(id.VMID) }

// MarshalText returns String.
func (id GuestID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseGuestID accepts.
func (id *GuestID) UnmarshalText(text []byte) error {
	parsed, ok := ParseGuestID(string(text))
	if !ok {
		return fmt.Errorf("%q is not the ID of a guest", text)
	}
	*id = parsed
	return nil
}

// ParseGuestID reads a result of String or Label.
func ParseGuestID(text string) (id GuestID, ok bool) {
	number := text
	if i := strings.IndexAny(text, ":/"); i >= 0 {
		number = text[i+1:]
		switch text[:i+1] {
		case "vm:", "qemu/":
			id.Kind = KindVM
		case "ct:", "lxc/":
			id.Kind = KindContainer
		default:
			return GuestID{}, false
		}
	}
	vmid, err := strconv.ParseUint(number, 10, 31)
	if err != nil || vmid == 0 {
		return GuestID{}, false
	}
	id.VMID = int(vmid)
	return id, true
}

// SIDOfLabel converts the label id of a metric to the ID of an HA resource: qemu/100 to vm:100. A label that names no guest is returned
// unchanged.
func SIDOfLabel(label string) string {
	if id, ok := ParseGuestID(label); ok {
		return id.String()
	}
	return label
}

// A GuestSelector is a guest as a person has typed it: by its ID, or else by its name.
type GuestSelector struct {
	ID   GuestID
	Name string // set only if there is no ID
}

var (
	// guestWord matches the ID in the messages of Proxmox VE: VM 100, CT 101.
	guestWord = regexp.MustCompile(`^(?i:(vm|ct)) (\d+)`)
	// idWithName matches a single guest as Named writes it, such as "vm:100 (mail)". It does not match a list of guests.
	idWithName = regexp.MustCompile(`^(\S+) \([^)]*\)+$`)
	guestName  = regexp.MustCompile(`^[a-zA-Z0-9][a-zA-Z0-9._-]*$`)
)

// ParseGuestSelector reads a guest on the command line: 100, vm:100, qemu/100, "VM 100", "vm:100 (mail)", or the name mail.
func ParseGuestSelector(text string) (GuestSelector, error) {
	rest := strings.TrimPrefix(strings.TrimSpace(text), "guest ") // our output writes "guest 100" if the kind is not known
	if found := guestWord.FindStringSubmatch(rest); found != nil {
		rest = strings.ToLower(found[1]) + ":" + found[2] + rest[len(found[0]):]
	}
	idText := rest
	if found := idWithName.FindStringSubmatch(rest); found != nil {
		idText = found[1]
	}
	if id, ok := ParseGuestID(idText); ok {
		return GuestSelector{ID: id}, nil
	}

	isNumber := strings.Trim(rest, "0123456789") == ""
	if isNumber || !guestName.MatchString(rest) {
		return GuestSelector{}, fmt.Errorf("%q is not a guest: write its ID, such as vm:100 or 100, or its name", text)
	}
	return GuestSelector{Name: rest}, nil
}

// String returns the ID or the name.
func (r GuestSelector) String() string {
	if r.Name != "" {
		return r.Name
	}
	return r.ID.String()
}

// Find returns the guest that r refers to. It fails if there is no such guest, if r says VM for a container or the reverse, or if several
// guests have the name.
func (r GuestSelector) Find(guests []Guest) (Guest, error) {
	var found []Guest
	for _, g := range guests {
		if r.matches(g) {
			found = append(found, g)
		}
	}

	if len(found) == 0 {
		return Guest{}, fmt.Errorf("the cluster has no guest %s", r)
	}
	if len(found) > 1 {
		var ids []string
		for _, g := range found {
			ids = append(ids, g.ID().String())
		}
		return Guest{}, fmt.Errorf("several guests have the name %s: write one of %s", r, strings.Join(ids, ", "))
	}
	if r.ID.Kind != "" && r.ID != found[0].ID() {
		return Guest{}, fmt.Errorf("the cluster has no guest %s, but it has %s", r, found[0])
	}
	return found[0], nil
}

func (r GuestSelector) matches(g Guest) bool {
	if r.Name != "" {
		return g.Name == r.Name
	}
	return g.VMID == r.ID.VMID
}
