package pvesim

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
)

// A SwitchPort is the other end of a node's cable. The zero value is ready for any configuration of the node.
type SwitchPort struct {
	NoLink      bool
	NoLACP      bool // it forwards packets, but does not answer LACP
	OtherGroup  bool // it answers LACP, but is not in the group of the other ports
	DropsTagged bool
	MaxMTU      int // it drops larger packets; 0: no limit
}

// SetSwitchPort changes the port of the switch to which a card of node i is connected.
func (c *Cluster) SetSwitchPort(i int, card string, port SwitchPort) {
	c.update(func() {
		n := c.node(i)
		if n.switchPorts == nil {
			n.switchPorts = map[string]SwitchPort{}
		}
		n.switchPorts[card] = port
		n.updateCable()
	})
}

// updateCable cuts a node off if no interface connects its address to the other nodes.
func (n *node) updateCable() {
	if n.cutAddresses == nil {
		n.cutAddresses = map[string]bool{}
	}
	for address := range n.cutAddresses {
		n.cutAddresses[address] = true
	}
	for _, a := range n.addresses {
		n.cutAddresses[a.prefix.Addr().String()] = n.isCutOff(a.prefix.Addr().String())
	}

	n.unplugged = !n.hasAddress(n.ip.String()) || n.isCutOff(n.ip.String())
	n.updatePorts()
}

// hasLostLink reports whether the address of a corosync link has no connection. A link 0 whose address the node never had follows
// the address of its host name.
func (n *node) hasLostLink(link int) bool {
	if isCut, isKnown := n.cutAddresses[n.links[link]]; isKnown {
		return isCut
	}
	return link == 0 && n.unplugged
}

// CutOffAddresses returns the addresses that node i has lost, or whose packets the switch drops.
func (c *Cluster) CutOffAddresses(i int) (addresses []string) {
	c.update(func() {
		for _, address := range sortedKeys(c.node(i).cutAddresses) {
			if c.node(i).cutAddresses[address] {
				addresses = append(addresses, address)
			}
		}
	})
	return addresses
}

// LosesLargePackets reports whether two nodes have agreed on a size of packets that the switch drops. Their TCP connections then hang.
func (c *Cluster) LosesLargePackets() bool {
	return read(c, func() bool { return c.losesLargePacketsIn("0.0.0.0/0,::/0") })
}

// losesLargePacketsIn is LosesLargePackets for a list of networks.
func (c *Cluster) losesLargePacketsIn(cidrs string) (loses bool) {
	for _, n := range c.nodes {
		for _, a := range n.addresses {
			if !a.isIn(cidrs) {
				continue
			}
			to := a.prefix.Addr().String()
			limit := n.switchLimitTo(to)
			for _, other := range c.nodes {
				loses = loses || other != n && limit > 0 && a.mtu > limit && other.mtuTo(to) > limit
			}
		}
	}
	return loses
}

// switchLimitTo returns the largest packet that the switch passes between a node and the network of an address, or 0 for none.
func (n *node) switchLimitTo(address string) int {
	to, _ := netip.ParseAddr(address) // no network contains a name
	limit := math.MaxInt
	for _, a := range n.addresses {
		if !a.prefix.Contains(to) {
			continue
		}
		if n.dropsAll(a.link, false, 0) {
			return 0
		}
		for card, port := range n.switchPorts {
			if port.MaxMTU > 0 && n.isBuiltOn(a.link, card, 0) {
				limit = min(limit, port.MaxMTU)
			}
		}
		break
	}
	return limit
}

// isCutOff reports whether the switch drops the packets of an address of the node.
func (n *node) isCutOff(address string) bool {
	return slices.ContainsFunc(n.addresses, func(a liveAddress) bool {
		return a.prefix.Addr().String() == address && n.dropsAll(a.link, false, 0)
	})
}

// maxStackDepth ends a walk through the interfaces, because a file can have a cycle.
const maxStackDepth = 8

// below returns the interfaces that one is built on, and whether it adds a tag.
func (n *node) below(name string) (names []string, tags bool) {
	if device := n.vlanDevice(name); device != "" {
		return []string{device}, true
	}
	if f := n.active[name]; f != nil {
		return f.ports(), false
	}
	return nil, false
}

// dropsAll reports whether the switch drops the packets of an interface on all its cards. A bridge without a port reaches nobody.
// Any other interface without cards does not depend on the switch.
func (n *node) dropsAll(name string, tagged bool, depth int) bool {
	below, tags := n.below(name)
	tagged = tagged || tags
	if f := n.active[name]; f != nil && f.set["type"] == "bridge" && len(below) == 0 {
		return true
	}

	if len(below) == 0 || depth > maxStackDepth {
		port := n.switchPorts[name]
		return port.NoLink || tagged && port.DropsTagged
	}
	return !slices.ContainsFunc(below, func(under string) bool { return !n.dropsAll(under, tagged, depth+1) })
}

// vlanDevice returns the interface that carries a VLAN, or "".
func (n *node) vlanDevice(name string) string {
	if f := n.active[name]; f != nil {
		return f.set["vlan-raw-device"]
	}
	if m := vlanDotRE.FindStringSubmatch(name); m != nil {
		return m[1]
	}
	return ""
}

// bondState returns a part of /proc/net/bonding/NAME.
func (n *node) bondState(name string) (text string, there bool) {
	bond := n.active[name]
	if bond == nil || bond.set["type"] != "bond" {
		return "", false
	}

	isLACP := bond.set["bond_mode"] == "802.3ad"
	var b strings.Builder
	fmt.Fprintf(&b, "Ethernet Channel Bonding Driver\n\nBonding Mode: %s\n", choose(isLACP, "IEEE 802.3ad Dynamic link aggregation", bond.set["bond_mode"]))
	if isLACP {
		b.WriteString("Active Aggregator Info:\n\tAggregator ID: 1\n")
	}
	for _, card := range bond.ports() {
		if !n.hasCard(card) {
			continue
		}

		port := n.switchPorts[card]
		fmt.Fprintf(&b, "\nSlave Interface: %s\nMII Status: %s\n", n.kernelName(card), choose(port.NoLink, "down", "up"))
		if isLACP {
			fmt.Fprintf(&b, "Aggregator ID: %d\n", choose(port.OtherGroup, 2, 1))
			partner := choose(port.NoLink || port.NoLACP, "00:00:00:00:00:00", "02:00:00:00:00:fe")
			fmt.Fprintf(&b, "details actor lacp pdu:\n    system mac address: 02:00:00:00:00:01\ndetails partner lacp pdu:\n    system mac address: %s\n", partner)
		}
	}
	return b.String(), true
}

func (n *node) hasCard(name string) bool {
	return slices.ContainsFunc(n.spec.NICs, func(nic NIC) bool { return nic.Name == name })
}

// speed returns the Mbit/s of a card or a bond, or 0 if it is switched off or has no link.
func (n *node) speed(name string) (mbit int) {
	f := n.active[name]
	switch {
	case f == nil:
	case f.set["type"] == "bond":
		for _, card := range f.ports() {
			if n.hasCard(card) {
				mbit = choose(f.set["bond_mode"] == "active-backup", max(mbit, n.speed(card)), mbit+n.speed(card))
			}
		}
	case n.hasCard(name) && !n.switchPorts[name].NoLink:
		mbit = 10000
	}
	return mbit
}
