package preflight

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

// maxClusterName is the longest name of a cluster that the API of Proxmox VE accepts.
const maxClusterName = 15

func clusterName(r *run) {
	if name := r.Spec.Metadata.Name; len(name) > maxClusterName {
		r.add(Error, "metadata.name", fmt.Sprintf("use a shorter name, for example %s", strings.TrimRight(name[:maxClusterName], "-")),
			"the name %s has %d characters; corosync allows at most %d", name, len(name), maxClusterName)
	}
}

func nodes3Plus(r *run) {
	n := len(r.spec.Nodes)
	switch {
	case n == 1:
		r.add(Warning, "spec.nodes", "add two nodes", "the cluster has only one node: if it fails, all guests stop")
	case n == 2 && !r.Spec.HasQDevice():
		r.add(Error, "spec.nodes", "add a third node, or a quorum device outside the cluster with corosync: {qdevice: ADDRESS}",
			"the cluster has 2 nodes and no quorum device: if one node fails, the other has 1 of 2 votes and loses quorum")
	}
	if r.spec.Ceph.Declared() && n < 3 {
		r.add(Warning, "spec.ceph", "use at least three nodes", "Ceph stores three copies on three nodes, but the cluster has only %d", n)
	}
}

func votesOdd(r *run) {
	n := len(r.spec.Nodes)
	switch {
	case n%2 == 0 && n > 2 && !r.Spec.HasQDevice():
		r.add(Warning, "spec.nodes", "add a node, or corosync: {qdevice: ADDRESS}",
			"with %d votes the cluster survives the loss of %d, the same as with %d votes; if the network splits it into halves, both lose quorum", n, (n-1)/2, n-1)
	case n%2 == 1 && r.Spec.HasQDevice():
		r.add(Warning, "spec.corosync.qdevice", "remove the quorum device",
			"with %s the quorum device has %d votes: if it fails, the loss of a single node causes a loss of quorum", human.Count(n, "node"), n-1)
	}
}

func nodeCountMax(r *run) {
	if n := len(r.spec.Nodes); n > 20 {
		r.add(Warning, "spec.nodes", "use two clusters", "the cluster has %d nodes: quorate is tested with up to 20 nodes, and the load of corosync grows with the square of this number", n)
	}
}

func corosyncLinks(r *run) {
	for _, l := range r.Spec.Links() {
		var first netip.Addr
		for i, n := range r.spec.Nodes {
			a := n.LinkAddress(l)
			at := fmt.Sprintf("spec.nodes[%d]", i)
			switch {
			case !a.IsValid():
				r.add(Error, at, fmt.Sprintf("add nics: {%s: {address: …}}", l.Network), "%s has no address on corosync link %d (network %s)", n.Name, l.Number, l.Network)
			case first.IsValid() && a.Is4() != first.Is4():
				r.add(Error, at, "use IPv4 on all nodes or IPv6 on all nodes", "%s has %s on corosync link %d, but other nodes have %s: a link cannot mix IPv4 and IPv6", n.Name, a, l.Number, first)
			case !first.IsValid():
				first = a
			}
		}
	}
}

func corosyncRedundant(r *run) {
	if links := r.Spec.Links(); len(links) == 1 && len(r.spec.Nodes) > 1 {
		r.add(Warning, "spec.networks", "add corosyncLink: 1 to a second network", "corosync has only one link: if this network fails, every node with HA guests is fenced")
	}
}

// preferredLink returns the link with the highest priority. Corosync uses it if it works. A link on the management addresses gets the name
// of their network, if the file has one.
func (r *run) preferredLink() spec.Link {
	link := slices.MaxFunc(r.Spec.Links(), func(a, b spec.Link) int { return a.Priority - b.Priority })
	for _, name := range r.Spec.NetworkNames() {
		hasManagement := func(n spec.Node) bool { return n.NICs[name].Address == n.Management }
		if link.Network == "" && slices.ContainsFunc(r.spec.Nodes, hasManagement) {
			link.Network = name
		}
	}
	return link
}

