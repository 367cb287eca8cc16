package build

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// A release is what one interface gives up, because the cluster file has it elsewhere.
type release struct {
	addresses []netip.Prefix
	ports     []string
}

// planReleases takes addresses and ports from the interfaces that have them now. This comes first, because Proxmox VE checks the whole
// configuration after each request: a port can have only one owner, and a node only one gateway.
func (p *networkPlan) planReleases() {
	releases := map[string]release{}
	for _, network := range slices.Sorted(maps.Keys(p.want.NICs)) {
		if holder, address := p.movesFrom(network); holder != "" {
			releases[holder] = release{addresses: append(releases[holder].addresses, address)}
		}
	}

	replaced := p.replacedVLANs()
	needed := slices.Sorted(maps.Keys(replaced)) // ports that must leave their bridge or bond
	for _, name := range p.file.Names() {
		for _, port := range p.file[name].Members() {
			if p.isWired(name) && !slices.Contains(p.all[name].Members(), port) {
				needed = append(needed, port)
			}
		}
	}
	for _, port := range needed {
		owner := p.all.Owner(port)
		if r := releases[owner]; owner != "" && p.canRelease(owner, port, r) {
			r.ports = append(r.ports, port)
			releases[owner] = r
		}
	}

	for _, name := range slices.Sorted(maps.Keys(releases)) {
		p.planRelease(name, releases[name])
	}
	for _, old := range slices.Sorted(maps.Keys(replaced)) {
		p.planRemoval(old, replaced[old])
	}
}

// movesFrom returns the interface from which the address of a network moves to another one, or "". An address moves onto a bond or a bridge
// of the file, and the management address also onto a VLAN. In all other cases, the file probably has a mistake, and planNIC refuses it.
func (p *networkPlan) movesFrom(network string) (holder string, address netip.Prefix) {
	nic, net := p.want.NICs[network], p.Want().Networks[network]
	address = netip.PrefixFrom(nic.Address, net.CIDR.Bits())
	target := p.file.Holding(nic.Address)
	holders := p.all.Holders(nic.Address)
	if nic.Unmanaged || target == "" || len(holders) != 1 || holders[0] == p.nameOnNode(target) {
		return "", address
	}

	is := p.all[holders[0]]
	isMove := p.isWired(target) || nic.Address == p.want.Management && net.VLAN > 0 && p.file[target].Kind == "vlan"
	if !isMove || is.Family(address) != address || !slices.Contains([]string{"eth", "bond", "bridge", "vlan"}, is.Kind) {
		return "", address
	}

	if why := p.lossOfMove(is, network); why != "" {
		p.refuse(target, fmt.Sprintf("move the address %s from %s to %s", address, is.Name, target), why)
	}
	return is.Name, address
}

// routeCommand matches `route`, and `ip route` and `ip rule` with their short forms.
var routeCommand = regexp.MustCompile(`\broute\s|\bip\s+(-\S+\s+)*r\w*\s`)

// lossOfMove returns what the address of a network would lose if it left its interface, and what to do. It returns "" for nothing.
func (p *networkPlan) lossOfMove(from pve.Interface, network string) string {
	net := p.Want().Networks[network]
	gateway := from.Gateway6
	if net.CIDR.Addr().Is4() {
		gateway = from.Gateway4
	}
	mtu := p.all.MTU(from.Name)

	switch {
	case gateway.IsValid() && !net.Gateway.IsValid():
		return fmt.Sprintf("the node would lose its gateway; add gateway: %s to network %s", gateway, network)
	case mtu != pve.DefaultMTU && !isGiven(p.Env, net.MTU, "spec.networks.%s.mtu", network):
		return fmt.Sprintf("the address would lose its MTU; add mtu: %d to network %s", mtu, network)
	case routeCommand.MatchString(from.Rest["options"] + " " + from.Rest["options6"]):
		return from.Name + " has routes that were written by hand; remove these lines, and add them to the new interface after apply"
	}
	return ""
}

// refuseStrandedAddresses refuses to leave an address without a network card. That can be one which the cluster file does not name.
func (p *networkPlan) refuseStrandedAddresses() {
	hasCard := func(all pve.Network, a netip.Addr) bool { return len(cardsOf(all, all.Holding(a))) > 0 }

	for _, name := range p.all.Names() {
		for _, address := range p.all[name].Addresses() {
			if hasCard(p.before, address.Addr()) && !hasCard(p.all, address.Addr()) {
				p.refuse(name, "leave "+name+" without a network card",
					fmt.Sprintf("%s needs one for the address %s; give its bridge a port under bridges:, or remove the address by hand", name, address))
			}
		}
	}
}

// canRelease returns whether a bridge or a bond may lose a port. It may if the file gives it other ports, or if its address moves away.
func (p *networkPlan) canRelease(owner, port string, r release) bool {
	wanted := p.file[owner].Members()
	if p.all[owner].IsOVS() || slices.Contains(wanted, port) {
		return false
	}
	return len(wanted) > 0 && p.isWired(owner) || len(r.addresses) > 0
}

func (p *networkPlan) planRelease(name string, r release) {
	without := func(ports pve.List) pve.List {
		return slices.DeleteFunc(slices.Clone(ports), func(port string) bool { return slices.Contains(r.ports, port) })
	}

	is := p.all[name]
	kept := slices.DeleteFunc(is.Addresses(), func(a netip.Prefix) bool { return slices.Contains(r.addresses, a) })
	note := ""
	if len(r.addresses) > 0 && len(kept) > 0 {
		note = fmt.Sprintf("%s keeps the address %s", name, kept[0])
	}
	if len(is.Ports) > 0 && len(without(is.Ports)) == 0 && len(p.file[name].Ports) == 0 {
		note = name + " then has no port, so its guests have no network; to keep them connected, add bridge: " + name + " to the network"
	}

	p.edit(name, note, func(i *pve.Interface) {
		i.Ports = without(i.Ports)
		i.Slaves = without(i.Slaves)
		setIf(slices.Contains(r.ports, i.BondPrimary), &i.BondPrimary, "")

		for _, address := range r.addresses {
			if address.Addr().Is4() {
				i.Address4 = netip.Prefix{}
				i.Gateway4 = netip.Addr{}
			} else {
				i.Address6 = netip.Prefix{}
				i.Gateway6 = netip.Addr{}
			}
		}
	})
}

// refuse adds a change of an interface that apply does not make. note has the reason, and what to do.
func (p *networkPlan) refuse(name, text, note string) {
	p.changes = append(p.changes, engine.Change{Node: p.node, Path: "interface/" + name, Action: engine.Forbidden, Text: text, Note: note})
}
