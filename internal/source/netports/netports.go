package netports

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// A Use is a network that the node uses, such as a corosync link or a network of Ceph.
type Use struct {
	Name string
	// Prefixes are the subnets of the network. Any address of the node in one of them is its address in this network.
	Prefixes []netip.Prefix
	// Address is the exact address that the node should have in the network, or zero. If it is set, and the node has neither this address
	// nor one in Prefixes, the network is reported with a fault.
	Address netip.Addr
}

// An Address is an address that an interface has.
type Address struct {
	Device string
	Addr   netip.Addr
}

// A Snapshot is the state of the networks and ports of a node.
type Snapshot struct {
	Networks []Network
	Ports    []Port
	Bonds    []Bond
	Missing  []Missing
}

// Unknown is the reason why the ports of a network are not known, or whether they carry traffic.
type Unknown string

// The reasons.
const (
	OpenVSwitch Unknown = "openvswitch" // sysfs does not show its ports
	Routed      Unknown = "routed"      // the address is on a loopback, dummy or tunnel interface
	Virtual     Unknown = "virtual"     // a bridge has only virtual ports, as a VNet has
	Unreadable  Unknown = "unreadable"  // sysfs does not have the interface

	// NoLACPPartner means that no port gets an LACP answer. The bond then sends through one of them anyway, and only
	// some switches forward these packets.
	NoLACPPartner Unknown = "lacp"
)

// A Network is the connection of the node to one network.
type Network struct {
	Name    string
	Device  string // the interface that has the node's address; "" if none has it
	MTU     int    // the MTU of Device; 0 if it is unknown, or if Device is a loopback, dummy or tunnel interface
	Ports   []string
	Missing []string // ports that are configured for the network, but do not exist
	Unknown Unknown  // why the state of the ports is unknown; "" if it is known
	Fault   string   // why no port works, such as "eno2 has no carrier"; "" if one works, or if that is unknown

	MTUCompared bool   // the MTUs of the interfaces below Device are known
	MTUFault    string // which of them is too low, such as "bond0 has 1500, but vmbr0 above it has 9000"; "" if none is
}

// A Port is a physical port. Values that its driver does not report are nil.
type Port struct {
	Name  string
	Bond  string // the bond that the port is in; "" if there is none
	Fault string // why the port does not work; "" if no fault is known
	// Direct is true for a port of a mesh, whose cable ends at another node.
	Direct bool
	// LACPPartner says whether the other end answers LACP. It is nil without a carrier, and outside of an LACP bond.
	LACPPartner *bool

	Carrier, CarrierChanges *int64
	Speed                   *int64 // in Mbit/s
	MTU                     *int64
	ReceiveErrors           *int64
	TransmitErrors          *int64
	CRCErrors               *int64
}

// A Bond is a bond, with the number of its ports and the number of those that work.
type Bond struct {
	Name          string
	Ports, Active int
}

// A Missing is a port that /etc/network/interfaces names, and that does not exist.
type Missing struct {
	Name string
	Of   string // the bridge, bond or VLAN that names the port; "" if the port itself has the node's address
}

// A Reader reads the ports of a machine.
type Reader struct {
	Sys        string // mount point of sysfs
	Interfaces string // path of /etc/network/interfaces
	Addresses  func() ([]Address, error)
	// HasAltName reports whether an interface has this alternative name. sysfs does not show these names.
	HasAltName func(name string) bool
}

// NewReader returns the Reader of this machine.
func NewReader() Reader {
	return Reader{Sys: "/sys", Interfaces: "/etc/network/interfaces", Addresses: kernelAddresses, HasAltName: kernelHasName}
}

// Read returns the state of the networks in which the node has an address, or should have one. If it returns an error, the Snapshot still
// has the parts that could be read.
func (r Reader) Read(uses []Use) (Snapshot, error) {
	addresses, err := r.Addresses()
	if err != nil {
		return Snapshot{}, fmt.Errorf("list the addresses of this machine: %w", err)
	}
	config, err := readConfig(r.Interfaces)
	w := &walk{Reader: r, config: config, err: err}
	for _, u := range uses {
		w.addNetwork(u, addresses)
	}

	// Also report the missing ports of the bridges, bonds and VLANs that are in none of these networks.
	for _, name := range config.startedAtBoot() {
		if len(config.below(name)) > 0 {
			w.addMissing(name)
		}
	}
	slices.SortFunc(w.Missing, func(a, b Missing) int { return cmp.Compare(a.Name, b.Name) })
	return w.Snapshot, w.err
}

