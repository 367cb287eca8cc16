package pvesim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// The links that the kernel of a node has beside those of its files. For a guest with a tag on a bridge that is not VLAN-aware,
// tap_plug of PVE::Network makes the bridge vmbr0v30, and a VLAN such as eno1.30 on each port of vmbr0. They stay until the next boot.

// A guestVLAN is a VLAN that tap_plug has made.
type guestVLAN struct {
	device string
	tag    int
	bridge string // such as vmbr0v30
}

// A tap is a network card of a running guest.
type tap struct {
	node   *node
	config string // the value of netN when it was plugged
	bridge string // of the configuration
	master string // that bridge, or the one for its tag
	tag    int
}

var netKeyRE = regexp.MustCompile(`^net(\d+)$`)

// plug connects those cards of a running guest that are new on its node.
func (c *Cluster) plug(g *guestConf) {
	p := c.running[g.vmid]
	if p == nil {
		return
	}

	maps.DeleteFunc(p.taps, func(key string, t tap) bool { return t.node != p.node || t.config != g.conf[key] })
	for key, config := range g.conf {
		if _, isPlugged := p.taps[key]; isPlugged || !netKeyRE.MatchString(key) {
			continue
		}
		if p.taps == nil {
			p.taps = map[string]tap{}
		}
		p.taps[key] = p.node.plugTap(config)
	}
}

// plugAll follows the changes of the configurations of running guests.
func (c *Cluster) plugAll() {
	for vmid, p := range c.running {
		if g := p.node.own().guests[vmid]; g != nil {
			c.plug(g)
		}
	}
}

func (n *node) plugTap(config string) tap {
	card := properties(config, "model")
	t := tap{node: n, config: config, bridge: card["bridge"], master: card["bridge"], tag: numberOr(card["tag"], 0)}
	bridge := n.active[t.bridge]
	if bridge == nil || t.tag == 0 || bridge.set["type"] != "bridge" || bridge.set["bridge_vlan_aware"] != "" {
		return t
	}

	t.master = fmt.Sprintf("%sv%d", t.bridge, t.tag)
	if n.guestVLANs == nil {
		n.guestVLANs = map[string]guestVLAN{}
	}
	for _, port := range bridge.ports() {
		n.guestVLANs[fmt.Sprintf("%s.%d", port, t.tag)] = guestVLAN{device: port, tag: t.tag, bridge: t.master}
	}
	return t
}

// GuestsWithoutNetwork returns the running guests with a card that does not reach the switch, or only some hosts behind it.
// It includes the guests on a bridge that is a loop.
func (c *Cluster) GuestsWithoutNetwork() (vmids []int) {
	c.update(func() {
		c.plugAll()
		for vmid, p := range c.running {
			if p.isOffline() {
				vmids = append(vmids, vmid)
			}
		}
	})
	slices.Sort(vmids)
	return vmids
}

func (p *process) isOffline() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.taps)), func(t tap) bool { return !t.works() })
}

func (t tap) works() bool {
	n := t.node
	bridge := n.active[t.bridge]
	if bridge == nil {
		return false
	}

	var uplinks []string
	for _, v := range n.guestVLANs {
		switch {
		case v.bridge == t.master:
			uplinks = append(uplinks, v.device)
		case v.tag == t.tag && n.isBuiltOn(t.bridge, v.device, 0):
			return false // the VLAN takes the packets of this tag
		}
	}

	if t.master == t.bridge {
		hasLostTag := t.tag > 0 && bridge.set["type"] == "bridge" && bridge.set["bridge_vlan_aware"] == ""
		return !hasLostTag && !n.dropsAll(t.bridge, t.tag > 0, 0)
	}
	return len(uplinks) == 1 && n.active[uplinks[0]] != nil && !n.isBonded(uplinks[0]) && !n.dropsAll(uplinks[0], true, 0)
}

