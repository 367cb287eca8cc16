package spec

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// cephNetworks describes the public and the cluster network in which the daemons of Ceph run.
func (i *importer) cephNetworks() {
	if len(i.inventory.Ceph.Global.Or(nil)) == 0 {
		return
	}

	// A node's monitor comes before its OSDs, and its address counts.
	inPublic, inCluster := nodeAddresses{}, nodeAddresses{}
	for _, d := range slices.Backward(i.inventory.Ceph.Addresses()) {
		if len(d.Public) > 0 {
			inPublic[d.Node] = d.Public[0]
		}
		if len(d.Cluster) > 0 {
			inCluster[d.Node] = d.Cluster[0]
		}
	}

	public := i.usedSubnets("public_network", inPublic)
	cluster := i.usedSubnets("cluster_network", inCluster)
	if len(public) == 0 { // without public_network, the monitors use the management addresses
		public = []netip.Prefix{i.c.Spec.Networks["mgmt"].CIDR}
		if public[0].IsSingleIP() { // the nodes have no common subnet, but Ceph needs one that contains all monitors
			public[0] = smallestNetwork(public[0].Addr(), inPublic)
		}
	}

	if len(cluster) == 0 || cluster[0] == public[0] {
		i.editNetwork("storage", public[0], i.addressesIn(public, inPublic), func(n *Network) { n.Ceph = "public+cluster" })
		return
	}
	i.editNetwork("ceph-public", public[0], i.addressesIn(public, inPublic), func(n *Network) { n.Ceph = "public" })
	i.editNetwork("ceph-cluster", cluster[0], i.addressesIn(cluster, inCluster), func(n *Network) { n.Ceph = "cluster" })
}

// usedSubnets returns the subnets of an option such as public_network, beginning with the one for the file. That is the first in which
// a daemon runs. used has the addresses of the daemons. If they are in none of the subnets, only the option has changed, and their real
// subnet comes first.
func (i *importer) usedSubnets(option string, used nodeAddresses) []netip.Prefix {
	subnets := i.cephSubnets(option)
	if len(subnets) == 0 {
		return nil
	}

	first := subnets[0]
	if len(used) > 0 {
		hasDaemon := func(p netip.Prefix) bool {
			return slices.ContainsFunc(sortedKeys(used), func(node string) bool { return p.Contains(used[node]) })
		}
		running, ok := find(subnets, hasDaemon)
		if !ok {
			running = i.enclosingNetwork(used)
		}
		first = cmp.Or(running, first)
	}

	others := slices.DeleteFunc(subnets, func(p netip.Prefix) bool { return p == first })
	for _, p := range others {
		i.omit("subnet %s in %s of Ceph: the file has only %s, in which daemons run", p, option, first)
	}
	return slices.Insert(others, 0, first)
}

// cephSubnets returns the subnets in an option of Ceph, such as public_network. As in Ceph itself, a value in ceph.conf takes precedence
// over one in the monitors' configuration database.
func (i *importer) cephSubnets(option string) []netip.Prefix {
	value := i.inventory.Ceph.Global.Or(nil)[option]
	for _, s := range i.inventory.Ceph.Config.Or(nil) {
		appliesToMonitors := s.Who() == "global" || s.Who() == "mon"
		if s.Name == option && appliesToMonitors {
			value = cmp.Or(value, string(s.Value))
		}
	}
	return pve.ParseNetworks(value)
}
