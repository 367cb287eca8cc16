package spec

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// WithMachine returns the description of a cluster with one more machine as its last node. The machine gets the networks, the repository
// and the Ceph release of the members. found is the inventory of the members and the machine. The addresses of the members are marked as
// unmanaged, so that no step changes them.
//
// In each network, the machine gets an address from the first of these sources that has one: the list chosen, its entry in file, the
// addresses that the machine has already, the corosync link of a former member with the same name, and the numbering of the members. It also
// gets the bonds and bridges of that entry. file is the user's cluster file, or nil.
func WithMachine(found nodes.Inventory, machine Node, chosen []NIC, file *Cluster) (*Cluster, error) {
	own, _ := found.Node(machine.Name)
	members := withoutMachine(found, machine.Name)
	if err := unreadForJoin(members, own); err != nil {
		return nil, fmt.Errorf("read the cluster and the machine: %w", err)
	}

	if !own.Has(machine.Management) { // the machine is reached through NAT or a tunnel, so use the address that it has itself
		machine.Management = ownAddress(own)
	}
	if !machine.Management.IsValid() {
		return nil, fmt.Errorf("%s does not report its address", machine.Name)
	}

	imported := importWithoutWiring(members).c
	c := &Cluster{APIVersion: APIVersion, Kind: Kind, Metadata: imported.Metadata}
	c.Spec = Spec{PVE: imported.Spec.PVE, Networks: imported.Spec.Networks, Nodes: imported.Spec.Nodes}
	c.Spec.Ceph = Ceph{Release: imported.Spec.Ceph.Release, Monitors: imported.Spec.Ceph.Monitors}
	if listsAllNodes(members.Nodes[0], c.Spec.Nodes) {
		c.Spec.PVE.Hosts = "all"
	}

	formerRings := found.Ring.Or(nil)[machine.Name].Rings
	g := nicPlanner{c: c, members: members, own: own, chosen: chosen, formerRings: formerRings}
	if file != nil {
		g.entry, _ = file.Node(machine.Name)
		g.fileNetworks = file.Spec.Networks
	}
	machine.Bonds = g.entry.Bonds
	machine.Bridges = g.entry.Bridges
	g.machine = machine

	machine.NICs = map[string]NIC{}
	for _, name := range c.NetworkNames() {
		nic, err := g.nic(name)
		if err != nil {
			return nil, err
		}
		machine.NICs[name] = nic
	}

	for _, n := range c.Spec.Nodes {
		for name, nic := range n.NICs {
			n.NICs[name] = NIC{Address: nic.Address, Unmanaged: true}
		}
	}
	c.Spec.Nodes = append(c.Spec.Nodes, machine)
	return c, nil
}

func withoutMachine(found nodes.Inventory, name string) nodes.Inventory {
	found.Nodes = slices.DeleteFunc(slices.Clone(found.Nodes), func(m nodes.Machine) bool { return m.Name == name })
	if m, known := found.Members.Get(); known {
		m.Nodes = slices.DeleteFunc(slices.Clone(m.Nodes), func(n pve.Member) bool { return n.Name == name })
		found.Members = nodes.Is(m)
	}
	return found
}

// unreadForJoin returns the first error among the facts that a join depends on. If one of these were missing, the machine could join
// without one of the networks, or without Ceph.
func unreadForJoin(members nodes.Inventory, own nodes.Machine) error {
	errs := []error{members.Members.Err(), members.Ring.Err(), members.Totem.Err(), members.Options.Err(),
		members.Ceph.Global.Err(), members.Ceph.Mons.Err(), members.Ceph.Config.Err()}
	for _, m := range append(slices.Clone(members.Nodes), own) {
		errs = append(errs, m.Version.Err(), m.Members.Err(), m.Network.Err(), m.Hosts.Err(), m.Repositories.Err(), m.Host.Addresses.Err())
	}
	if len(members.Nodes) == 0 {
		errs = append(errs, errors.New("the cluster has no other node"))
	}
	return cmp.Or(errs...)
}

// ownAddress returns the address to which a machine resolves its own host name. It is invalid if the machine reports none.
func ownAddress(m nodes.Machine) (address netip.Addr) {
	for _, n := range m.Members.Or(pve.Members{}).Nodes {
		if n.Name == m.Name {
			address, _ = netip.ParseAddr(n.IP) // an error leaves the address invalid
		}
	}
	return address
}

// listsAllNodes returns whether /etc/hosts of a member has the names of the others too.
func listsAllNodes(m nodes.Machine, all []Node) bool {
	hosts := m.Hosts.Or(nodes.Hosts{})
	for _, n := range all {
		if !slices.Contains(hosts.Addresses(n.Name), n.Management) {
			return false
		}
	}
	return len(all) > 1
}

