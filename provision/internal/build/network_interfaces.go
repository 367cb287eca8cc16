package build

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// A networkPlan collects the changes of the interfaces of one node. planInterfaces reads nothing from the node.
type networkPlan struct {
	*op.Env
	step    *networkStep
	node    string
	want    spec.Node
	file    pve.Network       // the interfaces that the cluster file gives the node
	before  pve.Network       // the interfaces without the changes of this plan
	all     pve.Network       // the interfaces, with the changes that are planned so far
	refused map[string]string // interfaces that Proxmox VE would refuse, with the reason
	rewired []string          // the interfaces that change for a bond, a bridge or the move of an address
	changes []engine.Change

	isRestore bool // the plan undoes a part of an earlier one

	links nodes.Links // the links of the kernel before the changes; only read if there are changes

	// The first change sets these.
	timer   *nodes.DeadMan
	old     string       // /etc/network/interfaces before the changes
	reached []netip.Addr // addresses of other nodes that the node must still reach afterwards

	// The tests set these.
	untested          []string // the networks whose larger MTU no other node had yet
	dropsLargePackets bool
}

// byHand is the advice for a network that apply cannot configure.
const byHand = "configure the network by hand, and write unmanaged: true for its address"

// planInterfaces plans all changes of the interfaces, each after those that it is built on.
func (p *networkPlan) planInterfaces() {
	for _, plan := range []func(){p.planReleases, p.planBonds, p.planBridges} {
		plan()
		if len(engine.Of(p.changes, engine.Forbidden)) > 0 {
			return // all that is built on this interface would be refused too
		}
	}
	for _, c := range engine.Of(p.changes, engine.Create, engine.Update) {
		p.rewired = append(p.rewired, strings.TrimPrefix(c.Path, "interface/"))
	}

	for _, name := range slices.Sorted(maps.Keys(p.want.NICs)) {
		if net, ok := p.Want().Networks[name]; ok && !p.want.NICs[name].Unmanaged {
			p.planNIC(name, net, p.want.NICs[name])
		}
	}
	if len(p.rewired) > 0 && len(engine.Of(p.changes, engine.Forbidden)) == 0 {
		p.refuseStrandedAddresses()
	}

	for _, name := range p.before.Names() { // planNIC can give a bridge another port too
		if !isSameSet(p.before[name].Members(), p.all[name].Members()) {
			p.rewired = append(p.rewired, name)
		}
	}
}

// isWired returns whether an interface of the file is listed under bonds: or bridges:, or is built on one that is.
func (p *networkPlan) isWired(name string) bool {
	return slices.ContainsFunc(p.file.Stack(name), func(name string) bool {
		_, isBond := p.want.Bonds[name]
		_, isBridge := p.want.Bridges[name]
		return isBond || isBridge
	})
}

// carries returns whether the file sends the packets of an address through an interface.
func (p *networkPlan) carries(name string, a netip.Addr) bool {
	return slices.Contains(p.file.Stack(p.file.Holding(a)), name)
}

// nameOnNode returns the name that an interface of the file has on the node. It differs only for a VLAN that has a name of its own.
func (p *networkPlan) nameOnNode(name string) string {
	device, tag := p.file.VLANOf(name)
	if _, exists := p.all[name]; exists || tag == 0 {
		return name
	}
	return p.all.VLANName(device, tag)
}

// missingInterface returns the note for an interface that the node does not have.
func (p *networkPlan) missingInterface(name string) string {
	text := "the node has no interface " + name + "; "
	names := strings.Join(p.before.Names(), ", ")
	switch device, tag := p.all.VLANOf(name); {
	case tag > 0:
		return text + fmt.Sprintf("write port: %s, and add vlan: %d to the network", device, tag)
	case strings.HasPrefix(name, "bond"):
		return text + "add it under bonds: of the node, or use one of " + names
	case strings.HasPrefix(name, "vmbr"):
		return text + "add it under bridges: of the node, or use one of " + names
	}
	return text + "use one of " + names
}

// notOfLinux returns the note for an interface that the file takes for a Linux bond or bridge, but that has another kind.
func notOfLinux(is pve.Interface, kind string) string {
	if is.IsOVS() {
		return fmt.Sprintf("%s belongs to Open vSwitch; remove it from the %ss of the file, %s", is.Name, kind, byHand)
	}
	return fmt.Sprintf("%s is not a Linux %s; choose another name", is.Name, kind)
}