func corosyncSeparateNIC(r *run) {
	link := r.preferredLink()
	for i, n := range r.spec.Nodes {
		wiring := r.Spec.Wiring(n)
		port := uplink(wiring, n.NICs[link.Network])
		for _, name := range r.Spec.NetworkNames() {
			net := r.spec.Networks[name]
			hasBulkTraffic := net.Ceph != "none" || net.Migration
			sharesPort := port != "" && uplink(wiring, n.NICs[name]) == port
			if name == link.Network || !hasBulkTraffic || !sharesPort {
				continue
			}
			r.add(Warning, fmt.Sprintf("spec.nodes[%d].nics.%s", i, name), "use a separate port for corosync", "%s: the preferred corosync link and network %s share port %s: Ceph recovery and migrations delay the packets of corosync", n.Name, name, port)
		}
	}
}

func cephNetDistinct(r *run) {
	link := r.preferredLink()
	if net, ok := r.spec.Networks[link.Network]; ok && net.Ceph != "none" {
		r.add(Warning, "spec.networks."+link.Network, "use another network for corosync, or give its link a higher priority",
			"network %s has both Ceph traffic and the preferred corosync link: Ceph recovery after a failure can then cause a loss of quorum", link.Network)
	}
}

func cephAddresses(r *run) {
	for _, name := range r.Spec.NetworkNames() {
		if r.spec.Networks[name].Ceph == "none" {
			continue
		}
		for i, n := range r.spec.Nodes {
			if r.spec.Networks[name].Ceph == "cluster" && len(n.OSDs) == 0 {
				continue // only OSDs use Ceph's cluster network
			}
			if !n.NICs[name].Address.IsValid() && slices.Contains(r.Spec.CephNodes(), n.Name) {
				r.add(Error, fmt.Sprintf("spec.nodes[%d]", i), fmt.Sprintf("add nics: {%s: {address: …}}", name), "%s has no address in network %s, which Ceph uses", n.Name, name)
			}
		}
	}
}

// Corosync needs less than recommendedLatency, and does not work above maxLatency (pvecm(1)).
const (
	recommendedLatency = 5 * time.Millisecond
	maxLatency         = 10 * time.Millisecond
)

// Probes returns the network measurements that the checks CorosyncLatency, MTUEqual and PortsOpen need. Each node measures its connection
// to the next two nodes in the file. With up to five nodes, that covers all pairs.
func Probes(c *spec.Cluster) []nodes.Probe {
	isLink := map[string]bool{} // by network; "" stands for the management addresses
	for _, l := range c.Links() {
		isLink[l.Network] = true
	}

	var out []nodes.Probe
	all := c.Spec.Nodes
	measured := map[[2]int]bool{} // pairs of indexes into all
	for i, from := range all {
		for _, j := range []int{(i + 1) % len(all), (i + 2) % len(all)} {
			if i == j || measured[[2]int{i, j}] || measured[[2]int{j, i}] {
				continue
			}
			measured[[2]int{i, j}] = true
			out = append(out, probesBetween(c, from, all[j], isLink)...)
		}
	}
	return out
}

// probesBetween returns the measurements from one node to another: the ports of the management address, the latency on each corosync
// link, and the MTU in each network of Ceph.
func probesBetween(c *spec.Cluster, from, to spec.Node, isLink map[string]bool) []nodes.Probe {
	out := []nodes.Probe{{From: from.Name, To: to.Name, Addr: to.Management, Latency: isLink[""], Ports: []int{22, 8006}}}
	for _, name := range c.NetworkNames() {
		p := nodes.Probe{From: from.Name, To: to.Name, Network: name, Addr: to.NICs[name].Address, Latency: isLink[name]}

		// apply does not configure an unmanaged interface, so its MTU is checked only if the file gives one.
		network := c.Spec.Networks[name]
		unmanaged := from.NICs[name].Unmanaged || to.NICs[name].Unmanaged
		isMTUKnown := !unmanaged || c.Given("spec.networks."+name+".mtu", network.MTU)
		if network.Ceph != "none" && isMTUKnown {
			p.MTU = network.MTU
		}

		measuresAnything := p.Latency || p.MTU > 0
		if p.Addr.IsValid() && measuresAnything {
			out = append(out, p)
		}
	}
	return out
}

// forEachProbe calls f for each network measurement. It skips a measurement if one of the two nodes does not have its address in that
// network yet. If nothing was measured at all, it adds a warning.
func (r *run) forEachProbe(f func(from, to node, p nodes.ProbeResult)) {
	all := r.reachableNodes()
	measured := false
	for _, from := range all {
		measured = measured || len(from.facts.Host.Probes) > 0
		for _, p := range from.facts.Host.Probes {
			i := slices.IndexFunc(all, func(n node) bool { return n.Name == p.To })
			senderHasAddress := p.Network == "" || from.facts.Has(from.NICs[p.Network].Address)
			if i >= 0 && senderHasAddress && all[i].facts.Has(p.Addr) {
				f(from, all[i], p)
			}
		}
	}
	if !measured && len(r.spec.Nodes) > 1 {
		r.addUnknown("", "the network between the nodes", nodes.ErrNotRead)
	}
}