// A nicPlanner chooses the address and the port of a new machine in each network of a cluster.
type nicPlanner struct {
	c           *Cluster
	members     nodes.Inventory
	own         nodes.Machine // what was read from the new machine
	machine     Node
	chosen      []NIC          // the addresses and ports from --nic
	formerRings map[int]string // the corosync addresses of a former member with the machine's name, by link

	entry        Node               // of the machine in the user's cluster file; zero if there is none
	fileNetworks map[string]Network // of that file, whose names can differ from those in c
}

// nic returns the address and the port of the machine in the network with a name.
func (g nicPlanner) nic(name string) (NIC, error) {
	net := g.c.Spec.Networks[name]
	nic, isChosen := find(g.chosen, func(n NIC) bool { return g.belongsTo(name, n.Address) })
	var netInFile Network
	if !isChosen {
		nic, netInFile = g.nicInFile(name)
	}
	if name == "mgmt" {
		nic.Address = g.machine.Management
	}
	nic.Address = cmp.Or(nic.Address, g.existingAddress(name), g.formerAddress(net), g.nextAddress(name))
	if !nic.Address.IsValid() {
		return nic, fmt.Errorf("the members have the network %s, in which %s has no address: choose one with --nic ADDRESS", net.CIDR, g.machine.Name)
	}
	for _, m := range g.members.Nodes {
		if m.Has(nic.Address) {
			return nic, fmt.Errorf("%s is to get the address %s, but %s has it: choose another with --nic ADDRESS", g.machine.Name, nic.Address, m.Name)
		}
	}

	// With bonds or bridges in the file, the machine is wired as the file says, and not like the members.
	hasWiring := len(g.machine.Bonds)+len(g.machine.Bridges) > 0
	fileHasInterface := netInFile.CIDR.IsValid() && !nic.Unmanaged && (nic.Port != "" || netInFile.Bridge != "")
	if hasWiring && fileHasInterface {
		net.Bridge = netInFile.Bridge
		net.VLAN = netInFile.VLAN
		g.c.Spec.Networks[name] = net
		return nic, nil
	}

	if g.own.Has(nic.Address) {
		return g.existingNIC(net, nic.Address), nil
	}
	return g.withPort(name, nic)
}

// nicInFile returns the NIC that the user's cluster file gives the machine in a network, and the file's description of that network. Both
// are zero if there is none.
func (g nicPlanner) nicInFile(name string) (NIC, Network) {
	for _, nameInFile := range sortedKeys(g.entry.NICs) {
		if nic := g.entry.NICs[nameInFile]; g.belongsTo(name, nic.Address) {
			return nic, g.fileNetworks[nameInFile]
		}
	}
	return NIC{}, Network{}
}

// belongsTo reports whether an address from --nic is meant for a network. Usually the subnet of the network must contain it. If the nodes
// have no common subnet in a network, its CIDR is a single address. Such a network gets an address that no network contains.
func (g nicPlanner) belongsTo(name string, a netip.Addr) bool {
	contains := func(name string) bool { return g.c.Spec.Networks[name].CIDR.Contains(a) }
	if g.c.Spec.Networks[name].CIDR.IsSingleIP() {
		return !slices.ContainsFunc(g.c.NetworkNames(), contains)
	}
	return contains(name)
}

// existingAddress returns an address that the machine has already in a network. It is invalid if there is none.
func (g nicPlanner) existingAddress(name string) netip.Addr {
	var own []netip.Addr
	for _, p := range g.own.Addresses() {
		own = append(own, p.Addr())
	}
	if next := g.nextAddress(name); slices.Contains(own, next) { // if it has several, prefer the one that follows the members' numbering
		return next
	}
	return firstIn([]netip.Prefix{g.c.Spec.Networks[name].CIDR}, own...)
}

// formerAddress returns the address that corosync.conf has for the machine's name on the link of a network. It is invalid unless the
// machine replaces a member with the same name.
func (g nicPlanner) formerAddress(net Network) (address netip.Addr) {
	if net.CorosyncLink != nil {
		address, _ = netip.ParseAddr(g.formerRings[*net.CorosyncLink]) // stays invalid if corosync.conf has a host name
	}
	return address
}

