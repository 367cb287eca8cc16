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

// NoCluster is the name in the file of a node that is not in a cluster.
const NoCluster = "imported"

// FromInventory describes an existing cluster. Its inventory must contain all VMs. Marshal lists what the file cannot
// describe in a comment at the end.
func FromInventory(f nodes.Inventory) *Cluster {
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
	return i.c
}

type importer struct {
	inventory nodes.Inventory
	c         *Cluster
}

func (i *importer) omit(format string, args ...any) {
	i.c.notes = append(i.c.notes, fmt.Sprintf(format, args...))
}

// omitUnreadParts lists the parts of the cluster that are missing in the file because they could not be read.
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
		{"the pools and file systems of Ceph", cmp.Or(f.Ceph.Pools.Err(), f.Ceph.Filesystems.Err())},
		{"the options of Ceph", f.Ceph.Config.Err()},
		{"the storages", f.Storages.Err()},
		{"the HA configuration", cmp.Or(f.HAResources.Err(), f.HAGroups.Err(), f.HARules.Err())},
		{"the guests", f.Guests.Err()},
		{"the backup jobs", f.BackupJobs.Err()},
	} {
		if part.err != nil && !errors.Is(part.err, nodes.ErrNotRead) {
			i.omit("%s could not be read: %s", part.name, strings.Join(strings.Fields(part.err.Error()), " "))
		}
	}
}

// whyInvalid returns why a part of the file would be refused, or "". change adds this part. A cluster can have objects that
// Quorate would not accept, and they must not make the whole file invalid.
func (i *importer) whyInvalid(path string, change func(*Spec)) string {
	c := *i.c
	// No other part of the file refers to guests, backup jobs or notes, so the trial copy does not need them.
	c.Spec.Guests = nil
	c.Spec.Backup.Jobs = nil
	c.notes = nil
	change(&c.Spec)
	text, err := Marshal(&c)
	if err != nil {
		return err.Error()
	}
	_, errs := parse("", text)
	for _, e := range errs {
		if strings.HasPrefix(e.Path, path) {
			return e.Message
		}
	}
	return ""
}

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

// nodes lists the members by their IDs. The node with the lowest ID created the cluster.
func (i *importer) nodes(m pve.Members) {
	byID := func(a, b pve.Member) int { return cmp.Compare(a.ID.V, b.ID.V) }
	for _, member := range slices.SortedFunc(slices.Values(m.Nodes), byID) {
		a, err := netip.ParseAddr(member.IP)
		if err != nil { // pmxcfs has not seen the node since its own start
			a = i.inventory.Ring.Or(nil)[member.Name].Address()
		}
		if !a.IsValid() {
			i.omit("node %s: its address is unknown (start the node, and run this again)", member.Name)
			continue
		}

		n := Node{Name: member.Name, Management: a, NICs: map[string]NIC{}}
		machine, _ := i.inventory.Node(member.Name)
		for _, d := range machine.Disks.Or(nil) {
			switch id := strings.TrimPrefix(d.ByID, byIDFolder); {
			case len(d.OSDs()) == 0 || d.Parent != "":
			case id != "":
				n.OSDs = append(n.OSDs, OSD{ByID: id})
			default:
				n.OSDs = append(n.OSDs, OSD{Dev: d.Dev})
			}
		}
		i.c.Spec.Nodes = append(i.c.Spec.Nodes, n)
	}
}

// keepValid returns the objects that the file accepts, and omits the others. set replaces all objects of their kind.
func keepValid[T any](i *importer, path string, all []T, name func(T) string, set func(*Spec, []T)) []T {
	set(&i.c.Spec, nil)
	return slices.DeleteFunc(all, func(o T) bool {
		why := i.whyInvalid(path, func(s *Spec) { set(s, []T{o}) })
		if why != "" {
			i.omit("%s: %s", name(o), why)
		}
		return why != ""
	})
}

// onlyMembers removes nodes that are not in the cluster any more. Proxmox VE keeps their names in other objects.
func onlyMembers[V any](i *importer, nodes map[string]V) map[string]V {
	out := maps.Clone(nodes)
	maps.DeleteFunc(out, func(name string, _ V) bool {
		_, isMember := i.c.Node(name)
		return !isMember
	})
	return out
}
