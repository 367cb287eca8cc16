package spec

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// wiring adds the VLANs, bonds and bridges, with which apply can build the networks of the file on new machines.
func (i *importer) wiring() {
	for _, name := range i.c.NetworkNames() {
		i.tagNetwork(name)
	}

	for k := range i.c.Spec.Nodes {
		n := &i.c.Spec.Nodes[k]
		for _, omitted := range i.c.addWiring(n, i.interfacesOf(*n)) {
			i.omit("on %s, %s", n.Name, omitted)
		}
		i.omitNetworkSettings(*n)
	}
}

func (i *importer) interfacesOf(n Node) pve.Network {
	m, _ := i.inventory.Node(n.Name)
	return m.Network.Or(nil)
}

// tagNetwork gives a network its VLAN, if the ports of all its managed addresses are VLANs with one tag. The ports are then the interfaces
// that carry these VLANs.
func (i *importer) tagNetwork(name string) {
	net := i.c.Spec.Networks[name]
	devices := map[string]string{} // by node
	for _, n := range i.c.Spec.Nodes {
		nic, has := n.NICs[name]
		if !has || nic.Unmanaged {
			continue
		}

		device, tag := plainVLAN(i.interfacesOf(n), net, nic.Port)
		if tag == 0 || tag != cmp.Or(net.VLAN, tag) {
			return
		}
		net.VLAN = tag
		devices[n.Name] = device
	}

	i.c.Spec.Networks[name] = net
	for _, n := range i.c.Spec.Nodes {
		if device, has := devices[n.Name]; has {
			n.NICs[name] = NIC{Address: n.NICs[name].Address, Port: device}
		}
	}
}

// plainVLAN returns the device and the tag of the port of a network, if apply would make this very VLAN from them. Otherwise the tag is 0.
func plainVLAN(all pve.Network, net Network, port string) (device string, tag int) {
	device, tag = all.VLANOf(port)
	switch {
	case tag == 0 || tag > maxTag || !IsInterfaceName(device) || all.Missing(device):
	case all.VLANName(device, tag) != port, all[port].Rest["vlan-protocol"] != "":
	case all[net.Bridge].VLANAware.V: // the file would mean a VLAN on top of this bridge
	case all.MTU(device) < net.MTU: // apply would raise it
	default:
		return device, tag
	}
	return "", 0
}

// addWiring gives a node of the file the Linux bonds and bridges of its machine. It returns what the file cannot say.
func (c *Cluster) addWiring(n *Node, all pve.Network) (omitted []string) {
	wired := *n
	wired.Bonds = map[string]Bond{}
	wired.Bridges = map[string]Bridge{}
	ofNetworks := c.Wiring(*n)

	for _, name := range all.Names() {
		switch i := all[name]; {
		case i.Kind == "bond" && canDescribeBond(all, i):
			wired.Bonds[name] = describeBond(i)
		case i.Kind == "bond":
			omitted = append(omitted, "the bond "+name)
		case i.Kind != "bridge":
		case !IsInterfaceName(name) || strings.Contains(name, "."):
			omitted = append(omitted, "the bridge "+name)
		case ofNetworks[name].Kind == "bridge" && !i.VLANAware.V: // its network says all about it
		default:
			wired.Bridges[name] = describeBridge(i)
			if len(i.Ports) > 0 && wired.Bridges[name].Port == "" {
				omitted = append(omitted, "the ports "+strings.Join(i.Ports, " ")+" of the bridge "+name)
			}
		}
	}

	// Linux accepts some combinations that a cluster file refuses, such as a port of a bond with an address.
	v := &validator{c: c}
	v.wiring(wired, "")
	if len(v.errs) > 0 {
		return []string{"all bonds and bridges: " + v.errs[0].Message}
	}

	if len(wired.Bonds) > 0 {
		n.Bonds = wired.Bonds
	}
	if len(wired.Bridges) > 0 {
		n.Bridges = wired.Bridges
	}
	return omitted
}

func canDescribeBond(all pve.Network, i pve.Interface) bool {
	isNoCard := func(port string) bool { return !IsInterfaceName(port) || all[port].Kind != "eth" }
	hasCards := len(i.Slaves) > 0 && !slices.ContainsFunc(i.Slaves, isNoCard)
	return hasCards && bondName.MatchString(i.Name) && isBondValue("Mode", cmp.Or(i.BondMode, pve.BondRoundRobin))
}

// isBondValue returns whether a field of Bond accepts a value.
func isBondValue(field, value string) bool {
	f, _ := reflect.TypeFor[Bond]().FieldByName(field)
	return slices.Contains(rulesOf(f).enum, value)
}

// describeBond leaves out the options that have no effect in the mode of the bond.
func describeBond(i pve.Interface) Bond {
	b := Bond{Ports: i.Slaves, Mode: cmp.Or(i.BondMode, pve.BondRoundRobin)}
	if b.Mode == pve.BondActiveBackup && slices.Contains(b.Ports, i.BondPrimary) {
		b.Primary = i.BondPrimary
	}
	if hasHashPolicy(b.Mode) && isBondValue("HashPolicy", i.HashPolicy) {
		b.HashPolicy = i.HashPolicy
	}
	return b
}

func describeBridge(i pve.Interface) (b Bridge) {
	if len(i.Ports) == 1 && IsInterfaceName(i.Ports[0]) {
		b.Port = i.Ports[0]
	}
	if i.VLANAware.V {
		b.VLANAware = new(true)
	}
	return b
}
