package spec

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// nodeAddresses are the addresses of nodes in one network, by the name of the node.
type nodeAddresses map[string]netip.Addr

// networks describes the networks for management, Ceph, corosync and migrations. It starts from the addresses that these services use, and
// not from the interfaces: a node can have several addresses in one network, and the API does not list all of them.
func (i *importer) networks() {
	if len(i.c.Spec.Nodes) == 0 {
		return
	}
	management := nodeAddresses{}
	for _, n := range i.c.Spec.Nodes {
		management[n.Name] = n.Management
	}
	i.editNetwork("mgmt", i.enclosingNetwork(management), management, func(*Network) {})
	i.cephNetworks()
	i.links()
	if p := ParseNetwork(i.inventory.Options.Or(pve.Options{}).Migration["network"]); p.IsValid() {
		i.editNetwork("migration", p, i.addressesIn([]netip.Prefix{p}, nil), func(n *Network) { n.Migration = true })
	}
}

// links describes the networks of the corosync links.
func (i *importer) links() {
	totem := i.inventory.Totem.Or(pve.Totem{})
	firstNode := i.c.Spec.Nodes[0].Name
	rings := i.inventory.Ring.Or(nil)[firstNode].Rings
	for _, number := range slices.Sorted(maps.Keys(rings)) {
		addresses, err := i.linkAddresses(number)
		if err != nil {
			i.omit("corosync link %d: %v", number, err)
			continue
		}
		name := fmt.Sprintf("link%d", number)
		if shared := i.findNetwork(addresses, func(n Network) bool { return n.CorosyncLink == nil }); shared != "" {
			name = shared
		} else {
			i.addNetwork(name, i.enclosingNetwork(addresses), addresses)
		}
		n := i.c.Spec.Networks[name]
		n.CorosyncLink = &number
		n.Priority = int(totem.Links[strconv.Itoa(number)].Priority.V)
		i.c.Spec.Networks[name] = n
	}
}

// linkAddresses returns the addresses of all nodes on a corosync link. corosync.conf can have host names instead.
func (i *importer) linkAddresses(number int) (nodeAddresses, error) {
	out := nodeAddresses{}
	for _, n := range i.c.Spec.Nodes {
		text := i.inventory.Ring.Or(nil)[n.Name].Rings[number]
		a, err := netip.ParseAddr(text)
		if err != nil {
			a = i.resolve(n, text)
		}
		if !a.IsValid() || a.Zone() != "" {
			return nil, fmt.Errorf("the address of %s on it (%q) is not known", n.Name, text)
		}
		out[n.Name] = a
	}
	return out, nil
}

// resolve returns the address to which the node n resolves name, which is its host name or a name in its /etc/hosts. The address is invalid
// if the name is not found.
func (i *importer) resolve(n Node, name string) netip.Addr {
	if strings.EqualFold(name, n.Name) {
		return n.Management
	}
	m, _ := i.inventory.Node(n.Name)
	if hosts, ok := m.Hosts.Get(); ok {
		for _, a := range hosts.Addresses(name) {
			if !a.IsLoopback() {
				return a
			}
		}
	}
	return netip.Addr{}
}

// addressesIn returns one address in the subnets for each node that has one. used has the addresses that daemons are known to use, and
// these are preferred.
func (i *importer) addressesIn(subnets []netip.Prefix, used nodeAddresses) nodeAddresses {
	out := nodeAddresses{}
	for _, n := range i.c.Spec.Nodes {
		ofDaemon := firstIn(subnets, used[n.Name])
		ofNode := firstIn(subnets, i.ownAddresses(n)...)
		if a := cmp.Or(ofDaemon, ofNode); a.IsValid() {
			out[n.Name] = a
		}
		m, _ := i.inventory.Node(n.Name)
		if err := m.Host.Addresses.Err(); err != nil && !out[n.Name].IsValid() {
			i.omit("address of %s in %s: the API lists none, and the node could not be read over SSH", n.Name, subnets[0])
		}
	}
	return out
}

// firstIn returns the first of the addresses that is in the first subnet, or else in the second, and so on. The result is invalid if no
// subnet contains any of them.
func firstIn(subnets []netip.Prefix, addresses ...netip.Addr) netip.Addr {
	for _, subnet := range subnets {
		if a, ok := find(addresses, subnet.Contains); ok {
			return a
		}
	}
	return netip.Addr{}
}

