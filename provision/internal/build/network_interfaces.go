package build

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// A networkPlan collects the changes of the interfaces of one node. Its methods read nothing from the node.
type networkPlan struct {
	*op.Env
	node    string
	all     pve.Network       // the interfaces, with the changes that are planned so far
	staged  bool              // the node already had changes that wait to be activated
	refused map[string]string // interfaces that Proxmox VE would refuse, with the reason
	changes []engine.Change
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
		c = op.Forbidden(c, name+" has the option "+lost+", which Proxmox VE would remove; edit /etc/network/interfaces by hand")
	}

	// Proxmox VE only stages a change of an interface, until the network is activated. Wrap c.Do to clean up after a failed request.
	write := c.Do
	c.Do = func(ctx context.Context, report engine.Reporter) error {
		err := write(ctx, report)
		if err != nil && !p.staged && ctx.Err() == nil {
			// Revert the staged changes, so that nobody activates an incomplete configuration. The node had none before this run, so no
			// change of the user is lost.
			err = errors.Join(err, p.Nodes.API(p.node).Do(ctx, "DELETE", "/nodes/"+p.node+"/network", nil, nil))
		}
		return err
	}
	p.changes = append(p.changes, c)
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
	case a.holder != "" && a.holder != a.target:
		c.From = a.holder + " has it"
		c.Note = fmt.Sprintf("%s has this address; correct network %s in the file, or remove the address from %[1]s by hand", a.holder, a.name)
	case needsCard && p.all.Missing(card):
		c.Note = fmt.Sprintf("the node has no interface %s; use one of %s", card, strings.Join(p.all.Names(), ", "))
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
		c.Note = a.target + " is not a Linux bridge; add the port by hand"
	case changesMTU && strings.HasPrefix(is.Kind, "OVS"):
		c.From = strconv.Itoa(p.all.MTU(a.target))
		c.To = strconv.Itoa(a.mtu)
		c.Text = "change the MTU of " + a.target + " " + fromTo(c.From, c.To)
		c.Note = fmt.Sprintf("%s belongs to Open vSwitch; change the MTU of %[1]s and of its ports by hand", a.target)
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
		p.edit(a.port, "", func(i *pve.Interface) { a.initVLANIfNew(i, a.port) })
	}
	for _, under := range slices.Concat(is.Ports, []string{a.port, a.below, is.Below}) {
		if under != a.target {
			p.raiseMTU(under, a.mtu)
		}
	}

	note := ""
	addsBridgePort := bridged && a.port != "" && !a.isInBridge
	if addsBridgePort && len(is.Ports) > 0 && !p.Prune {
		note = strings.Join(is.Ports, " ") + " remains a port too, and two ports to the same switch are a loop; --prune removes it"
	}

	// Then the target itself, which is created if it does not exist.
	setMTU := a.mtu > 0 && p.all.MTU(a.target) != a.mtu
	p.edit(a.target, note, func(i *pve.Interface) {
		if i.Name == "" && bridged {
			i.Name = a.target
			i.Kind = "bridge"
		}
		a.initVLANIfNew(i, a.target)
		setIf(len(i.Addresses()) == 0, &i.Auto, knownBool(true)) // without auto, the address is missing after a reboot
		setIf(a.address.Addr().Is4(), &i.Address4, a.address)
		setIf(a.address.Addr().Is6(), &i.Address6, a.address)
		setIf(a.net.Gateway.Is4(), &i.Gateway4, a.net.Gateway)
		setIf(a.net.Gateway.Is6(), &i.Gateway6, a.net.Gateway)
		setIf(setMTU, &i.MTU, a.mtu)
		setIf(bridged && i.Kind == "bridge" && a.port != "", &i.Ports, mergeList(p.Env, i.Ports, a.port))
	})
}

// initVLANIfNew sets up i as the VLAN interface of the network, if i does not exist yet.
func (a attachment) initVLANIfNew(i *pve.Interface, name string) {
	if i.Name != "" {
		return
	}
	i.Name = name
	i.Kind = "vlan"
	i.Below = a.below
	i.VLAN = a.net.VLAN
	i.MTU = a.mtu
	i.Auto = knownBool(true)
}

// port returns the interface that carries the network. For a VLAN, below is the interface under it.
func (p *networkPlan) port(net spec.Network, nic spec.NIC) (port, below string) {
	if net.VLAN == 0 || nic.Port == "" {
		return nic.Port, ""
	}
	for _, name := range p.all.Names() { // an existing VLAN interface can have any name, not only PORT.VLAN
		if i := p.all[name]; i.Kind == "vlan" && i.VLAN == net.VLAN && i.Below == nic.Port {
			return name, nic.Port
		}
	}
	return nic.Port + "." + strconv.Itoa(net.VLAN), nic.Port
}

// raiseMTU raises the MTU of an interface and of the interfaces under it to at least mtu. It changes the ports of a bridge and the parent
// of a VLAN first, because Proxmox VE refuses an MTU that is larger than theirs. above lists the interfaces that the recursion has passed,
// so that it ends if interfaces form a cycle.
func (p *networkPlan) raiseMTU(name string, mtu int, above ...string) {
	i, exists := p.all[name]
	if !exists || p.all.MTU(name) >= mtu || slices.Contains(above, name) {
		return
	}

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
