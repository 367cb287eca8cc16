package pvesim

import (
	"cmp"
	"encoding/json"
	"maps"
	"net"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
)

// The addresses that the kernel of a node has. They are more than the API lists: ifupdown2 also reads included files, all address
// lines of a section and the section of lo, and other programs add theirs.

// liveAddress is an address on an interface that is up.
type liveAddress struct {
	link   string
	prefix netip.Prefix
	mtu    int
}

// isIn reports whether the address is in one of a list of networks.
func (a liveAddress) isIn(cidrs string) bool {
	return slices.ContainsFunc(listFields(cidrs), func(cidr string) bool {
		network, err := netip.ParsePrefix(cidr)
		return err == nil && network.Contains(a.prefix.Addr())
	})
}

// frrConf can give an interface addresses.
const frrConf = "/etc/frr/frr.conf"

// addressLine matches the lines that add an address: of ifupdown2, of a command in its file, and of FRR.
var addressLine = regexp.MustCompile(`^(?:address|(?:post-)?up ip (?:-6 )?addr(?:ess)? add|ip(?:v6)? address) ([0-9a-f:.]+/\d+)`)

// readAddresses returns the addresses that the files of a node give it.
func (n *node) readAddresses() []liveAddress {
	var all []liveAddress
	add := func(name, cidr string) {
		link, _, _ := strings.Cut(name, ":") // an alias is a label of an address
		p, err := netip.ParsePrefix(cidr)
		if a := (liveAddress{link: link, prefix: p}); err == nil && !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	for _, f := range inOrder(n.active) { // also those with a netmask line
		add(f.name, f.set["cidr"])
		add(f.name, f.set["cidr6"])
	}
	lines := slices.Concat(n.interfacesWithIncluded(), strings.Split(n.files[frrConf].content, "\n"))
	up := map[string]bool{}
	mtus := map[string]int{}
	section := ""
	for _, line := range lines {
		line = strings.TrimSpace(line)
		if m := autoLine.FindStringSubmatch(line); m != nil {
			for _, name := range strings.Fields(m[1]) {
				up[name] = true
			}
		} else if m := ifaceLine.FindStringSubmatch(line); m != nil {
			section = m[1]
		} else if name, ok := strings.CutPrefix(line, "interface "); ok {
			section = name
		} else if mtu, ok := strings.CutPrefix(strings.TrimPrefix(line, "ovs_"), "mtu "); ok {
			link, _, _ := strings.Cut(section, ":")
			mtus[link] = numberOr(mtu, 0)
		} else if m := addressLine.FindStringSubmatch(line); m != nil && up[section] {
			add(section, m[1])
		}
	}
	for link, cidr := range n.leases {
		add(link, cidr)
	}
	for i, a := range all {
		all[i].mtu = cmp.Or(mtus[a.link], 1500)
	}
	return all
}

// interfacesWithIncluded returns the lines of /etc/network/interfaces and of the files that it includes.
func (n *node) interfacesWithIncluded() []string {
	var lines []string
	for _, line := range strings.Split(n.files[interfaces].content, "\n") {
		lines = append(lines, line)
		pattern, includes := strings.CutPrefix(line, "source ")
		if !includes {
			continue
		}
		for _, name := range sortedKeys(n.files) {
			if fits, _ := path.Match(pattern, name); fits {
				lines = append(lines, strings.Split(n.files[name].content, "\n")...)
			}
		}
	}
	return lines
}

// hasAddress reports whether an interface that is up has this IP.
func (n *node) hasAddress(ip string) bool {
	want, err := netip.ParseAddr(ip)
	return err == nil && slices.ContainsFunc(n.addresses, func(a liveAddress) bool { return a.prefix.Addr() == want })
}

// addressesIn returns the different addresses of the node in a network.
func (n *node) addressesIn(cidr string) []string {
	network, err := netip.ParsePrefix(cidr)
	var found []string
	for _, a := range n.addresses {
		if ip := a.prefix.Addr(); err == nil && network.Contains(ip) && !slices.Contains(found, ip.String()) {
			found = append(found, ip.String())
		}
	}
	return found
}

// showAddresses prints a part of what `ip -json address` prints.
func showAddresses(s *shell) string {
	loopback := []liveAddress{
		{link: "lo", prefix: netip.MustParsePrefix("127.0.0.1/8")},
		{link: "lo", prefix: netip.MustParsePrefix("::1/128")},
	}
	byLink := map[string][]obj{}
	for _, a := range slices.Concat(loopback, s.addresses) {
		ip := a.prefix.Addr()
		byLink[a.link] = append(byLink[a.link], obj{"family": choose(ip.Is4(), "inet", "inet6"), "local": ip, "prefixlen": a.prefix.Bits()})
	}
	var links []obj
	for _, name := range sortedKeys(byLink) {
		links = append(links, obj{"ifname": s.kernelName(name), "flags": []string{"UP", "LOWER_UP"}, "addr_info": byLink[name]})
	}
	return string(must(json.Marshal(links))) + "\n"
}

// monitorAddresses chooses the addresses of a new monitor, as PVE::API2::Ceph::MON does. Those of mon-address must be in one of the
// public networks. Without it, the node must have exactly one in each.
func (q *call) monitorAddresses() []string {
	networks := listFields(q.c.ceph.conf["public_network"])
	given := listFields(q.str("mon-address"))
	if len(networks) == 0 {
		return choose(len(given) > 0, given, []string{q.n.ip.String()})
	}
	var own []string
	for _, network := range networks {
		found := q.n.addressesIn(network)
		own = append(own, found...)
		if len(given) == 0 {
			refuseIf(len(found) == 0, 500, "No active IP found for the requested ceph public network '%s' on node '%s'", network, q.n.name)
			refuseIf(len(found) > 1, 500, "Multiple IPs for ceph public network '%s' on %s: use 'mon-address'", network, q.n.name)
		}
	}
	for _, a := range given {
		refuseIf(!slices.Contains(own, a), 500, "monitor IP '%s' not configured or up on %s", a, q.n.name)
	}
	return choose(len(given) > 0, given, own)
}

// A Network is how an admin has connected the nodes of a cluster.
type Network struct {
	Nodes []NodeNetwork // in the order of the nodes
	// Options of ceph.conf and datacenter.cfg; "" is not set.
	CephPublic, CephCluster, Migration string
}

// A NodeNetwork is the part of a Network that is on one node.
type NodeNetwork struct {
	Files   map[string]string // by path: /etc/network/interfaces, those it includes, /etc/frr/frr.conf, /etc/hosts
	Leases  map[string]string // addresses from DHCP or keepalived, with prefix, by interface
	Address string            // of the host name; "" is not changed
	Links   []string          // of corosync: addresses or host names
	Monitor string            // address of its monitor, if it has one
}

// SetNetwork replaces the network of the cluster at once. It refuses an address for the cluster that the node would not have.
func (c *Cluster) SetNetwork(network Network) error {
	return c.attempt(func() {
		for i, want := range network.Nodes {
			c.node(i + 1).setNetwork(want)
		}
		delete(c.live.options, "migration")
		if network.Migration != "" {
			c.live.options["migration"] = "network=" + network.Migration + ",type=secure"
		}
		if c.ceph != nil {
			delete(c.ceph.conf, "public_network")
			delete(c.ceph.conf, "cluster_network")
			setIf(c.ceph.conf, "public_network", network.CephPublic)
			setIf(c.ceph.conf, "cluster_network", network.CephCluster)
		}
		for i := range network.Nodes {
			c.node(i + 1).bindOSDs()
		}
	})
}

func (n *node) setNetwork(want NodeNetwork) {
	maps.DeleteFunc(n.files, func(name string, _ nodeFile) bool { return strings.HasPrefix(name, interfaces) || name == frrConf })
	for name, text := range want.Files {
		n.files[name] = nodeFile{"0644", text}
	}
	n.ip = net.ParseIP(cmp.Or(want.Address, n.ip.String()))
	n.leases = want.Leases
	n.links = maps.Collect(slices.All(want.Links))
	n.ifreload()
	for _, a := range append([]string{n.ip.String(), want.Monitor}, want.Links...) {
		refuseIf(net.ParseIP(a) != nil && !n.hasAddress(a), 500, "%s does not have the address %s", n.name, a)
	}
	if n.c.ceph == nil {
		return
	}
	for i, d := range n.c.ceph.daemons["mon"] {
		if d.n == n {
			n.c.ceph.daemons["mon"][i].addr = want.Monitor
		}
	}
}
