package audit

import (
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// longTimeout is the time to form a new membership from which the watchdog comes too close. It resets a node after 60 s without
// quorum, and the HA agent can have last updated it 10 s before the failure.
const longTimeout = 45 * time.Second

func (r *Report) checkCorosync(inventory nodes.Inventory, hosts []host, members int) {
	if totem, ok := inventory.Totem.Get(); !ok {
		r.notRead("the timeouts of corosync: %v", inventory.Totem.Err())
	} else if timeout := totem.MembershipTime(members); timeout >= longTimeout {
		r.add(CorosyncTimeoutLong, "", "token and consensus timeout are %s together, and the watchdog fires after 60s", timeout.Round(time.Second))
	}
	for _, h := range hosts {
		if ring, ok := inventory.Ring.Or(nil)[h.name]; ok && h.network != nil {
			r.checkLinks(h, ring.Rings)
		}
	}
}

// checkLinks checks the ports and bonds below the corosync links of a node.
func (r *Report) checkLinks(h host, addresses map[int]string) {
	linksOn := map[string][]string{} // by port or bond
	var unsafe []string
	for _, number := range slices.Sorted(maps.Keys(addresses)) {
		holder := h.holding(addresses[number])
		if holder == "" {
			r.notRead("%s: the port of corosync link %d: no interface in /etc/network/interfaces has %s", h.name, number, addresses[number])
			continue
		}
		ports := below(h.network, holder)
		for _, port := range ports {
			linksOn[port] = append(linksOn[port], strconv.Itoa(number))
		}
		// Another link does not help: corosync keeps a link that loses only some packets.
		for _, port := range ports {
			if mode := h.unsafeBonds[port]; mode != "" && !slices.Contains(unsafe, port) {
				unsafe = append(unsafe, port)
				r.add(CorosyncOnUnsafeBond, h.name, "corosync link %d of %s runs on %s, a bond with %s", number, h.name, port, mode)
			}
		}
	}
	for _, port := range slices.Sorted(maps.Keys(linksOn)) {
		if len(addresses) > 1 && len(linksOn[port]) == len(addresses) {
			r.add(CorosyncLinksSharePort, h.name, "the corosync links %s of %s all end on %s", strings.Join(linksOn[port], ", "), h.name, port)
		}
	}
}

// holding returns the interface that has the address of a link, which can be a name in /etc/hosts.
func (h host) holding(address string) string {
	for line := range strings.Lines(h.hostsFile) {
		line, _, _ = strings.Cut(line, "#")
		if words := strings.Fields(line); len(words) > 1 && slices.Contains(words[1:], address) {
			address = words[0]
			break
		}
	}
	parsed, err := netip.ParseAddr(address)
	if err != nil {
		return ""
	}
	return h.network.Holding(parsed)
}

// below follows an interface through bridges and VLANs to the ports and bonds.
func below(network pve.Network, name string) (ends []string) {
	seen := map[string]bool{}
	for next := []string{name}; len(next) > 0; next = next[1:] {
		name := next[0]
		i := network[name]
		parent, _, isVLAN := strings.Cut(name, ".")
		switch {
		case seen[name]:
		case len(i.Ports)+len(i.OVSPorts) > 0:
			next = slices.Concat(next, []string(i.Ports), []string(i.OVSPorts))
		case i.Kind == "OVSIntPort":
			next = append(next, i.Rest["ovs_bridge"])
		case i.Below != "":
			next = append(next, i.Below)
		case isVLAN:
			next = append(next, parent)
		case name != "none" && !strings.HasSuffix(strings.ToLower(i.Kind), "bridge"):
			ends = append(ends, name)
		}
		seen[name] = true
	}
	return ends
}
