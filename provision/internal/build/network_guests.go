package build

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// For a guest with the tag 30 on a bridge that is not VLAN-aware, Proxmox VE makes the bridge vmbr0v30, and a VLAN such as eno1.30 on each
// port of vmbr0. They are in no file, and stay until the next boot, also after the guest has stopped. A reload does not change them. So
// eno1.30 keeps taking the packets of its tag, and vmbr0v30 becomes a loop when it gets the VLAN of a new port too.

// acceptGuestVLANs is the value of --accept for a change that breaks the VLANs of guests.
const acceptGuestVLANs = "guest-vlans"

// unlistedVLANs returns the VLANs of the kernel that the network configuration of the node does not have.
func (p *networkPlan) unlistedVLANs() (vlans []nodes.Link) {
	listed := p.before.VLANs()
	for _, l := range p.links {
		isListed := slices.ContainsFunc(listed, func(name string) bool {
			device, tag := p.before.VLANOf(name)
			return tag == l.Tag && p.links.Named(device).Name == l.Device
		})
		if l.Tag > 0 && !isListed {
			vlans = append(vlans, l)
		}
	}
	return vlans
}

// deviceOf returns the name that the network configuration has for the device of a VLAN, which can be an alternative name.
func (p *networkPlan) deviceOf(vlan nodes.Link) string {
	device := p.links.Named(vlan.Device)
	for _, name := range device.AltNames {
		if p.before.Owner(name) != "" || p.all.Owner(name) != "" {
			return name
		}
	}
	return vlan.Device
}

// breaks returns whether the change would break a VLAN that is not in the network configuration, or be broken by it.
func (p *networkPlan) breaks(vlan nodes.Link) bool {
	device := p.deviceOf(vlan)
	owner := p.before.Owner(device)
	if owner != p.all.Owner(device) {
		return true
	}

	was, is := p.before[owner], p.all[owner]
	if was.VLANAware.V != is.VLANAware.V || !isSameSet(was.Ports, is.Ports) {
		return true
	}

	old := p.before.VLANs()
	return slices.ContainsFunc(p.all.VLANs(), func(name string) bool {
		_, tag := p.all.VLANOf(name)
		return tag == vlan.Tag && !slices.Contains(old, name) && slices.Contains(p.all.Stack(name), device)
	})
}

// guestsOf returns the IDs of the running guests on a bridge, also of those on the bridges for its tags.
func (p *networkPlan) guestsOf(bridge string) []int {
	vmids := p.links.Guests(bridge)
	for _, l := range p.links {
		if l.Tag > 0 && l.Master == fmt.Sprintf("%sv%d", bridge, l.Tag) {
			vmids = append(vmids, p.links.Guests(l.Master)...)
		}
	}
	return vmids
}

// checkGuests names the guests that the activation c cuts off. It forbids c if that breaks their VLANs.
func (p *networkPlan) checkGuests(o *op.Op, c engine.Change) (engine.Change, error) {
	var reasons operation.Reasons
	refuse := func(format string, args ...any) {
		reasons = append(reasons, operation.UnlessAccepted(p.Accept, acceptGuestVLANs, acceptGuestVLANs, format, args...)...)
	}
	moveAway := fmt.Sprintf("move the guests away with `quorate maintenance enable %s`", p.node)
	applyHere := "apply with --nodes " + p.node + " --target network" // other steps could start the guests again

	causes := map[int]string{} // by VMID
	blame := func(vmids []int, cause string) {
		for _, vmid := range vmids {
			causes[vmid] = cmp.Or(causes[vmid], cause)
		}
	}

	var broken, deletions []string
	for _, vlan := range p.unlistedVLANs() {
		switch {
		case !p.breaks(vlan):
		case !p.links.IsOnlyForGuests(vlan):
			refuse("the VLAN %s is not in %s, so it would not follow the change; if an included file or SDN has made it, %s",
				vlan.Name, nodes.InterfacesFile, byHand)
		default:
			broken = append(broken, vlan.Name)
			deletions = append(deletions, "ip link delete "+vlan.Name)
			blame(p.links.Guests(vlan.Master), "its VLAN "+vlan.Name+" does not follow the change")
		}
	}
	if broken != nil {
		first := ""
		if len(causes) > 0 {
			first = moveAway + ", "
		}
		refuse("the kernel has %s, which Proxmox VE has made for guests with a VLAN tag, and which would cut them off or make a loop; "+
			"%sreboot the node or run `%s` on it, and %s", strings.Join(broken, ", "), first, strings.Join(deletions, "; "), applyHere)
	}

	for _, name := range p.before.Names() {
		vmids := p.guestsOf(name)
		switch {
		case len(vmids) == 0:
		case len(cardsOf(p.before, name)) > 0 && len(cardsOf(p.all, name)) == 0:
			blame(vmids, name+" has no network card afterwards")
		case p.before[name].VLANAware.V && !p.all[name].VLANAware.V:
			blame(vmids, name+" no longer applies VLAN tags")
			refuse("%s has running guests, which would lose their VLAN tags; %s, and %s", name, moveAway, applyHere)
		case p.all.MTU(name) < p.before.MTU(name):
			blame(vmids, fmt.Sprintf("%s gets the smaller MTU %d, and drops larger packets", name, p.all.MTU(name)))
		}
	}

	if len(causes) > 0 {
		guests, err := op.OfNode(o, p.node, pve.ReadNodeGuests)
		if err != nil {
			return c, err
		}
		for _, g := range guests {
			if cause := causes[g.VMID]; cause != "" {
				text := fmt.Sprintf("%s can lose its network: %s", g, cause)
				c.Impacts = append(c.Impacts, engine.Impact{Kind: engine.LosesNetwork, Guest: g.SID(), Text: text})
			}
		}
	}
	if reasons != nil {
		return c.Refused(reasons), nil
	}
	return c, nil
}
