package spec

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// omitNetworkSettings names each part of a node's network that its entry n lacks, apart from whole Linux bonds and bridges. An empty plan
// cannot show such a part, because apply does not change what the file omits.
func (i *importer) omitNetworkSettings(n Node) {
	m, _ := i.inventory.Node(n.Name)
	all, ok := m.Network.Get()
	if !ok {
		i.omit("on %s, the network: it could not be read", n.Name)
		return
	}

	d := describedNetwork{c: i.c, node: n, have: all, wired: i.c.Wiring(n)}
	for _, name := range all.Names() {
		iface := all[name]
		if lacking := slices.Concat(d.lackingKind(iface), d.lackingAddresses(iface), d.lackingOptions(iface)); len(lacking) > 0 {
			i.omit("on %s, settings of %s: %s", n.Name, name, strings.Join(lacking, ", "))
		}
	}

	for _, a := range m.Host.Addresses.Or(nil) {
		if all.Holding(a.Addr()) == "" && !d.hasAddress(a.Addr()) {
			i.omit("on %s, the address %s: Proxmox VE does not list it", n.Name, a)
		}
	}
}

// A describedNetwork compares the interfaces of a node with its entry in the file.
type describedNetwork struct {
	c     *Cluster
	node  Node
	have  pve.Network
	wired pve.Network // what apply would build
}

func (d describedNetwork) hasAddress(a netip.Addr) bool {
	for _, nic := range d.node.NICs {
		if nic.Address == a {
			return true
		}
	}
	return false
}

// wiredName returns the name of an interface in d.wired, where a VLAN of a network is DEVICE.TAG.
func (d describedNetwork) wiredName(name string) string {
	if device, tag := d.have.VLANOf(name); tag > 0 && !d.isWired(name) {
		return fmt.Sprintf("%s.%d", device, tag)
	}
	return name
}

// isWired returns whether the file has an interface, also if only as a port.
func (d describedNetwork) isWired(name string) bool {
	for top := range d.wired {
		if slices.Contains(d.wired.Stack(top), name) {
			return true
		}
	}
	return false
}

// lackingKind names an interface that apply would not create, and the ports that it would not add.
func (d describedNetwork) lackingKind(iface pve.Interface) (lacking []string) {
	device, tag := d.have.VLANOf(iface.Name)
	switch {
	case strings.HasPrefix(iface.Kind, "OVS"):
		return []string{"Open vSwitch (" + iface.Kind + ")"}
	case tag > 0 && !d.isWired(fmt.Sprintf("%s.%d", device, tag)):
		return []string{fmt.Sprintf("VLAN %d on %s", tag, device)}
	case tag == 0 && !slices.Contains([]string{"eth", "bond", "bridge", "alias"}, iface.Kind):
		return []string{"the interface itself"}
	}

	// addWiring names the ports of the bridges that the file lists.
	_, isListed := d.node.Bridges[iface.Name]
	if bridge, isWired := d.wired[iface.Name]; isWired && !isListed {
		for _, port := range iface.Ports {
			if !slices.Contains(bridge.Ports, d.wiredName(port)) {
				lacking = append(lacking, "port "+port)
			}
		}
	}
	return lacking
}

// lackingAddresses names the addresses and gateways that the file lacks, and the ways to get an address that it cannot describe.
func (d describedNetwork) lackingAddresses(iface pve.Interface) (lacking []string) {
	for _, a := range iface.Addresses() {
		if !d.hasAddress(a.Addr()) {
			lacking = append(lacking, "address "+a.String())
		}
	}

	for _, gateway := range []netip.Addr{iface.Gateway4, iface.Gateway6} {
		isInFile := slices.ContainsFunc(sortedKeys(d.node.NICs), func(name string) bool {
			return d.c.Spec.Networks[name].Gateway == gateway && !d.node.NICs[name].Unmanaged
		})
		if gateway.IsValid() && !isInFile {
			lacking = append(lacking, "gateway "+gateway.String())
		}
	}

	for _, family := range [][2]string{{"inet", iface.Rest["method"]}, {"inet6", iface.Rest["method6"]}} {
		if name, method := family[0], family[1]; !slices.Contains([]string{"", "manual", "static"}, method) {
			lacking = append(lacking, name+" "+method)
		}
	}
	return lacking
}

// lackingOptions names the other settings, by their words in /etc/network/interfaces.
func (d describedNetwork) lackingOptions(iface pve.Interface) (lacking []string) {
	if iface.MTU != 0 && iface.MTU != cmp.Or(d.wired[d.wiredName(iface.Name)].MTU, pve.DefaultMTU) {
		lacking = append(lacking, fmt.Sprint("mtu ", iface.MTU))
	}

	for _, option := range []struct{ word, key, ofNewInterface string }{
		{"bridge-vids", "bridge_vids", "2-4094"},
		{"bridge-stp", "bridge_stp", "off"},
		{"bridge-fd", "bridge_fd", "0"},
		{"bond-miimon", "bond_miimon", "100"},
		{"vlan-protocol", "vlan-protocol", "802.1q"},
	} {
		if value := iface.Rest[option.key]; value != "" && value != option.ofNewInterface {
			lacking = append(lacking, option.word+" "+value)
		}
	}

	// A line such as post-up can hold a secret, so only the first word is shown.
	if lines := cmp.Or(iface.Rest["options"], iface.Rest["options6"]); lines != "" {
		word, _, _ := strings.Cut(lines, " ")
		lacking = append(lacking, "further lines such as "+word)
	}
	return lacking
}
