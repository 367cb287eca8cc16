package build

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

const moveCephByHand = `follow "Move Ceph to another network" in docs/reference/provision.md, or correct the file`

// compareCephConf forbids other networks than those in ceph.conf, which new daemons would use. If ceph.conf lists a network of the file
// only after another one, as at the start of a move, that is a note.
func compareCephConf(file *spec.Cluster, conf map[string]string) []engine.Change {
	public, cluster := file.CephNetworks()
	havePublic := pve.ParseNetworks(conf["public_network"])
	haveCluster := pve.ParseNetworks(conf["cluster_network"])
	if len(haveCluster) == 0 {
		haveCluster = havePublic
	}
	if !public.IsValid() || len(havePublic) == 0 {
		return nil // nothing to compare
	}

	publicAt, clusterAt := slices.Index(havePublic, public), 0
	if cluster.IsValid() {
		clusterAt = slices.Index(haveCluster, cluster)
	}
	is, want := networkText(havePublic[0], haveCluster[0]), networkText(public, cluster)
	c := engine.Change{Path: "ceph.conf/networks", From: is, To: want}
	switch {
	case publicAt < 0 || clusterAt < 0:
		c.Action = engine.Forbidden
		c.Text = "change the networks of Ceph " + fromTo(is, want)
		c.Note = "each daemon must be changed by hand; " + moveCephByHand
	case publicAt > 0 || clusterAt > 0:
		c.Action = engine.Noop
		c.Differs = true
		c.Text = "ceph.conf lists " + is + " before " + want
		c.Note = "an OSD takes the first one at its next start; " + moveCephByHand
	default:
		return nil
	}
	return []engine.Change{c}
}

// noteStrayDaemons returns a note for each network of Ceph in the file that some of the daemons do not use.
func noteStrayDaemons(file *spec.Cluster, daemons []pve.CephAddresses) (notes []engine.Change) {
	for _, name := range file.NetworkNames() {
		network := file.Spec.Networks[name]
		var stray []string
		for _, d := range daemons {
			// In a routed network, a node can have its address outside of the subnet.
			n, _ := file.Node(d.Node)
			isInside := func(a netip.Addr) bool { return network.CIDR.Contains(a) || a == n.NICs[name].Address }

			switch {
			case strings.Contains(network.Ceph, "public") && len(d.Public) > 0 && !slices.ContainsFunc(d.Public, isInside):
				stray = append(stray, fmt.Sprintf("%s at %s", d.Daemon, d.Public[0]))
			case strings.Contains(network.Ceph, "cluster") && len(d.Cluster) > 0 && !slices.ContainsFunc(d.Cluster, isInside):
				stray = append(stray, fmt.Sprintf("%s at %s", d.Daemon, d.Cluster[0]))
			}
		}
		if len(stray) == 0 {
			continue
		}

		notes = append(notes, engine.Change{
			Path: "ceph/network/" + name, Action: engine.Noop, Differs: true,
			Text: fmt.Sprintf("%s of Ceph %s outside of network %s (%s): %s",
				human.Count(len(stray), "daemon"), human.Plural(len(stray), "runs", "run"), name, network.CIDR, human.ShortList(stray)),
			Note: "apply does not move them, so keep their network; " + moveCephByHand,
		})
	}
	return notes
}
