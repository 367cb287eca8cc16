package audit

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// underlyingPorts follows an interface down through bridges and VLANs, and returns the physical ports and bonds that it ends on. It does
// not resolve a bond to its members.
func underlyingPorts(network pve.Network, name string) (ends []string) {
	seen := map[string]bool{}
	queue := []string{name}
	for len(queue) > 0 {
		name := queue[0]
		queue = queue[1:]
		i := network[name]
		parent, _, isVLAN := strings.Cut(name, ".")

		switch {
		case seen[name]:
		case len(i.Ports)+len(i.OVSPorts) > 0: // a bridge with ports
			queue = slices.Concat(queue, []string(i.Ports), []string(i.OVSPorts))
		case i.Kind == "OVSIntPort":
			queue = append(queue, i.Rest["ovs_bridge"])
		case i.Below != "":
			queue = append(queue, i.Below)
		case isVLAN:
			queue = append(queue, parent)
		case name != "none" && !strings.HasSuffix(strings.ToLower(i.Kind), "bridge"):
			ends = append(ends, name)
		}
		seen[name] = true
	}
	return ends
}

// portsOf returns the ports and bonds that carry an address. In a routed mesh, several interfaces have the same address.
func (h host) portsOf(address netip.Addr) (ends []string) {
	for _, holder := range h.network.Holders(address) {
		ends = append(ends, underlyingPorts(h.network, holder)...)
	}
	return ends
}

// withMembers returns the given interfaces, and for each bond among them also its member ports.
func (h host) withMembers(ends []string) (all []string) {
	for _, end := range ends {
		i := h.network[end]
		all = slices.Concat(all, []string{end}, []string(i.Slaves), strings.Fields(i.Rest["ovs_bonds"]))
	}
	return all
}

// hasOtherPort reports whether the node has a physical port besides the ports and bonds in ends. The members of these bonds count as
// taken too.
func (h host) hasOtherPort(ends []string) bool {
	taken := h.withMembers(ends)
	for name, i := range h.network {
		isPort := i.Kind == "eth" || i.Kind == "OVSPort"
		if isPort && i.Exists.V && !slices.Contains(taken, name) {
			return true
		}
	}
	return false
}

// usedPorts returns the ports, bonds and bond members that carry an address or belong to a bridge.
func (h host) usedPorts() (ports []string) {
	for name, i := range h.network {
		if len(i.Addresses()) > 0 || strings.HasSuffix(strings.ToLower(i.Kind), "bridge") {
			ports = append(ports, h.withMembers(underlyingPorts(h.network, name))...)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// automaticName matches the names that systemd and the kernel derive from slots, firmware or the order of drivers.
var automaticName = regexp.MustCompile(`^(en[ospPdv]|eth|ib[sp]?)\d`)

// unpinnedPorts returns the ports in use whose names can change.
func (h host) unpinnedPorts() (ports []string) {
	if strings.Contains(h.nameRules, "net.naming") {
		return nil // the kernel command line fixes systemd's naming scheme
	}
	for _, port := range h.usedPorts() {
		if automaticName.MatchString(port) && !h.isPinned(port) {
			ports = append(ports, port)
		}
	}
	return ports
}

func (h host) isPinned(port string) bool {
	return strings.Contains(h.nameRules, "Name="+port+"\n") || strings.Contains(h.nameRules, `NAME="`+port+`"`)
}

// awaitsPinnedNames reports whether the network configuration uses pinned port names that do not exist until the next boot. That is
// the case right after pve-network-interface-pinning has run. h.network has these names already, because the API returns the pending
// configuration.
func (h host) awaitsPinnedNames() bool {
	return slices.ContainsFunc(h.usedPorts(), func(port string) bool { return h.isPinned(port) && !h.network[port].Exists.V })
}
