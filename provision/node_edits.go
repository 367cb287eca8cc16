package provision

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

// After a node was added or removed, the user's cluster file is out of date. The functions below list the edits that it needs. Quorate does
// not write the file, because that would lose its comments and YAML anchors.

// editsAfterRemoval returns the edits that the user's cluster file needs after the removal of a node. It returns nil if the command has no
// cluster file, or if the file does not list the node.
func (s *Session) editsAfterRemoval(ctx context.Context, file *spec.Cluster, node string) []string {
	if _, listed := file.Node(node); !listed || file.File() == "" {
		return nil
	}

	edits := []string{"spec.nodes: remove " + node}
	for _, g := range file.Spec.HA.Groups {
		if _, hasNode := g.Nodes[node]; hasNode {
			edits = append(edits, "HA group "+g.Name+": remove "+node+" from nodes")
		}
	}
	for _, storage := range file.Spec.Storage {
		if slices.Contains(storage.Nodes, node) {
			edits = append(edits, "storage "+storage.ID+": remove "+node+" from nodes")
		}
	}
	for _, g := range file.Spec.Guests {
		if g.Node == node {
			edits = append(edits, pve.IDOfVM(g.VMID).Named(g.Name)+": write another node")
		}
	}
	for _, job := range file.Spec.Backup.Jobs {
		if job.Node == node {
			edits = append(edits, "backup job "+job.ID+": write another node")
		}
	}

	return formatEdits(file, append(edits, s.editsOfLists(ctx, file, node)...))
}

// editsAfterAddition returns the edits that the user's cluster file needs after the node n was added, or nil if the command has no cluster
// file. n has only the NICs that the new machine has really got.
func (s *Session) editsAfterAddition(ctx context.Context, file *spec.Cluster, n spec.Node) []string {
	if file.File() == "" {
		return nil
	}
	var edits []string
	old, listed := file.Node(n.Name)
	switch {
	case !listed:
		edits = append(edits, "spec.nodes: add at the end\n"+nodeEntry(file, s.Spec, n))
	case old.Management != n.Management:
		edits = append(edits, fmt.Sprintf("node %s: write management: %s", n.Name, n.Management))
	}
	if listed && old.HostKey != "" && n.HostKey != "" && old.HostKey != n.HostKey {
		edits = append(edits, "node "+n.Name+": write hostKey: "+n.HostKey)
	}
	if old.Fingerprint != "" {
		edits = append(edits, "node "+n.Name+": write the new fingerprint, which `pvenode cert info` shows")
	}
	return formatEdits(file, append(edits, s.editsOfLists(ctx, file, "")...))
}

// formatEdits joins edits to one instruction for the user. It returns nil if there are none.
func formatEdits(file *spec.Cluster, edits []string) []string {
	if len(edits) == 0 {
		return nil
	}
	return []string{"change " + file.File() + ":\n  " + strings.Join(edits, "\n  ")}
}

// nodeEntry returns the YAML entry of n for spec.nodes of the user's cluster file. The NICs of n refer to the networks of found, which was
// read from the cluster. The entry uses the names that these networks have in file.
func nodeEntry(file, found *spec.Cluster, n spec.Node) string {
	text := fmt.Sprintf("    - name: %s\n      management: %s\n", n.Name, n.Management)
	if slices.ContainsFunc(file.Spec.Nodes, func(n spec.Node) bool { return len(n.Bonds)+len(n.Bridges) > 0 }) {
		text += "      # add bonds: and bridges: as for the other nodes, with the ports of this machine\n"
	}

	text += "      nics:"
	for _, name := range file.NetworkNames() {
		inFile := file.Spec.Networks[name]
		for _, foundName := range slices.Sorted(maps.Keys(n.NICs)) {
			nic := n.NICs[foundName]
			onNode := found.Spec.Networks[foundName]

			// If the nodes have no common subnet in a network, its CIDR is a single address and does not contain the address of the new
			// node. Such a network is recognized by its equal CIDR.
			isSameWithoutSubnet := inFile.CIDR.IsSingleIP() && inFile.CIDR == onNode.CIDR
			if isSameWithoutSubnet || inFile.CIDR.Contains(nic.Address) {
				text += "\n        " + name + ": " + nicEntry(nic, inFile, onNode.VLAN)
				break
			}
		}
	}
	return text
}

// nicEntry returns a NIC as YAML in one line. If the node uses a VLAN for the network but the cluster file has none, the port is written as
// PORT.VLAN. If the file has the VLAN, the port is the interface under it, unless that is the bridge of the network.
func nicEntry(nic spec.NIC, inFile spec.Network, vlanOnNode int) string {
	text := fmt.Sprintf("{address: %q", nic.Address)
	if inFile.VLAN != 0 {
		nic.Port = strings.TrimSuffix(nic.Port, fmt.Sprintf(".%d", inFile.VLAN))
	}
	if nic.Port != "" && nic.Port != inFile.Bridge {
		text += ", port: " + nic.Port
		if vlanOnNode != 0 && inFile.VLAN == 0 {
			text += fmt.Sprintf(".%d", vlanOnNode)
		}
	}
	if nic.Unmanaged {
		text += ", unmanaged: true"
	}
	return text + "}"
}

// editsOfLists compares the pager nodes, the quorum device and the Ceph daemons in the cluster file with the cluster, and returns an edit
// for each difference. removed is the node that has just left the cluster, or "". Its daemons are ignored.
func (s *Session) editsOfLists(ctx context.Context, file *spec.Cluster, removed string) (edits []string) {
	addIfDifferent := func(path string, inFile, inCluster []string) {
		slices.Sort(inCluster)
		if !slices.Equal(slices.Sorted(slices.Values(inFile)), inCluster) {
			edits = append(edits, path+": ["+strings.Join(inCluster, ", ")+"]")
		}
	}
	if pagers := s.Spec.Spec.Monitoring.Pager.Nodes; len(file.Spec.Monitoring.Pager.Nodes) > 0 && len(pagers) > 0 {
		addIfDifferent("spec.monitoring.pager.nodes", file.Spec.Monitoring.Pager.Nodes, slices.Clone(pagers))
	}

	withReadError := func(err error) []string {
		return append(edits, "the rest could not be read, `quorate provision plan` shows it: "+err.Error())
	}
	state, err := s.env(s.nodes()).State(ctx)
	if err = errors.Join(err, state.Unread[cluster.PartVotes], state.Unread[cluster.PartCeph]); err != nil {
		return withReadError(err)
	}
	if file.HasQDevice() && !state.Votes.QDevice {
		edits = append(edits, "spec.corosync.qdevice: none")
	}

	if !file.Spec.Ceph.Declared() || !state.Ceph.Runs() {
		return edits
	}
	kinds := []struct {
		name, key string // the kind in the API, and its key below spec.ceph
		inFile    []string
	}{
		{"mon", "monitors", file.Spec.Ceph.Monitors},
		{"mgr", "managers", file.Spec.Ceph.Managers},
		{"mds", "mds", file.Spec.Ceph.MDS},
	}
	for _, kind := range kinds {
		daemons, err := pve.ReadCephDaemons(ctx, s.nodes().API(state.Ceph.Node), state.Ceph.Node, kind.name)
		if err != nil {
			return withReadError(err)
		}
		var hosts []string
		for _, d := range daemons {
			if d.Host != removed && !slices.Contains(hosts, d.Host) {
				hosts = append(hosts, d.Host)
			}
		}
		addIfDifferent("spec.ceph."+kind.key, kind.inFile, hosts)
	}
	return edits
}