// isBuiltOn reports whether the packets of an interface can pass through another one.
func (n *node) isBuiltOn(name, device string, depth int) bool {
	below, _ := n.below(name)
	return name == device || depth <= maxStackDepth && slices.ContainsFunc(below, func(under string) bool { return n.isBuiltOn(under, device, depth+1) })
}

func (n *node) isBonded(card string) bool {
	return slices.ContainsFunc(inOrder(n.active), func(f *iface) bool { return f.set["type"] == "bond" && slices.Contains(f.ports(), card) })
}

// kernelName returns the name that the kernel has for a card. It differs if the files use an alternative name.
func (n *node) kernelName(name string) string {
	for _, nic := range n.spec.NICs {
		if nic.Name == name {
			return cmp.Or(nic.KernelName, name)
		}
	}
	return name
}

// showLinks prints a part of what `ip -json -details address` prints.
func showLinks(s *shell) string {
	s.c.plugAll()
	links := map[string]obj{}
	link := func(name string) obj {
		if links[name] == nil {
			links[name] = obj{"ifname": s.kernelName(name), "mtu": 1500, "flags": []string{"UP", "LOWER_UP"}}
		}
		return links[name]
	}
	addVLAN := func(name, device string, tag int) {
		link(name)["link"] = s.kernelName(device)
		link(name)["linkinfo"] = obj{"info_kind": "vlan", "info_data": obj{"protocol": "802.1Q", "id": tag}}
	}

	for _, nic := range s.spec.NICs {
		if card := link(nic.Name); nic.KernelName != "" {
			card["altnames"] = []string{nic.Name}
		}
		if s.speed(nic.Name) == 0 {
			link(nic.Name)["flags"] = []string{"BROADCAST"}
		}
	}
	for name, f := range s.active {
		link(name)["mtu"] = f.mtu()
		switch kind := f.set["type"]; kind {
		case "vlan":
			addVLAN(name, f.set["vlan-raw-device"], numberOr(f.set["vlan-id"], 0))
		case "bridge":
			link(name)["linkinfo"] = obj{"info_kind": kind, "info_data": obj{"vlan_filtering": bit(f.set["bridge_vlan_aware"] != "")}}
		case "bond":
			link(name)["linkinfo"] = obj{"info_kind": kind, "info_data": obj{"mode": f.set["bond_mode"]}}
		}
		for _, port := range f.ports() {
			link(port)["master"] = name
			if m := vlanDotRE.FindStringSubmatch(port); m != nil {
				addVLAN(port, m[1], numberOr(m[2], 0))
			}
		}
	}

	for _, a := range s.addresses {
		ip := a.prefix.Addr()
		addresses, _ := link(a.link)["addr_info"].([]obj)
		link(a.link)["addr_info"] = append(addresses, obj{"local": ip, "prefixlen": a.prefix.Bits()})
		link(a.link)["mtu"] = a.mtu
		if m := vlanDotRE.FindStringSubmatch(a.link); m != nil { // also of an included file
			addVLAN(a.link, m[1], numberOr(m[2], 0))
		}
	}

	for name, v := range s.guestVLANs {
		addVLAN(name, v.device, v.tag)
		link(name)["master"] = v.bridge
		link(v.bridge)["linkinfo"] = obj{"info_kind": "bridge"}
	}
	for vmid, p := range s.c.running {
		for key, t := range p.taps {
			if t.node == s.node {
				card := link(fmt.Sprintf("tap%di%s", vmid, netKeyRE.FindStringSubmatch(key)[1]))
				card["master"] = t.master
				card["linkinfo"] = obj{"info_kind": "tun"}
			}
		}
	}

	var rows []obj
	for _, name := range sortedKeys(links) {
		rows = append(rows, links[name])
	}
	return string(must(json.Marshal(rows))) + "\n"
}

// deleteLink is `ip link delete`, for the links that tap_plug has made.
func deleteLink(s *shell) {
	_, exists := s.guestVLANs[s.args[1]]
	refuseIf(!exists, 1, "Cannot find device %q", s.args[1])
	delete(s.guestVLANs, s.args[1])
}
