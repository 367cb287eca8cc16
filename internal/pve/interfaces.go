package pve

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// An Interface is an entry of /etc/network/interfaces on a node.
type Interface struct {
	Name     string       `pve:"iface"` // vmbr0
	Kind     string       `pve:"type"`  // bridge, bond, eth, vlan, OVSBridge, …
	Address4 netip.Prefix `pve:"cidr"`
	Address6 netip.Prefix `pve:"cidr6"`
	Gateway4 netip.Addr   `pve:"gateway"`
	Gateway6 netip.Addr   `pve:"gateway6"`
	Ports    List         `pve:"bridge_ports" sep:" "` // of a bridge
	OVSPorts List         `pve:"ovs_ports" sep:" "`    // of an Open vSwitch bridge
	Slaves   List         `pve:"slaves" sep:" "`       // of a bond
	Below    string       `pve:"vlan-raw-device"`      // of a VLAN
	VLAN     int          `pve:"vlan-id"`
	MTU      int          `pve:"mtu"` // 0: not set
	Auto     Bool         `pve:"autostart" unset:"0"`
	Exists   Bool         `pve:"exists"` // the network card exists; not set for bridges and bonds

	Rest Settings
}

// Interfaces are the network interfaces of a node. A PUT removes addresses, ports and slaves that it does not contain.
func Interfaces(node string) Objects[Interface] {
	return Objects[Interface]{Path: "/nodes/" + node + "/network", Noun: "interface", Whole: []string{
		"type", "autostart", "comments", "comments6", "mtu", "cidr", "cidr6", "gateway", "gateway6",
		"bridge_ports", "bridge_vids", "bridge_vlan_aware", "slaves", "bond-primary", "bond_mode", "bond_xmit_hash_policy",
		"vlan-id", "vlan-raw-device", "ovs_bonds", "ovs_bridge", "ovs_options", "ovs_ports", "ovs_tag",
	}}
}

func (i Interface) Addresses() []netip.Prefix {
	return slices.DeleteFunc([]netip.Prefix{i.Address4, i.Address6}, func(a netip.Prefix) bool { return !a.IsValid() })
}

// Family returns the address of the same family as another one.
func (i Interface) Family(of netip.Prefix) netip.Prefix {
	if of.Addr().Is4() {
		return i.Address4
	}
	return i.Address6
}

// Dropped returns what Proxmox VE removes from the file when it writes this interface, "" if nothing: a section without a
// static address that uses DHCP or autoconfiguration, or has other lines. No parameter can keep it (update_network in
// PVE::API2::Network).
func (i Interface) Dropped() string {
	for _, family := range []struct {
		name, suffix string
		address      netip.Prefix
		stays        bool // the section stays, because the other family has no address either
	}{{"inet", "", i.Address4, !i.Address6.IsValid()}, {"inet6", "6", i.Address6, false}} {
		method, lines := i.Rest["method"+family.suffix], i.Rest["options"+family.suffix]
		switch {
		case family.address.IsValid():
		case method != "" && method != "manual" && method != "static":
			return "`" + family.name + " " + method + "`"
		case lines != "" && !family.stays:
			return "`" + family.name + "` with `" + lines + "`"
		}
	}
	return ""
}

// carriers returns the ports of a bridge, or the interface below a VLAN.
func (i Interface) carriers() []string {
	out := slices.Concat([]string(i.Ports), i.OVSPorts)
	if i.Below != "" {
		out = append(out, i.Below)
	}
	return out
}

// carriesMTU reports whether Proxmox VE accepts the interface as a port of another one with this MTU. An interface without an MTU
// has the default of Ethernet, but a bond without one is accepted for any MTU.
func (i Interface) carriesMTU(mtu int) bool {
	if i.MTU == 0 {
		return i.Kind == "bond" || mtu <= defaultMTU
	}
	return i.MTU >= mtu
}

// defaultMTU is the MTU of Ethernet.
const defaultMTU = 1500

type Network map[string]Interface

func (n Network) Names() []string { return slices.Sorted(maps.Keys(n)) }

// Holding returns the name of the first interface that has an address, or "".
func (n Network) Holding(a netip.Addr) string {
	if names := n.Holders(a); len(names) > 0 {
		return names[0]
	}
	return ""
}

