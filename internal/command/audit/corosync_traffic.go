package audit

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

// byPriority returns the numbers of the links in the order in which corosync prefers them: the highest priority first.
func byPriority(links map[int]string, totem pve.Totem) []int {
	priority := func(link int) int { return int(totem.Links[strconv.Itoa(link)].Priority.V) }
	numbers := slices.Sorted(maps.Keys(links))
	slices.SortStableFunc(numbers, func(a, b int) int { return priority(b) - priority(a) })
	return numbers
}

// checkTraffic reports if corosync's active link shares a network or a port with Ceph or migrations. links is sorted by priority, so
// the active link is links[0].
func (r *Report) checkTraffic(file *spec.Cluster, hosts []host, links []int) {
	used := links[0]
	repair := quietLinkRepair(file, hosts, links[1:])
	for _, name := range file.NetworkNames() {
		network := file.Spec.Networks[name]
		inside := func(h host) bool { return network.CIDR.Contains(h.linkAddress(used)) }
		if network.Ceph != "none" && slices.ContainsFunc(hosts, inside) {
			r.addWithRepair(CephNetDistinct, "", fmt.Sprintf("corosync uses link %d, which is in the network %s of Ceph", used, network.CIDR), repair)
			return // a shared network implies shared ports, so do not report those too
		}
	}
	for _, h := range hosts {
		if port, traffic := h.sharedPort(file, used); port != "" {
			r.addWithRepair(CorosyncSeparateNIC, h.name, fmt.Sprintf("corosync uses link %d, which shares %s of %s with %s", used, port, h.name, traffic), repair)
		}
	}
}

// busyPorts returns the ports and bonds that carry Ceph or migrations. The value for each is "Ceph" or "migrations".
func (h host) busyPorts(file *spec.Cluster) map[string]string {
	busy := map[string]string{}
	node, _ := file.Node(h.name)
	for name, network := range file.Spec.Networks {
		for _, port := range h.portsOf(node.NICs[name].Address) {
			switch {
			case network.Ceph != "none":
				busy[port] = "Ceph"
			case network.Migration && busy[port] == "":
				busy[port] = "migrations"
			}
		}
	}

	// While Ceph moves to another network, the file has only one of the two.
	for _, a := range h.ofCeph {
		for _, port := range h.portsOf(a) {
			busy[port] = "Ceph"
		}
	}
	return busy
}

// sharedPort returns a port or bond that carries both a corosync link and Ceph or migrations, and the name of that traffic. It returns ""
// if there is none.
func (h host) sharedPort(file *spec.Cluster, link int) (port, traffic string) {
	busy := h.busyPorts(file)
	for _, port := range h.portsOf(h.linkAddress(link)) {
		if busy[port] != "" {
			return port, busy[port]
		}
	}
	return "", ""
}

// quietLinkRepair returns advice on how to move corosync to a link without Ceph and migration traffic. others are the standby links.
// If one of them is free of such traffic on all nodes, the advice is to prefer it. Otherwise it is to add a link.
func quietLinkRepair(file *spec.Cluster, hosts []host, others []int) string {
	for _, link := range others {
		mayBeBusy := func(h host) bool {
			port, _ := h.sharedPort(file, link)
			return port != "" || h.portsOf(h.linkAddress(link)) == nil
		}
		if !slices.ContainsFunc(hosts, mayBeBusy) {
			return fmt.Sprintf("give link %d the highest knet_link_priority in /etc/pve/corosync.conf", link)
		}
	}
	busy := func(h host) []string { return slices.Collect(maps.Keys(h.busyPorts(file))) }
	return withNewPorts(hosts, busy, "add a link on a port without Ceph and migrations to /etc/pve/corosync.conf, with the highest knet_link_priority")
}

// withNewPorts completes repair advice that needs another network port on each node. taken returns the ports of a node that cannot be
// used. If a node has no other port, the advice first says to add a network card to it.
func withNewPorts(hosts []host, taken func(host) []string, repair string) string {
	var lacking []string
	for _, h := range hosts {
		if !h.hasOtherPort(taken(h)) {
			lacking = append(lacking, h.name)
		}
	}
	if lacking == nil {
		return repair
	}
	return "add a network card or USB adapter to " + human.ShortList(lacking) + "; then " + repair
}
