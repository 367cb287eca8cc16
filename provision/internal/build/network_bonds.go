package build

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/op"
)

// planBonds plans the bonds of the cluster file.
func (p *networkPlan) planBonds() {
	for _, name := range slices.Sorted(maps.Keys(p.want.Bonds)) {
		if why := p.bondRefusal(name); why != "" {
			p.refuse(name, "set up the bond "+name, why)
			continue
		}
		p.planBond(name)
	}
}

// bondRefusal returns why a bond cannot get the ports of the cluster file, or "".
func (p *networkPlan) bondRefusal(name string) string {
	is, exists := p.all[name]
	if exists && is.Kind != "bond" {
		return notOfLinux(is, "bond")
	}

	for _, port := range p.want.Bonds[name].Ports {
		if slices.Contains(is.Slaves, port) {
			continue
		}

		card, owner := p.all[port], p.all.Owner(port)
		vlans := p.vlansOn(port)
		switch {
		case p.all.Missing(port):
			return p.missingInterface(port)
		case card.IsOVS():
			return port + " belongs to Open vSwitch; " + byHand
		case card.Kind != "eth":
			return port + " is not a network card"
		case len(card.Addresses()) > 0:
			return fmt.Sprintf("%s has the address %s, but a port of a bond cannot have one; remove it by hand, or choose another port",
				port, card.Addresses()[0])
		case card.Dropped() != "":
			return fmt.Sprintf("%s has the option %s, but a port of a bond cannot have an address; %s", port, card.Dropped(), byHand)
		case p.all[owner].Kind == "bridge":
			return fmt.Sprintf("%s is a port of %s; write port: %s for that bridge under bridges:, or choose another port", port, owner, name)
		case owner != "":
			return fmt.Sprintf("%s is a port of %s; remove it there by hand, or choose another port", port, owner)
		case len(vlans) > 0:
			return fmt.Sprintf("%s has the VLAN %s, which would not use the bond; put a network with this vlan on the bond, or remove the VLAN by hand",
				port, vlans[0])
		}
	}
	return ""
}

func (p *networkPlan) planBond(name string) {
	want := p.file[name]
	is, exists := p.all[name]

	// Proxmox VE drops the primary port in another mode.
	setIf(want.BondMode == "" && (!exists || want.BondPrimary != ""), &want.BondMode, pve.BondActiveBackup)

	mtu := is.MTU
	setIf(!exists && want.MTU > pve.DefaultMTU, &mtu, want.MTU)
	for _, port := range want.Slaves {
		if mtu > 0 && !slices.Contains(is.Slaves, port) && p.all.MTU(port) != mtu {
			p.edit(port, "", func(i *pve.Interface) { i.MTU = mtu })
		}
	}

	note := ""
	others := slices.DeleteFunc(slices.Clone(is.Slaves), func(port string) bool { return slices.Contains(want.Slaves, port) })
	if len(others) > 0 && !p.Prune {
		note = strings.Join(others, " ") + " remains a port too; --prune removes it"
	}

	p.edit(name, note, func(i *pve.Interface) {
		if i.Name == "" {
			*i = pve.Interface{Name: name, Kind: "bond", Auto: knownBool(true), MTU: mtu}
		}
		i.Slaves = mergeList(p.Env, i.Slaves, want.Slaves...)
		setIf(p.Prune && slices.Contains(others, i.BondPrimary), &i.BondPrimary, "")
		setIf(want.BondMode != "", &i.BondMode, want.BondMode)
		setIf(want.BondPrimary != "", &i.BondPrimary, want.BondPrimary)
		setIf(want.HashPolicy != "", &i.HashPolicy, want.HashPolicy)
	})

	if len(want.Addresses()) > 0 && want.MTU > 0 {
		p.preparePortsForMTU(name, want.MTU)
	}
}

// preparePortsForMTU lets the ports of a bond follow the MTU of the network whose address the bond has. Proxmox VE refuses a bond with a
// smaller MTU than one of its ports.
func (p *networkPlan) preparePortsForMTU(bond string, mtu int) {
	if p.all.MTU(bond) <= mtu {
		p.raiseMTU(bond, mtu)
		return
	}
	for _, port := range p.all[bond].Slaves {
		p.edit(port, "", func(i *pve.Interface) { i.MTU = min(i.MTU, mtu) })
	}
}

// BondFaults lists the ports of the bonds in the cluster file that do not work.
func BondFaults(o *op.Op) ([]string, error) {
	return op.OnNodes(o, o.Names(), func(o *op.Op, node string) (all []string, err error) {
		n, _ := o.Spec.Node(node)
		for _, bond := range slices.Sorted(maps.Keys(n.Bonds)) {
			faults, _, err := readBondFaults(o, node, bond, n.Bonds[bond].Ports)
			if err != nil {
				return nil, err
			}
			all = append(all, faults...)
		}
		return all, nil
	})
}

// readBondFaults lists those of the wanted ports of a bond that do not work. works is true if any port of the bond does.
func readBondFaults(o *op.Op, node, bond string, wanted []string) (faults []string, works bool, err error) {
	ports, err := nodes.ReadBond(o.Ctx, o.Nodes.Shell(node), bond)
	if errors.Is(err, fs.ErrNotExist) {
		return []string{fmt.Sprintf("%s of %s does not run", bond, node)}, false, nil
	}
	if err != nil {
		return nil, false, fmt.Errorf("read %s of %s: %w", bond, node, err)
	}

	// The bond lists the kernel's names of its ports, and the configuration can have alternative names.
	var links nodes.Links
	if slices.ContainsFunc(wanted, func(name string) bool { _, isInBond := ports[name]; return !isInBond }) {
		if links, err = nodes.ReadLinks(o.Ctx, o.Nodes.Shell(node)); err != nil {
			return nil, false, fmt.Errorf("read the links of %s: %w", node, err)
		}
	}

	for _, name := range wanted {
		port, isInBond := ports[cmp.Or(links.Named(name).Name, name)]
		switch {
		case !isInBond:
			faults = append(faults, fmt.Sprintf("%s of %s lacks its port %s", bond, node, name))
		case port.Fault() != "":
			faults = append(faults, fmt.Sprintf("port %s in %s of %s %s", name, bond, node, port.Fault()))
		}
	}
	for _, port := range ports {
		works = works || port.Fault() == ""
	}
	return faults, works, nil
}
