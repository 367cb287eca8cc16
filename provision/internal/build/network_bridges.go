package build

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// planBridges plans the bridges that are listed in the cluster file, or built on something that is. Each comes after those under it.
func (p *networkPlan) planBridges() {
	names := p.file.Names()
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(len(p.file.Stack(a)), len(p.file.Stack(b))) })

	for _, name := range names {
		if p.file[name].Kind != "bridge" || !p.isWired(name) {
			continue
		}
		if why := p.bridgeRefusal(name); why != "" {
			p.refuse(name, "set up the bridge "+name, why)
			continue
		}
		p.planBridge(name)
	}
}

// portsToAdd returns the ports that the file gives a bridge, and that it does not have yet.
func (p *networkPlan) portsToAdd(bridge string) (ports []string) {
	for _, port := range p.file[bridge].Ports {
		if name := p.nameOnNode(port); !slices.Contains(p.all[bridge].Ports, name) {
			ports = append(ports, name)
		}
	}
	return ports
}

// bridgeRefusal returns why a bridge cannot be as in the cluster file, or "".
func (p *networkPlan) bridgeRefusal(name string) string {
	is, exists := p.all[name]
	if exists && is.Kind != "bridge" {
		return notOfLinux(is, "bridge")
	}

	for _, port := range p.portsToAdd(name) {
		device, _ := p.all.VLANOf(port)
		switch card := cmp.Or(device, port); {
		case p.all.Missing(card):
			return p.missingInterface(card)
		case p.all[card].IsOVS():
			return card + " belongs to Open vSwitch; " + byHand
		case device != "" && is.VLANAware.V && !p.file[name].VLANAware.Known:
			return fmt.Sprintf("%s is VLAN-aware, so the port %s would give its VLANs a second tag; write vlanAware: true for it under bridges:", name, port)
		}
	}

	for _, network := range p.Spec.NetworkNames() {
		if !exists && len(p.file[name].Ports) == 0 && p.carries(name, p.want.NICs[network].Address) {
			return fmt.Sprintf("network %s uses it, but it has no port; add port: to the bridge", network)
		}
	}
	return ""
}

func (p *networkPlan) planBridge(name string) {
	want := p.file[name]
	is, exists := p.all[name]
	added := p.portsToAdd(name)

	mtu := is.MTU
	setIf(!exists && want.MTU > pve.DefaultMTU, &mtu, want.MTU)
	for _, port := range added {
		p.planPort(port, max(mtu, want.MTU))
	}

	// The installer's port must leave the bridge when the management address gets another one: two ports to the same switch are a loop.
	management := p.want.Management
	hasManagement := p.carries(name, management) || slices.Contains(p.before.Stack(p.before.Holding(management)), name)
	isReplaced := len(added) > 0 && len(is.Ports) == 1 && len(p.before[name].Ports) == 1 && hasManagement

	note := ""
	if vlans := p.vlansOn(name); is.VLANAware.V && want.VLANAware.Known && !want.VLANAware.V && len(vlans) > 0 {
		note = "none of its guests may use the tag of " + strings.Join(vlans, " or ")
	}
	if len(added) > 0 && !isReplaced {
		note = cmp.Or(p.loopNote(is.Ports), note)
	}

	var ports []string
	for _, port := range want.Ports {
		ports = append(ports, p.nameOnNode(port))
	}
	p.edit(name, note, func(i *pve.Interface) {
		if i.Name == "" {
			*i = pve.Interface{Name: name, Kind: "bridge", Auto: knownBool(true), MTU: mtu}
		}
		setIf(isReplaced, &i.Ports, nil)
		setIf(len(ports) > 0, &i.Ports, mergeList(p.Env, i.Ports, ports...))

		// Proxmox VE makes a bridge VLAN-aware for any value of this property, also for 0. So the property is removed instead.
		setIf(want.VLANAware.Known, &i.VLANAware, pve.Bool{V: want.VLANAware.V, Known: want.VLANAware.V})
	})
}

// planPort prepares an interface to be the port of a bridge with an MTU. It creates a VLAN that is missing.
func (p *networkPlan) planPort(name string, mtu int) {
	device, tag := p.all.VLANOf(name)
	if _, exists := p.all[name]; exists || tag == 0 {
		p.raiseMTU(name, mtu)
		return
	}

	if why := p.vlanRefusal(device, tag); why != "" {
		p.refuse(name, "create the VLAN "+name, why)
		return
	}
	p.raiseMTU(device, mtu)
	vlan := p.newVLAN(name, device, tag, mtu)
	p.edit(name, "", func(i *pve.Interface) { *i = vlan })
}

// loopNote returns the note for a bridge that gets a port beside others, or "" if it has none or loses them.
func (p *networkPlan) loopNote(others []string) string {
	if len(others) == 0 || p.Prune {
		return ""
	}
	return strings.Join(others, " ") + " remains a port too, and two ports to the same switch are a loop; --prune removes it"
}
