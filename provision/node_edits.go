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

// The changes that the user's cluster file needs after a node has come or gone. Quorate does not write the file, because it has the
// comments and anchors of the user.

// editsAfterRemoval returns nothing without a file.
func (s *Session) editsAfterRemoval(ctx context.Context, file *spec.Cluster, node string) []string {
	if _, listed := file.Node(node); !listed || file.File() == "" {
		return nil
	}

	edits := []string{"spec.nodes: remove " + node}
	for _, g := range file.Spec.HA.Groups {
		if _, names := g.Nodes[node]; names {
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

	return editsOf(file, append(edits, s.editsOfLists(ctx, file, node)...))
}

// editsAfterAddition returns nothing without a file. n has only the networks that its machine has got.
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
	return editsOf(file, append(edits, s.editsOfLists(ctx, file, "")...))
}

func editsOf(file *spec.Cluster, edits []string) []string {
	if len(edits) == 0 {
		return nil
	}
	return []string{"change " + file.File() + ":\n  " + strings.Join(edits, "\n  ")}
}

// nodeEntry returns the lines for a node, with the names that the networks have in the file. found has the networks of n.
func nodeEntry(file, found *spec.Cluster, n spec.Node) string {
	text := fmt.Sprintf("    - name: %s\n      management: %s\n      nics:", n.Name, n.Management)
	for _, name := range file.NetworkNames() {
		for _, own := range slices.Sorted(maps.Keys(n.NICs)) {
			nic := n.NICs[own]
			cidr := file.Spec.Networks[name].CIDR
			if hasNoSubnet := cidr.IsSingleIP() && cidr == found.Spec.Networks[own].CIDR; !hasNoSubnet && !cidr.Contains(nic.Address) {
				continue
			}

			text += fmt.Sprintf("\n        %s: {address: %q", name, nic.Address)
			if vlan := found.Spec.Networks[own].VLAN; nic.Port != "" && vlan != 0 && file.Spec.Networks[name].VLAN == 0 {
				text += fmt.Sprintf(", port: %s.%d", nic.Port, vlan)
			} else if nic.Port != "" {
				text += ", port: " + nic.Port
			}
			if nic.Unmanaged {
				text += ", unmanaged: true"
			}
			text += "}"
			break
		}
	}
	return text
}

// editsOfLists compares the daemons of Ceph, the pagers and the quorum device of the file with the cluster.
func (s *Session) editsOfLists(ctx context.Context, file *spec.Cluster, removed string) (edits []string) {
	differs := func(path string, have, want []string) {
		slices.Sort(want)
		if !slices.Equal(slices.Sorted(slices.Values(have)), want) {
			edits = append(edits, path+": ["+strings.Join(want, ", ")+"]")
		}
	}
	if pagers := s.Spec.Spec.Monitoring.Pager.Nodes; len(file.Spec.Monitoring.Pager.Nodes) > 0 && len(pagers) > 0 {
		differs("spec.monitoring.pager.nodes", file.Spec.Monitoring.Pager.Nodes, slices.Clone(pagers))
	}

	unknown := func(err error) []string {
		return append(edits, "the rest could not be read, `quorate provision plan` shows it: "+err.Error())
	}
	state, err := s.env(s.nodes()).State(ctx)
	if err = errors.Join(err, state.Unread[cluster.PartVotes], state.Unread[cluster.PartCeph]); err != nil {
		return unknown(err)
	}
	if file.HasQDevice() && !state.Votes.QDevice {
		edits = append(edits, "spec.corosync.qdevice: none")
	}

	if !file.Spec.Ceph.Declared() || !state.Ceph.Runs() {
		return edits
	}
	for _, kind := range []struct {
		name, key string
		have      []string
	}{{"mon", "monitors", file.Spec.Ceph.Monitors}, {"mgr", "managers", file.Spec.Ceph.Managers}, {"mds", "mds", file.Spec.Ceph.MDS}} {
		daemons, err := pve.ReadCephDaemons(ctx, s.nodes().API(state.Ceph.Node), state.Ceph.Node, kind.name)
		if err != nil {
			return unknown(err)
		}
		var hosts []string
		for _, d := range daemons {
			if d.Host != removed && !slices.Contains(hosts, d.Host) {
				hosts = append(hosts, d.Host)
			}
		}
		differs("spec.ceph."+kind.key, kind.have, hosts)
	}
	return edits
}
