package preflight

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// An identity is something that only one machine may have.
type identity struct{ kind, value string }

// The kinds of identities, as a finding names them.
const (
	macAddress = "MAC address"
	ipAddress  = "address"
	hostName   = "name"
)

// A claim is the use of an identity, in the cluster file or in the live cluster.
type claim struct {
	identity
	owner   string // for people
	vmid    int    // 0 if the owner is no guest
	card    string // of a guest, such as net0
	segment string // the bridge and the VLAN of a guest's IP address; "" if the claim counts in all networks
	path    string // in the file; "" for a claim of the live cluster
}

// isOf reports whether two claims of one identity have the same owner and place.
func (c claim) isOf(other claim) bool {
	if c.vmid == 0 {
		return other.vmid == 0
	}
	return c.vmid == other.vmid && c.card == other.card && c.segment == other.segment
}

// collidesWith reports whether two claims of one identity disturb each other. A node can also be a gateway or a server.
func (c claim) collidesWith(other claim) bool {
	areApart := c.segment != "" && other.segment != "" && c.segment != other.segment
	isOwnAddress := c.vmid == other.vmid && c.kind == ipAddress
	return !c.isOf(other) && !areApart && !isOwnAddress
}

// reportSharedIdentities reports each identity of the file that an earlier entry or the live cluster has too. That stops apply only if
// it makes the conflict, and not for a name, which Proxmox VE allows twice.
func (r *run) reportSharedIdentities() {
	wanted := claimsOfFile(r.Spec)
	live := liveClaims(r.Facts)
	if r.Facts != nil && NeedsGuestConfigs(r.Spec, r.Facts) {
		fact(r, "", "the addresses of the other guests", r.Facts.GuestConfigs)
	}
	exists := func(c claim) bool { return slices.ContainsFunc(live[c.identity], c.isOf) }

	// A card gets its MAC address at once, and a VM its name. An IP address stays in use until the guest starts again.
	replaced := map[claim]bool{}
	for _, c := range wanted {
		replaced[claim{identity: identity{kind: c.kind}, vmid: c.vmid, card: c.card}] = c.kind != ipAddress
	}

	earlier := map[identity][]claim{}
	for _, c := range wanted {
		others := slices.Concat(earlier[c.identity], live[c.identity])
		earlier[c.identity] = append(earlier[c.identity], c)
		i := slices.IndexFunc(others, func(other claim) bool {
			isGivenUp := other.path == "" && replaced[claim{identity: identity{kind: c.kind}, vmid: other.vmid, card: other.card}]
			return c.collidesWith(other) && !isGivenUp
		})
		if i < 0 {
			continue
		}

		// A guest can be the gateway or a server, so what exists is reported only between two entries of the file.
		other := others[i]
		isOld := exists(c) && exists(other)
		const found = "%s and %s both have the %s %s"
		switch {
		case isOld && (other.path == "" || c.kind == hostName):
		case c.kind == hostName:
			r.add(Warning, c.path, "choose another name, unless both need it", found, other.owner, c.owner, c.kind, c.value)
		case c.kind == macAddress:
			r.add(Error, c.path, "remove mac: from the new card, so that Proxmox VE chooses one", found, other.owner, c.owner, c.kind, c.value)
			r.markAlready(isOld)
		default:
			r.add(Error, c.path, "choose a free address", found, other.owner, c.owner, c.kind, c.value)
			r.markAlready(isOld)
		}
	}
}

// NeedsGuestConfigs reports whether the checks need nodes.Inventory.ReadGuestConfigs: the cluster has guests, and the file has an address
// that is new for its owner.
func NeedsGuestConfigs(c *spec.Cluster, found *nodes.Inventory) bool {
	live := liveClaims(found)
	return len(found.Guests.Or(nil)) > 0 && slices.ContainsFunc(claimsOfFile(c), func(c claim) bool {
		return c.kind != hostName && !slices.ContainsFunc(live[c.identity], c.isOf)
	})
}