// measurement returns the result of a measurement with pings, and whether it is known. If it is not, measurement adds a finding: an error
// if the other node cannot be reached on the network at all, and otherwise a warning, for example if a firewall blocks ping.
func measurement[T any](r *run, node, what string, k nodes.Known[T]) (T, bool) {
	f := Finding{Check: r.check.Name, Node: node, Unknown: true, Found: fmt.Sprintf("%s could not be measured: %v", what, k.Err())}
	switch {
	case errors.Is(k.Err(), nodes.ErrNoNeighbor):
		f.Level = Error
		f.Fix = "check cables, switch and VLANs"
	case errors.Is(k.Err(), nodes.ErrPingBlocked):
		f.Level = Warning
		f.Fix = "allow the macro Ping between the nodes"
		f.PingBlocked = true
	default:
		return fact(r, node, what, k)
	}
	r.found = append(r.found, f)
	return k.Get()
}

func corosyncLatency(r *run) {
	const fix = "use a local network without other traffic for corosync"
	r.forEachProbe(func(from, _ node, p nodes.ProbeResult) {
		if !p.Latency {
			return
		}
		pings, ok := measurement(r, from.Name, "the latency to "+p.To, p.RTT)
		if !ok {
			return
		}

		way := fmt.Sprintf("to %s at %s", p.To, p.Addr)
		switch p99 := pings.P99(); {
		case len(pings.RTT) == 0:
			r.addNode(from.Name, Error, "check cables, VLANs and firewall", "no answer to %d packets %s", pings.Sent, way)
		case p99 > maxLatency:
			r.addNode(from.Name, Error, fix, "packets %s take up to %s; corosync does not work above %s", way, p99.Round(100*time.Microsecond), maxLatency)
			r.markAlready(r.areMembers(from.Name, p.To))
		case p99 > recommendedLatency:
			r.addNode(from.Name, Warning, fix, "packets %s take up to %s; corosync needs less than %s", way, p99.Round(100*time.Microsecond), recommendedLatency)
		case pings.Lost() > 0:
			r.addNode(from.Name, Warning, "check cables and switch", "%d of %d packets %s were lost", pings.Lost(), pings.Sent, way)
		}
	})
}

func mtuEqual(r *run) {
	r.forEachProbe(func(from, to node, p nodes.ProbeResult) {
		if p.MTU == 0 {
			return
		}
		if from.awaitsMTU(p.Network, p.MTU) || to.awaitsMTU(p.Network, p.MTU) {
			return
		}
		if passes, ok := measurement(r, from.Name, "the MTU to "+p.To, p.MTUPasses); ok && !passes {
			r.addNode(from.Name, Error, "set the MTU on the ports of the switch, or write mtu: 1500", "packets of %d bytes do not reach %s at %s: the peering of Ceph would hang", p.MTU, p.To, p.Addr)
			r.markAlready(!r.gainsDaemons(from, to))
		}
	})
}

// awaitsMTU returns whether the node's interface in a network has a smaller MTU than mtu, and apply is going to raise it. A test with large
// packets must fail until then.
func (n node) awaitsMTU(network string, mtu int) bool {
	nic := n.NICs[network]
	all := n.facts.Network.Or(nil)
	return !nic.Unmanaged && all.MTU(all.Holding(nic.Address)) < mtu
}

func portsOpen(r *run) {
	r.forEachProbe(func(from, _ node, p nodes.ProbeResult) {
		if len(p.Ports) == 0 {
			return
		}
		if closed, ok := fact(r, from.Name, "the ports of "+p.To, p.Closed); ok && len(closed) > 0 {
			r.addNode(from.Name, Warning, "open them in the firewall between the nodes", "cannot reach port %s of %s (%s)", shortList(closed), p.To, p.Addr)
		}
	})
}

func invisibleText(r *run) {
	for _, path := range r.Spec.InvisibleText() {
		r.add(Warning, path, "type the text again, unless you want the character", "%s contains an invisible character", path)
	}
}