// ownAddresses returns the addresses of a node that no other node has. Those that the cluster is known to use come first, so that a
// floating address is the last choice.
func (i *importer) ownAddresses(n Node) []netip.Addr {
	out := []netip.Addr{n.Management}
	for _, name := range sortedKeys(n.NICs) {
		out = append(out, n.NICs[name].Address)
	}
	rings := i.inventory.Ring.Or(nil)[n.Name].Rings
	for _, number := range slices.Sorted(maps.Keys(rings)) {
		if a, err := netip.ParseAddr(rings[number]); err == nil {
			out = append(out, a)
		}
	}
	m, _ := i.inventory.Node(n.Name)
	for _, p := range m.Addresses() {
		if !i.otherNodeHas(n.Name, p.Addr()) {
			out = append(out, p.Addr())
		}
	}
	return out
}

// otherNodeHas returns whether a node other than node has an address. All nodes can have the same one, for example for an anycast gateway.
func (i *importer) otherNodeHas(node string, a netip.Addr) bool {
	for _, m := range i.inventory.Nodes {
		if m.Name != node && m.Has(a) {
			return true
		}
	}
	return false
}

// enclosingNetwork returns the subnet for a network in which the nodes have these addresses. Usually that is the subnet on the interface of
// the first node.
//
// In a routed mesh, each address can be a /32 or /128 of its own. The result is then the smallest subnet that contains all of them. Public
// addresses from a hosting provider can be too far apart for that. The result is then the address of the first node alone.
func (i *importer) enclosingNetwork(addresses nodeAddresses) netip.Prefix {
	for _, n := range i.c.Spec.Nodes {
		m, _ := i.inventory.Node(n.Name)
		var widest netip.Prefix
		for _, p := range m.Addresses() {
			isWider := !widest.IsValid() || p.Bits() < widest.Bits()
			if p.Addr() == addresses[n.Name] && !p.IsSingleIP() && isWider {
				widest = p.Masked()
			}
		}
		if widest.IsValid() {
			return widest
		}
	}

	first := addresses[i.c.Spec.Nodes[0].Name]
	smallest := smallestNetwork(first, addresses)
	usualSubnetBits := 64
	if first.Is4() {
		usualSubnetBits = 24
	}
	if smallest.Bits() >= usualSubnetBits || smallest.Addr().IsPrivate() {
		return smallest
	}
	return netip.PrefixFrom(first, first.BitLen())
}

// smallestNetwork returns the smallest subnet that contains first, and all of addresses that have the same IP version.
func smallestNetwork(first netip.Addr, addresses nodeAddresses) netip.Prefix {
	smallest := netip.PrefixFrom(first, first.BitLen())
	for _, a := range addresses {
		for a.Is4() == first.Is4() && !smallest.Contains(a) && smallest.Bits() > 0 {
			smallest = netip.PrefixFrom(first, smallest.Bits()-1).Masked()
		}
	}
	return smallest
}

// editNetwork calls change for the network of the file with this subnet and these addresses. If the file has no such network, it is first
// added under name.
func (i *importer) editNetwork(name string, subnet netip.Prefix, addresses nodeAddresses, change func(*Network)) {
	if shared := i.findNetwork(addresses, func(n Network) bool { return n.CIDR == subnet }); shared != "" {
		name = shared
	} else {
		i.addNetwork(name, subnet, addresses)
	}
	n := i.c.Spec.Networks[name]
	change(&n)
	i.c.Spec.Networks[name] = n
}

// findNetwork returns the name of the first network for which fits is true and in which the nodes have exactly these addresses, or "".
func (i *importer) findNetwork(addresses nodeAddresses, fits func(Network) bool) string {
	for _, name := range i.c.NetworkNames() {
		differs := func(n Node) bool { return n.NICs[name].Address != addresses[n.Name] }
		if fits(i.c.Spec.Networks[name]) && !slices.ContainsFunc(i.c.Spec.Nodes, differs) {
			return name
		}
	}
	return ""
}

// addNetwork adds a network to the file, with the address and the port of each node in it. The network gets an MTU, a gateway or a bridge
// only if the interfaces of all managed addresses agree on it. Without a bridge and a port in the file, apply uses the interface that has
// the address.
func (i *importer) addNetwork(name string, subnet netip.Prefix, addresses nodeAddresses) {
	var found []Network // the settings of the interface of each managed address
	for _, node := range i.c.Spec.Nodes {
		a, ok := addresses[node.Name]
		if !ok {
			continue
		}
		nic, here := i.nic(node, netip.PrefixFrom(a, subnet.Bits()), subnet)
		// The nodes have no common subnet, so apply cannot configure their addresses.
		if subnet.IsSingleIP() && len(addresses) > 1 {
			nic = NIC{Address: a, Unmanaged: true}
		}
		node.NICs[name] = nic
		if !nic.Unmanaged {
			found = append(found, here)
		}
	}

	n := Network{CIDR: subnet, Ceph: "none"}
	n.MTU = commonValue(found, func(n Network) int { return n.MTU })
	n.Bridge = commonValue(found, func(n Network) string { return n.Bridge })
	if gateway := commonValue(found, func(n Network) netip.Addr { return n.Gateway }); !i.hasGateway(gateway) {
		n.Gateway = gateway
	}

	// If the nodes do not all use the same bridge, the file gets neither a bridge nor ports.
	if slices.ContainsFunc(found, func(here Network) bool { return here.Bridge != n.Bridge }) {
		for _, node := range i.c.Spec.Nodes {
			if nic, ok := node.NICs[name]; ok {
				nic.Port = ""
				node.NICs[name] = nic
			}
		}
	}
	i.c.Spec.Networks[name] = n
}

