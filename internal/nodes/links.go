package nodes

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Link is a network interface in the kernel of a node. The API lists only those of /etc/network/interfaces. So it lacks the links of
// included files and of guests, and the VLANs that Proxmox VE makes for guests with a tag.
type Link struct {
	Name      string
	AltNames  []string // Proxmox VE 9 accepts them in its configuration
	Master    string   // the bridge or bond that has it as a port
	Device    string   // of a VLAN: the link that carries it
	Tag       int      // of a VLAN
	MTU       int
	HasLink   bool
	Addresses []netip.Prefix // as in ReadAddresses

	BondMode    string
	IsVLANAware bool // of a bridge
}

// Links are all links of a node.
type Links []Link

// ReadLinks asks the kernel of a node for its links.
func ReadLinks(ctx context.Context, s Shell) (Links, error) {
	links := runAndParse(ctx, s, parseLinks, Query("ip", "-json", "-details", "address"))
	return links.Or(nil), links.Err()
}

// An ipLink is a link in the output of `ip -json address`. Info needs the option -details.
type ipLink struct {
	Name     string   `json:"ifname"`
	AltNames []string `json:"altnames"`
	Flags    []string `json:"flags"`
	MTU      int      `json:"mtu"`
	Master   string   `json:"master"`
	Device   string   `json:"link"`
	Info     struct {
		Kind string          `json:"info_kind"`
		Data json.RawMessage `json:"info_data"` // its form depends on the kind
	} `json:"linkinfo"`
	Addresses []struct {
		Local     netip.Addr `json:"local"`
		Bits      int        `json:"prefixlen"`
		Temporary bool       `json:"temporary"`
	} `json:"addr_info"`
}

// usableAddresses leaves out loopback, link-local and temporary addresses, because other nodes cannot use them to reach a daemon.
func (l ipLink) usableAddresses() (all []netip.Prefix) {
	if !slices.Contains(l.Flags, "UP") {
		return nil
	}
	for _, a := range l.Addresses {
		p := netip.PrefixFrom(a.Local, a.Bits)
		if p.IsValid() && !a.Local.IsLoopback() && !a.Local.IsLinkLocalUnicast() && !a.Temporary {
			all = append(all, p)
		}
	}
	return all
}

func parseLinks(out string) (Links, error) {
	var rows []ipLink
	if err := json.Unmarshal([]byte(out), &rows); err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, errors.New("no links")
	}

	var all Links
	for _, row := range rows {
		l := Link{
			Name: row.Name, AltNames: row.AltNames, Master: row.Master, MTU: row.MTU,
			HasLink: slices.Contains(row.Flags, "LOWER_UP"), Addresses: row.usableAddresses(),
		}
		if err := l.setDetails(row); err != nil {
			return nil, err
		}
		all = append(all, l)
	}
	return all, nil
}

// setDetails adds what only a VLAN, a bond or a bridge has. Other kinds use the same keys for other things.
func (l *Link) setDetails(row ipLink) error {
	if !slices.Contains([]string{"vlan", "bond", "bridge"}, row.Info.Kind) || row.Info.Data == nil {
		return nil
	}
	var details struct {
		Tag       int    `json:"id"`
		Mode      string `json:"mode"`
		Filtering int    `json:"vlan_filtering"`
	}
	if err := json.Unmarshal(row.Info.Data, &details); err != nil {
		return err
	}

	l.Tag = details.Tag
	l.BondMode = details.Mode
	l.IsVLANAware = details.Filtering != 0
	if l.Tag > 0 {
		l.Device = row.Device
	}
	return nil
}

// HasName reports whether a name is that of the link, or one of its alternative names.
func (l Link) HasName(name string) bool { return l.Name == name || slices.Contains(l.AltNames, name) }

// Named returns the link with a name or an alternative name, or the zero value.
func (all Links) Named(name string) Link {
	if i := slices.IndexFunc(all, func(l Link) bool { return l.HasName(name) }); i >= 0 {
		return all[i]
	}
	return Link{}
}

// Holding returns the link that has an address, or the zero value.
func (all Links) Holding(a netip.Addr) Link {
	for _, l := range all {
		if slices.ContainsFunc(l.Addresses, func(p netip.Prefix) bool { return p.Addr() == a }) {
			return l
		}
	}
	return Link{}
}

// Addresses returns the addresses of all links.
func (all Links) Addresses() (addresses []netip.Prefix) {
	for _, l := range all {
		addresses = append(addresses, l.Addresses...)
	}
	return addresses
}

// IsUsed reports whether the link with a name has an address, a VLAN or a guest, or is a port of a link that has.
func (all Links) IsUsed(name string) bool {
	l := all.Named(name)
	if l.Name == "" {
		return false
	}
	hasVLAN := slices.ContainsFunc(all, func(other Link) bool { return other.Device == l.Name })
	return len(l.Addresses) > 0 || hasVLAN || len(all.Guests(l.Name)) > 0 || all.IsUsed(l.Master)
}

// guestLink matches the link of a VM, of a container, or of the firewall of one of them.
var guestLink = regexp.MustCompile(`^(?:tap|veth|fwpr)(\d+)[ip]\d+$`)

// Guests returns the IDs of the guests that are connected to a bridge.
func (all Links) Guests(bridge string) (vmids []int) {
	for _, l := range all {
		if m := guestLink.FindStringSubmatch(l.Name); m != nil && bridge != "" && l.Master == bridge {
			vmid, _ := strconv.Atoi(m[1]) // the name of a link has at most 15 characters
			vmids = append(vmids, vmid)
		}
	}
	slices.Sort(vmids)
	return slices.Compact(vmids)
}

// IsOnlyForGuests reports whether a VLAN is as Proxmox VE makes it for guests with a tag: a port of a bridge such as vmbr0v30, which has
// no address, and no other ports than guests and VLANs. SDN connects such a bridge to that of its VNet.
func (all Links) IsOnlyForGuests(vlan Link) bool {
	if !strings.HasSuffix(vlan.Master, "v"+strconv.Itoa(vlan.Tag)) || len(all.Named(vlan.Master).Addresses) > 0 {
		return false
	}
	return !slices.ContainsFunc(all, func(l Link) bool { return l.Master == vlan.Master && l.Tag == 0 && !guestLink.MatchString(l.Name) })
}