// Find returns the address of the node in a network, and the interfaces that have this address. In a routed mesh, several interfaces have
// the same address.
func (u Use) Find(all []Address) (addr netip.Addr, devices []string) {
	i := slices.IndexFunc(all, func(a Address) bool { return a.Addr == u.Address })
	if i < 0 {
		i = slices.IndexFunc(all, func(a Address) bool { return u.contains(a.Addr) })
	}
	if i < 0 {
		return netip.Addr{}, nil
	}
	for _, a := range all {
		if a.Addr == all[i].Addr {
			devices = append(devices, a.Device)
		}
	}
	slices.Sort(devices)
	return all[i].Addr, slices.Compact(devices)
}

func (u Use) contains(a netip.Addr) bool {
	return a == u.Address || slices.ContainsFunc(u.Prefixes, func(p netip.Prefix) bool { return p.Contains(a) })
}

// A walk is one run of Reader.Read. Its methods follow the interfaces, and add what they find to the Snapshot.
type walk struct {
	Reader
	Snapshot
	config config
	err    error
}

func (w *walk) fail(err error) { w.err = errors.Join(w.err, err) }

// addNetwork adds a network to the Snapshot, with the ports below the interfaces that have the node's address in it.
func (w *walk) addNetwork(u Use, addresses []Address) {
	_, devices := u.Find(addresses)
	if devices == nil {
		w.addNetworkWithoutAddress(u)
		return
	}

	n := Network{Name: u.Name, Device: devices[0]}
	var all path
	for _, device := range devices {
		p := w.follow(device, "", 0)
		w.compareMTUs(&n, device, p)
		all.join(p)
	}
	if len(devices) > 1 { // a routed mesh
		w.markDirect(devices)
	}

	n.Ports = all.ports
	n.Missing = all.missing
	switch {
	case all.works:
	case all.unknown != "":
		n.Unknown = all.unknown
	default:
		n.Fault = joinFaults(all.faults)
	}
	if mtu := w.attributes(n.Device, "mtu").MTU; mtu != nil && all.unknown != Routed {
		n.MTU = int(*mtu)
	}
	w.Networks = append(w.Networks, n)
}

// markDirect sets Port.Direct for the named ports.
func (w *walk) markDirect(names []string) {
	for i, p := range w.Ports {
		w.Ports[i].Direct = p.Direct || slices.Contains(names, p.Name)
	}
}

// addNetworkWithoutAddress reports a fault for a network in which the node should have an address, but has none. If a configured port
// does not exist, that is given as the cause: an interface gets no address while its port is missing.
func (w *walk) addNetworkWithoutAddress(u Use) {
	device, addr := w.config.interfaceFor(u)
	var p path
	switch {
	case device != "":
		p = w.addMissing(device)
	case u.Address.IsValid():
		addr = u.Address
	default:
		return // the node is not in this network
	}
	if p.faults == nil {
		p.faults = []string{"no interface has the address " + addr.String()}
	}
	w.Networks = append(w.Networks, Network{Name: u.Name, Missing: p.missing, Fault: joinFaults(p.faults)})
}

// addMissing finds the ports that are configured at or below an interface but do not exist, and adds them to Snapshot.Missing. It returns
// a path with these ports, and with a fault for each.
func (w *walk) addMissing(device string) (p path) {
	for _, port := range w.config.ports(device) {
		if w.has(port.Name, "") || w.HasAltName(port.Name) {
			continue
		}
		p.join(path{missing: []string{port.Name}, faults: []string{port.Name + " does not exist"}})
		if !slices.ContainsFunc(w.Missing, func(m Missing) bool { return m.Name == port.Name }) {
			w.Missing = append(w.Missing, port)
		}
	}
	return p
}

func joinFaults(faults []string) string {
	slices.Sort(faults)
	return strings.Join(slices.Compact(faults), ", ")
}