// edit plans a change of an interface. The change is forbidden if Proxmox VE would refuse it.
func (p *networkPlan) edit(name, note string, edit func(*pve.Interface)) {
	c := engine.Change{Node: p.node, Text: "interface " + name, Path: "interface/" + name, Risk: engine.Medium, Note: note}
	changes := op.Object(p.Env, pve.Interfaces(p.node), c, name, p.all, edit, nil)
	if len(changes) == 0 {
		return
	}
	c = changes[0]
	p.all[name], _ = pve.Edit(p.all[name], edit)

	// The change is forbidden if it gives Proxmox VE a new reason to refuse any interface.
	refused := p.all.Refused()
	for _, other := range slices.Sorted(maps.Keys(refused)) {
		if why := refused[other]; why != p.refused[other] {
			c = op.Forbidden(c, other+": "+why)
		}
	}
	p.refused = refused
	if lost := p.all[name].Dropped(); lost != "" {
		c = op.Forbidden(c, name+" has the option "+lost+", which Proxmox VE would remove; edit /etc/network/interfaces by hand, "+
			"and write unmanaged: true for an address from DHCP")
	}

	p.stage(c)
}

// An attachment says how a node is to be connected to one network of the cluster file.
type attachment struct {
	name       string // of the network
	net        spec.Network
	address    netip.Prefix
	port       string // the interface that carries the network: a NIC, a bond or a VLAN; can be ""
	below      string // if port is a VLAN, its parent interface
	holder     string // the interface that has the address now, or ""
	target     string // the interface that is to have the address
	isInBridge bool   // target is a bridge that has port already
	mtu        int    // 0 if the cluster file has none
}

// planNIC plans the changes for the address of the node in one network.
func (p *networkPlan) planNIC(name string, net spec.Network, nic spec.NIC) {
	if net.VLAN > 0 && p.want.IsVLANAware(net.Bridge) { // the address is on a VLAN of the bridge, which has its port already
		nic.Port = net.Bridge
		net.Bridge = ""
	}

	a := attachment{name: name, net: net, address: netip.PrefixFrom(nic.Address, net.CIDR.Bits()), holder: p.all.Holding(nic.Address)}
	a.port, a.below = p.port(net, nic)

	// If the cluster file names neither a bridge nor a port, the address stays on the interface that has it.
	a.target = cmp.Or(net.Bridge, a.port, a.holder)
	// In a routed mesh, several interfaces have the address. If the target is one of them, treat it as the holder, so that the others do
	// not count as a conflict.
	if slices.Contains(p.all.Holders(nic.Address), a.target) {
		a.holder = a.target
	}

	is := p.all[a.target]
	a.isInBridge = slices.Contains(slices.Concat(is.Ports, is.OVSPorts), a.port)
	if isGiven(p.Env, net.MTU, "spec.networks.%s.mtu", name) {
		a.mtu = net.MTU
	}

	if c, refused := p.refusal(a); refused {
		p.changes = append(p.changes, c)
		return
	}
	p.attach(a)
}

// refusal returns a forbidden change and true if apply cannot connect the node to the network of the attachment. Each case of the switch is
// one reason.
func (p *networkPlan) refusal(a attachment) (c engine.Change, refused bool) {
	is, exists := p.all[a.target]
	card := cmp.Or(a.below, a.port) // the NIC or bond that must exist; apply can create a VLAN on it
	c = engine.Change{
		Node: p.node, Path: strings.TrimSuffix("interface/"+a.target, "/"), To: a.address.String(), Action: engine.Forbidden,
		Text: fmt.Sprintf("set the address %s on %s", a.address, cmp.Or(a.target, "an interface")),
	}

	needsCard := card != "" && !a.isInBridge && a.holder != card
	addsBridgePort := a.net.Bridge != "" && a.port != "" && !a.isInBridge
	changesMTU := a.mtu > 0 && a.mtu != p.all.MTU(a.target)
	currentAddress := is.Family(a.address)

	switch {
	case a.target == "":
		c.Note = fmt.Sprintf("no interface has this address; add bridge: to network %s, or port: to the node, "+
			"or unmanaged: true if the address is not in /etc/network/interfaces", a.name)
	case a.holder != "" && a.holder != a.target && p.all[a.holder].IsOVS():
		c.From = a.holder + " has it"
		c.Note = a.holder + " has this address, and belongs to Open vSwitch; " + byHand
	case a.holder != "" && a.holder != a.target:
		c.From = a.holder + " has it"
		c.Note = fmt.Sprintf("%s has this address; correct network %s in the file, or remove the address from %[1]s by hand", a.holder, a.name)
	case needsCard && p.all.Missing(card):
		c.Note = p.missingInterface(card)
	case !exists && a.net.Bridge != "" && a.port == "":
		c.Note = fmt.Sprintf("the node has no bridge %s; add port: to network %s of the node, and apply creates the bridge", a.target, a.name)
	case currentAddress.IsValid() && currentAddress != a.address:
		c.From = currentAddress.String()
		c.Note = a.target + " has the address " + c.From +
			", and apply does not change addresses; correct the file, or change the address by hand"
	case addsBridgePort && exists && is.Kind != "bridge":
		c.Text = "add port " + a.port + " to " + a.target
		c.From = is.Kind
		c.To = "a bridge with port " + a.port
		c.Note = a.target + " is not a Linux bridge; " + byHand
	case changesMTU && is.IsOVS():
		c.From = strconv.Itoa(p.all.MTU(a.target))
		c.To = strconv.Itoa(a.mtu)
		c.Text = "change the MTU of " + a.target + " " + fromTo(c.From, c.To)
		c.Note = fmt.Sprintf("%s belongs to Open vSwitch; change the MTU of %[1]s and of its ports by hand, "+
			"or write unmanaged: true for its address", a.target)
	case a.below != "" && p.isWired(a.below):
		c.Note = p.vlanRefusal(a.below, a.net.VLAN)
	}
	return c, c.Note != ""
}

