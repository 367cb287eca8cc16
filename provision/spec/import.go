package spec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// NoCluster is the cluster name that FromInventory uses for a node that is not in a cluster.
const NoCluster = "imported"

// FromInventory describes an existing cluster. The inventory must contain all VMs. What a cluster file cannot describe is left out, and
// Marshal lists it in a comment at the end of the file.
func FromInventory(f nodes.Inventory) *Cluster {
	i := importWithoutWiring(f)
	i.wiring()
	return i.c
}

// importWithoutWiring describes a cluster without bonds and bridges. The port of each address is the interface that the node has, also if
// that is a VLAN.
func importWithoutWiring(f nodes.Inventory) importer {
	m := f.Members.Or(pve.Members{})
	i := importer{inventory: f, c: &Cluster{APIVersion: APIVersion, Kind: Kind, Metadata: Metadata{Name: cmp.Or(m.Name, NoCluster)}}}
	s := &i.c.Spec
	s.PVE = PVE{Major: i.major(), Repository: i.repository(), Hosts: HostsOfNewNodes}
	s.Access = Access{
		API: APIAccess{User: "root@pam", Password: SecretEnv("PVE_ROOT_PASSWORD"), TLS: TLS{Pin: "trust-on-first-use"}},
		SSH: SSHAccess{User: "root", Port: 22, Agent: true, KnownHosts: "~/.ssh/known_hosts"},
	}

	s.Networks = map[string]Network{}
	i.nodes(m)
	i.networks()
	s.Corosync = Corosync{TokenCoefficient: int(f.Totem.Or(pve.Totem{}).Coefficient.V), QDevice: i.qdevice()}
	i.ceph()
	i.storages()
	i.ha()
	i.guests()
	i.jobs()

	i.omitUnreadParts()
	for _, u := range f.Users.Or(nil) {
		for _, t := range u.Tokens {
			i.omit("API token %s of %s: its secret cannot be read", t.ID, u.ID)
		}
	}
	return i
}

// An importer builds a Cluster from the inventory of an existing cluster.
type importer struct {
	inventory nodes.Inventory
	c         *Cluster
}

// omit records something of the cluster that the file does not describe. Marshal writes these notes at the end of the file.
func (i *importer) omit(format string, args ...any) {
	i.c.notes = append(i.c.notes, fmt.Sprintf(format, args...))
}

// omitUnreadParts adds a note for each part of the cluster that is missing in the file because it could not be read.
func (i *importer) omitUnreadParts() {
	f := i.inventory
	for _, part := range []struct {
		name string
		err  error
	}{
		{"the corosync links", cmp.Or(f.Ring.Err(), f.Totem.Err())},
		{"the quorum device", f.QDevice.Err()},
		{"the datacenter options", f.Options.Err()},
		{"ceph.conf", f.Ceph.Global.Err()},
		{"the daemons of Ceph", cmp.Or(f.Ceph.Mons.Err(), f.Ceph.Mgrs.Err(), f.Ceph.MDSs.Err())},
		{"the addresses of the OSDs", f.Ceph.OSDAddresses.Err()},
		{"the pools and file systems of Ceph", cmp.Or(f.Ceph.Pools.Err(), f.Ceph.Filesystems.Err())},
		{"the options of Ceph", f.Ceph.Config.Err()},
		{"the racks, and the device classes of the OSDs", f.Layout.Tree.Err()},
		{"the storages", f.Storages.Err()},
		{"the HA configuration", cmp.Or(f.HAResources.Err(), f.HAGroups.Err(), f.HARules.Err())},
		{"the guests", f.Guests.Err()},
		{"the replication jobs", f.Replication.Err()},
		{"the backup jobs", f.BackupJobs.Err()},
	} {
		if part.err != nil && !errors.Is(part.err, nodes.ErrNotRead) {
			i.omit("%s could not be read: %s", part.name, oneLineOf(part.err))
		}
	}
}

func oneLineOf(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

func (i *importer) major() int {
	for _, n := range i.inventory.Nodes {
		if major, _ := n.Version.Or(pve.Version{}).Numbers(); major > 0 {
			return major
		}
	}
	return 9
}

func (i *importer) repository() string {
	nameByComponent := map[string]string{
		"pve-enterprise": "enterprise", "pve-no-subscription": "no-subscription", "pve-test": "test", "pvetest": "test",
	}
	for _, n := range i.inventory.Nodes {
		for _, r := range n.Repositories.Or(nodes.Repositories{}).On() {
			for component, name := range nameByComponent {
				if slices.Contains(r.Components, component) {
					return name
				}
			}
		}
	}
	return "leave"
}

// nodes adds the members, sorted by node ID. So the node that has created the cluster comes first, as the file requires.
func (i *importer) nodes(m pve.Members) {
	byID := func(a, b pve.Member) int { return cmp.Compare(a.ID.V, b.ID.V) }
	for _, member := range slices.SortedFunc(slices.Values(m.Nodes), byID) {
		a, err := netip.ParseAddr(member.IP)
		if err != nil { // pmxcfs has no address for a node that has been offline since pmxcfs started
			a = i.inventory.Ring.Or(nil)[member.Name].Address()
		}
		if !a.IsValid() {
			i.omit("node %s: its address is unknown (start the node, and run this again)", member.Name)
			continue
		}

		i.c.Spec.Nodes = append(i.c.Spec.Nodes, Node{Name: member.Name, Management: a, NICs: map[string]NIC{}})
	}
}

// onlyMembers returns a copy of a map by node name, without the nodes that are not in the cluster any more. Proxmox VE keeps the names of
// removed nodes in HA groups and rules.
func onlyMembers[V any](i *importer, nodes map[string]V) map[string]V {
	out := maps.Clone(nodes)
	maps.DeleteFunc(out, func(name string, _ V) bool {
		_, isMember := i.c.Node(name)
		return !isMember
	})
	return out
}