// nextAddress returns the machine's address in a network by the members' numbering. In this numbering, each address of a node has the same
// last byte as its management address: 10.0.10.14 gives 10.0.20.14. The result is the zero Addr unless all members follow this scheme.
func (g nicPlanner) nextAddress(name string) (next netip.Addr) {
	withLastByte := func(a, of netip.Addr) netip.Addr {
		bytes := a.AsSlice()
		bytes[len(bytes)-1] = of.As16()[15]
		out, _ := netip.AddrFromSlice(bytes) // cannot fail: bytes comes from an address
		return out
	}
	for _, n := range g.c.Spec.Nodes {
		a := n.NICs[name].Address
		if !a.IsValid() {
			continue
		}
		proposed := withLastByte(a, g.machine.Management)
		followsScheme := withLastByte(a, n.Management) == a
		agreesWithOthers := !next.IsValid() || next == proposed
		if !followsScheme || !agreesWithOthers || !g.c.Spec.Networks[name].CIDR.Contains(proposed) {
			return netip.Addr{}
		}
		next = proposed
	}
	return next
}

// existingNIC describes an address that the machine has already. If its interface is set up like those of the members, apply manages it,
// and so gives it the network's MTU. Otherwise the address is unmanaged.
func (g nicPlanner) existingNIC(net Network, address netip.Addr) NIC {
	i := importer{inventory: nodes.Inventory{Nodes: []nodes.Machine{g.own}}}
	nic, here := i.nic(Node{Name: g.own.Name}, netip.PrefixFrom(address, net.CIDR.Bits()), net.CIDR)
	if nic.Unmanaged || here.Bridge != net.Bridge {
		return NIC{Address: address, Unmanaged: true}
	}
	return nic
}

// withPort returns nic with the port that all members use in a network, unless the user has chosen a port. It is an error if the port is
// not known, or if the machine does not have it.
func (g nicPlanner) withPort(name string, nic NIC) (NIC, error) {
	net := g.c.Spec.Networks[name]
	var ports []string
	for _, n := range g.c.Spec.Nodes {
		theirs, has := n.NICs[name]
		if !has {
			continue
		}
		hasNoPortToCopy := theirs.Unmanaged && nic.Port == ""
		if hasNoPortToCopy || nic.Unmanaged {
			return nic, fmt.Errorf("the network %s is configured by hand, as in a mesh: give %s its address there, and run the command again",
				net.CIDR, g.machine.Name)
		}

		m, _ := g.members.Node(n.Name)
		// If the member has the address on a VLAN interface, the machine gets the same VLAN on the underlying port.
		if i := m.Network.Or(nil)[theirs.Port]; i.Kind == "vlan" && i.VLAN > 0 {
			net.VLAN = i.VLAN
			theirs.Port = i.Below
		}
		ports = append(ports, theirs.Port)
	}
	g.c.Spec.Networks[name] = net

	ports = slices.Compact(ports)
	if nic.Port == "" && len(ports) == 1 { // all members use a port with this name
		nic.Port = ports[0]
	}
	_, isPlannedBond := g.machine.Bonds[nic.Port]
	if nic.Port == "" || g.own.Network.Or(nil).Missing(nic.Port) && !isPlannedBond {
		return nic, fmt.Errorf("the port of %s for the network %s is not known: name one of %v with --nic %s=PORT; "+
			"for a bond, add the node with its bonds: to the cluster file, or create the bond by hand",
			g.machine.Name, net.CIDR, g.own.Network.Or(nil).Names(), nic.Address)
	}
	return nic, nil
}

// MissingBridges returns the bridges that the user must create by hand on the new machine, which is the last node of c. All members have
// these bridges, but the machine neither has them nor gets them from c. They have no address and are only for guests, so they are not
// networks of the cluster file.
func MissingBridges(found nodes.Inventory, c *Cluster) []string {
	machine := c.Spec.Nodes[len(c.Spec.Nodes)-1]
	own, _ := found.Node(machine.Name)
	members := withoutMachine(found, machine.Name).Nodes
	var missing []string
	first := members[0].Network.Or(nil)
	for _, name := range first.Names() {
		_, has := own.Network.Or(nil)[name]
		_, isInFile := machine.Bridges[name]
		gets := isInFile || slices.ContainsFunc(c.NetworkNames(), func(net string) bool { return c.Spec.Networks[net].Bridge == name })
		aMemberLacks := slices.ContainsFunc(members, func(m nodes.Machine) bool {
			_, exists := m.Network.Or(nil)[name]
			return !exists
		})
		isBridge := first[name].Kind == "bridge" || first[name].Kind == "OVSBridge"
		if isBridge && !has && !gets && !aMemberLacks {
			missing = append(missing, name)
		}
	}
	return missing
}

// IsNodeName returns whether a text can be the name of a node.
func IsNodeName(text string) bool { return forms["host"].pattern.MatchString(text) }

// IsInterfaceName returns whether a text can be the name of a network interface.
func IsInterfaceName(text string) bool { return forms["interface"].pattern.MatchString(text) }