// attach plans the changes of the interfaces of an attachment. It plans the lower interfaces before those that are built on them.
func (p *networkPlan) attach(a attachment) {
	is := p.all[a.target]
	bridged := a.net.Bridge != ""

	// First the interfaces under the target: a VLAN that becomes a port of the bridge, and the MTUs.
	if bridged && a.below != "" && !a.isInBridge {
		p.raiseMTU(a.below, a.mtu)
		vlan := p.newVLAN(a.port, a.below, a.net.VLAN, a.mtu)
		p.edit(a.port, "", func(i *pve.Interface) { setIf(i.Name == "", i, vlan) })
	}
	for _, under := range slices.Concat(is.Ports, []string{a.port, a.below, is.Below}) {
		if under != a.target {
			p.raiseMTU(under, a.mtu)
		}
	}

	note := ""
	if bridged && a.port != "" && !a.isInBridge {
		note = p.loopNote(is.Ports)
	}

	// Then the target itself, which is created if it does not exist.
	setMTU := a.mtu > 0 && p.all.MTU(a.target) != a.mtu
	if a.mtu > p.all.MTU(a.target) {
		p.keepVLANMTUs(a.target)
	}
	vlan := p.newVLAN(a.target, a.below, a.net.VLAN, a.mtu)
	p.edit(a.target, note, func(i *pve.Interface) {
		if i.Name == "" && bridged {
			i.Name = a.target
			i.Kind = "bridge"
		}
		setIf(i.Name == "", i, vlan)
		setIf(len(i.Addresses()) == 0, &i.Auto, knownBool(true)) // without auto, the address is missing after a reboot
		setIf(a.address.Addr().Is4(), &i.Address4, a.address)
		setIf(a.address.Addr().Is6(), &i.Address6, a.address)
		setIf(a.net.Gateway.Is4(), &i.Gateway4, a.net.Gateway)
		setIf(a.net.Gateway.Is6(), &i.Gateway6, a.net.Gateway)
		setIf(setMTU, &i.MTU, a.mtu)
		setIf(bridged && i.Kind == "bridge" && a.port != "", &i.Ports, mergeList(p.Env, i.Ports, a.port))
	})
}

// port returns the interface that carries the network. For a VLAN, below is the interface under it.
func (p *networkPlan) port(net spec.Network, nic spec.NIC) (port, below string) {
	if net.VLAN == 0 || nic.Port == "" {
		return nic.Port, ""
	}
	return p.all.VLANName(nic.Port, net.VLAN), nic.Port
}

// raiseMTU raises the MTU of an interface and of the interfaces under it to at least mtu. It changes the ports of a bridge and the parent
// of a VLAN first, because Proxmox VE refuses an MTU that is larger than theirs. above lists the interfaces that the recursion has passed,
// so that it ends if interfaces form a cycle.
func (p *networkPlan) raiseMTU(name string, mtu int, above ...string) {
	i, exists := p.all[name]
	if !exists || p.all.MTU(name) >= mtu || slices.Contains(above, name) {
		return
	}

	p.keepVLANMTUs(name)
	above = append(above, name)
	for _, under := range append(slices.Clone(i.Ports), i.Below) {
		p.raiseMTU(under, mtu, above...)
	}
	p.edit(name, "", func(i *pve.Interface) { i.MTU = mtu })
	for _, slave := range i.Slaves {
		if p.all[slave].MTU > 0 { // a slave without its own MTU gets that of its bond
			p.raiseMTU(slave, mtu, above...)
		}
	}
}