// Holders returns the names of the interfaces that have an address. In a routed mesh there are several.
func (n Network) Holders(a netip.Addr) []string {
	var names []string
	for _, name := range n.Names() {
		if slices.ContainsFunc(n[name].Addresses(), func(p netip.Prefix) bool { return p.Addr() == a }) {
			names = append(names, name)
		}
	}
	return names
}

// ParseNetworks reads a list of networks, as in ceph.conf. The web interface writes them with the address of a node: 10.0.0.11/24.
func ParseNetworks(s string) []netip.Prefix {
	var out []netip.Prefix
	for _, word := range ParseList(s) {
		if p, err := netip.ParsePrefix(word); err == nil && !slices.Contains(out, p.Masked()) {
			out = append(out, p.Masked())
		}
	}
	return out
}

// Missing returns whether the node does not have an interface. A removed network card can still be configured.
func (n Network) Missing(name string) bool {
	i, configured := n[name]
	if !configured {
		return true
	}
	return i.Kind == "eth" && !i.Exists.V && n.reportsExistence()
}

// reportsExistence reports whether any interface has the property "exists". Old versions of Proxmox VE do not send it.
func (n Network) reportsExistence() bool {
	for _, i := range n {
		if i.Exists.V {
			return true
		}
	}
	return false
}

// MTU returns the MTU of an interface. The default is that of Ethernet, for a bond that of its slaves.
func (n Network) MTU(name string) int {
	i := n[name]
	switch {
	case i.MTU > 0:
		return i.MTU
	case len(i.Slaves) == 0:
		return defaultMTU
	}

	least := 0
	for _, slave := range i.Slaves {
		mtu := n.MTU(slave)
		isLeast := least == 0 || mtu < least
		if slave != name && isLeast {
			least = mtu
		}
	}
	return least
}

// vlanName matches a VLAN that needs no entry: eno1.50.
var vlanName = regexp.MustCompile(`^(.+)\.\d+$`)

// Refused returns why Proxmox VE would refuse a configuration, by interface (PVE::Network::Interfaces; seen on 9.2).
func (n Network) Refused() map[string]string {
	out, owner, gateways := map[string]string{}, map[string]string{}, map[bool]string{}
	for _, name := range n.Names() {
		i := n[name]
		for _, p := range slices.Concat(i.carriers(), i.Slaves) {
			port, there := n[p]
			if m := vlanName.FindStringSubmatch(p); m != nil && !there {
				port, there = n[m[1]]
				port.Address4, port.Address6 = netip.Prefix{}, netip.Prefix{}
			}

			switch {
			case !there:
				out[name] = fmt.Sprintf("there is no interface %s; use one of %s", p, strings.Join(n.Names(), ", "))
			case p != i.Below && owner[p] != "":
				out[name] = fmt.Sprintf("%s already belongs to %s", p, owner[p])
			case p != i.Below && i.Kind == "bridge" && len(port.Addresses()) > 0:
				out[name] = fmt.Sprintf("%s has the address %s, but a port of a bridge cannot have an address", p, port.Addresses()[0])
			case slices.Contains(i.Slaves, p) && i.MTU > 0 && i.MTU < port.MTU:
				out[name] = fmt.Sprintf("its MTU %d is smaller than the MTU %d of %s", i.MTU, port.MTU, p)
			case !slices.Contains(i.Slaves, p) && !port.carriesMTU(i.MTU):
				out[name] = fmt.Sprintf("its MTU %d is larger than the MTU of its port %s", i.MTU, p)
			}
			if p != i.Below {
				owner[p] = name
			}
		}

		for _, g := range []netip.Addr{i.Gateway4, i.Gateway6} {
			if other := gateways[g.Is4()]; g.IsValid() && other != "" && other != name {
				out[name] = fmt.Sprintf("%s already has a default gateway", other)
			}
			if g.IsValid() {
				gateways[g.Is4()] = name
			}
		}
	}
	return out
}

// MigrationNetworks returns the network for migrations in the text of datacenter.cfg, or nil.
func MigrationNetworks(datacenterCfg string) []netip.Prefix {
	for line := range strings.Lines(datacenterCfg) {
		key, value, _ := strings.Cut(line, ":")
		if strings.TrimSpace(key) != "migration" {
			continue
		}
		for property := range strings.SplitSeq(strings.TrimSpace(value), ",") {
			if network, is := strings.CutPrefix(property, "network="); is {
				return ParseNetworks(network)
			}
		}
	}
	return nil
}