// claimsOfFile returns the claims of the nodes, and then those of the guests.
func claimsOfFile(c *spec.Cluster) (all []claim) {
	for i, n := range c.Spec.Nodes {
		addresses := []netip.Addr{n.Management}
		for _, network := range slices.Sorted(maps.Keys(n.NICs)) {
			addresses = append(addresses, n.NICs[network].Address)
		}
		slices.SortFunc(addresses, netip.Addr.Compare)
		for _, address := range slices.Compact(addresses) {
			all = appendIP(all, claim{owner: n.Name, path: fmt.Sprintf("spec.nodes[%d]", i)}, address.String())
		}
	}

	for i, g := range c.Spec.Guests {
		at := fmt.Sprintf("spec.guests[%d]", i)
		all = append(all, claim{identity: identity{hostName, strings.ToLower(g.Name)}, owner: guestName(g), vmid: g.VMID, path: at + ".name"})
		for k, n := range g.Net {
			card := claim{owner: guestName(g), vmid: g.VMID, card: cmp.Or(n.Device, fmt.Sprint("net", k)), path: fmt.Sprintf("%s.net[%d].mac", at, k)}
			all = appendMAC(all, card, n.MAC)
			if k == 0 && g.CloudInit != nil {
				card.segment = fmt.Sprint(n.Bridge, " ", n.VLAN)
				card.path = at + ".cloudInit.address"
				all = appendIP(all, card, g.CloudInit.Address)
			}
		}
	}
	return all
}

// liveClaims returns the claims of the machines, of the servers that they use, and of the guests whose settings were read.
func liveClaims(found *nodes.Inventory) map[identity][]claim {
	if found == nil {
		return nil
	}
	var all []claim
	for _, m := range found.Nodes {
		for _, address := range m.Addresses() {
			all = appendIP(all, claim{owner: m.Name}, address.String())
		}
		for _, iface := range m.Network.Or(nil) {
			all = appendMAC(all, claim{owner: m.Name}, iface.Rest["hwaddress"])
			all = appendIP(all, claim{owner: "the gateway"}, iface.Gateway4.String())
			all = appendIP(all, claim{owner: "the gateway"}, iface.Gateway6.String())
		}
	}
	for _, s := range found.Storages.Or(nil) {
		all = appendIP(all, claim{owner: "the server of storage " + s.ID}, cmp.Or(s.Server, s.Rest["portal"]))
	}
	all = appendIP(all, claim{owner: "the quorum device"}, found.QDevice.Or(nil)["QNetd host"])

	for _, g := range found.Guests.Or(nil) {
		config, isRead := found.GuestConfigs.Or(nil)[g.VMID]
		if !isRead {
			config = found.VMs[g.VMID].Or(pve.VM{}).Rest
		}
		all = append(all, claimsOfGuest(g, config)...)
	}

	byIdentity := map[identity][]claim{}
	for _, c := range all {
		byIdentity[c.identity] = append(byIdentity[c.identity], c)
	}
	return byIdentity
}

// claimsOfGuest returns none for a template, which never runs. A container has its addresses in the settings of its cards.
func claimsOfGuest(g pve.Guest, config pve.Settings) []claim {
	if g.Template {
		return nil
	}
	all := []claim{{identity: identity{hostName, strings.ToLower(g.Name)}, owner: g.String(), vmid: g.VMID}}
	for name, card := range (pve.VM{Rest: config}).Cards() {
		c := claim{owner: g.String(), vmid: g.VMID, card: name}
		all = appendMAC(all, c, cmp.Or(card.MAC, card.Rest["hwaddr"]))

		c.segment = fmt.Sprint(card.Bridge, " ", card.VLAN)
		addresses := card.Rest.With(pve.ParseProperties(config[pve.IPConfigKey(name)]))
		all = appendIP(appendIP(all, c, addresses["ip"]), c, addresses["ip6"])
	}
	return all
}

func appendMAC(all []claim, c claim, mac string) []claim {
	if mac == "" {
		return all
	}
	c.identity = identity{macAddress, strings.ToUpper(mac)}
	return append(all, c)
}

// appendIP adds a claim if text is an address, which can have a prefix length or a port.
func appendIP(all []claim, c claim, text string) []claim {
	text, _, _ = strings.Cut(text, "/")
	address, err := netip.ParseAddr(text)
	if withPort, portErr := netip.ParseAddrPort(text); portErr == nil {
		address, err = withPort.Addr(), nil
	}
	if err != nil {
		return all
	}
	c.identity = identity{ipAddress, address.String()}
	return append(all, c)
}