// hasGateway returns whether a network of the file has a gateway with the same IP version as like. The file allows only one gateway for
// each version.
func (i *importer) hasGateway(like netip.Addr) bool {
	for _, n := range i.c.Spec.Networks {
		if n.Gateway.IsValid() && n.Gateway.Is4() == like.Is4() {
			return true
		}
	}
	return false
}

// nic describes an address of a node, and returns the MTU, gateway and bridge of its interface as a Network. The address is marked as
// unmanaged unless apply would configure it as it is. That needs three things: exactly one interface in the API has the address, its prefix
// length is that of the network, and no other network of the file manages it.
func (i *importer) nic(node Node, address, subnet netip.Prefix) (NIC, Network) {
	m, _ := i.inventory.Node(node.Name)
	all := m.Network.Or(nil)
	holders := all.Holders(address.Addr())
	isManageable := len(holders) == 1 && subnet.Contains(address.Addr()) && all[holders[0]].Family(subnet) == address
	if !isManageable || node.manages(address.Addr()) {
		return NIC{Address: address.Addr(), Unmanaged: true}, Network{}
	}

	iface := all[holders[0]]
	nic := NIC{Address: address.Addr()}
	here := Network{CIDR: subnet, MTU: uniformMTU(all, iface)}
	if gateway := here.gateway(iface); gateway.Zone() == "" {
		here.Gateway = gateway
	}

	valid := forms["interface"].pattern.MatchString
	switch {
	case !valid(iface.Name):
	case iface.Kind == "bridge" || iface.Kind == "OVSBridge":
		here.Bridge = iface.Name
		if len(iface.Ports) > 0 && valid(iface.Ports[0]) {
			nic.Port = iface.Ports[0]
		}
	default:
		nic.Port = iface.Name
	}
	return nic, here
}

// manages returns whether apply configures an address of the node.
func (n Node) manages(a netip.Addr) bool {
	for _, nic := range n.NICs {
		if nic.Address == a && !nic.Unmanaged {
			return true
		}
	}
	return false
}

// The smallest and the largest MTU that a cluster file accepts.
const (
	minMTU = 576
	maxMTU = 65520
)

// uniformMTU returns the MTU of an interface, or 0 to leave the MTU out of the file. It is left out if the file does not accept the value,
// or if an underlying interface has a smaller MTU, because apply would then raise that one.
func uniformMTU(all pve.Network, iface pve.Interface) int {
	mtu := all.MTU(iface.Name)
	for _, below := range slices.Concat(iface.Ports, []string{iface.Below}) {
		if _, configured := all[below]; configured && all.MTU(below) < mtu {
			return 0
		}
	}
	if mtu < minMTU || mtu > maxMTU {
		return 0
	}
	return mtu
}

// commonValue returns the result of value if it is the same for all networks, and otherwise the zero value.
func commonValue[T comparable](networks []Network, value func(Network) T) (out T) {
	for i, n := range networks {
		if i > 0 && value(n) != out {
			var zero T
			return zero
		}
		out = value(n)
	}
	return out
}

// ParseNetwork reads a list of networks, as in ceph.conf, and returns the first one.
func ParseNetwork(s string) netip.Prefix {
	if all := pve.ParseNetworks(s); len(all) > 0 {
		return all[0]
	}
	return netip.Prefix{}
}

// qdevice returns the address of the quorum device, or "none". corosync-qdevice reports it as HOST:PORT, without brackets around an IPv6
// address.
func (i *importer) qdevice() string {
	q := i.inventory.QDevice.Or(nil)
	hostAndPort := q["QNetd host"]
	hostEnd := max(strings.LastIndex(hostAndPort, ":"), 0)
	host := hostAndPort[:hostEnd]
	if a, err := netip.ParseAddr(host); err != nil || a.Zone() != "" {
		if len(q) > 0 {
			i.omit("the quorum device: its address is not known")
		}
		return "none"
	}
	return host
}
