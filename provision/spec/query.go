package spec

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

func find[T any](items []T, match func(T) bool) (item T, ok bool) {
	i := slices.IndexFunc(items, match)
	if i < 0 {
		return item, false
	}
	return items[i], true
}

// Node returns the node with a name, and whether the file has it.
func (c *Cluster) Node(name string) (Node, bool) {
	return find(c.Spec.Nodes, func(n Node) bool { return n.Name == name })
}

// Pool returns the Ceph pool with a name, and whether the file has it.
func (c *Cluster) Pool(name string) (Pool, bool) {
	return find(c.Spec.Ceph.Pools, func(p Pool) bool { return p.Name == name })
}

// Storage returns the storage with an ID, and whether the file has it.
func (c *Cluster) Storage(id string) (Storage, bool) {
	return find(c.Spec.Storage, func(s Storage) bool { return s.ID == id })
}

// Group returns the HA group with a name, and whether the file has it.
func (c *Cluster) Group(name string) (HAGroup, bool) {
	return find(c.Spec.HA.Groups, func(g HAGroup) bool { return g.Name == name })
}

// NodeNames returns the names of all nodes, in the order in which they join.
func (c *Cluster) NodeNames() []string {
	names := make([]string, len(c.Spec.Nodes))
	for i, n := range c.Spec.Nodes {
		names[i] = n.Name
	}
	return names
}

// VMIDs returns the set of the VMIDs of all guests.
func (c *Cluster) VMIDs() map[int]bool {
	all := map[int]bool{}
	for _, g := range c.Spec.Guests {
		all[g.VMID] = true
	}
	return all
}

// ID returns the ID of the container, such as ct:200.
func (c Container) ID() pve.GuestID { return pve.GuestID{Kind: pve.KindContainer, VMID: c.VMID} }

// CephNodes returns the nodes that run Ceph daemons.
func (c *Cluster) CephNodes() []string {
	ceph := c.Spec.Ceph
	if !ceph.Declared() {
		return nil
	}
	daemons := slices.Concat(ceph.Monitors, ceph.Managers, ceph.MDS)
	return slices.DeleteFunc(c.NodeNames(), func(name string) bool {
		n, _ := c.Node(name)
		return len(n.OSDs) == 0 && !slices.Contains(daemons, name)
	})
}

// Racks returns the racks of the nodes with OSDs.
func (c *Cluster) Racks() []string {
	var racks []string
	for _, n := range c.Spec.Nodes {
		if n.Rack != "" && len(n.OSDs) > 0 && !slices.Contains(racks, n.Rack) {
			racks = append(racks, n.Rack)
		}
	}
	return racks
}

// HasQDevice returns whether the file has a quorum device.
func (c *Cluster) HasQDevice() bool {
	return c.Spec.Corosync.QDevice != "" && c.Spec.Corosync.QDevice != "none"
}

// Reaches returns whether a gateway can be reached directly from this network. In an IPv6 network, that includes link-local addresses such
// as fe80::1, which routers often announce.
func (n Network) Reaches(gateway netip.Addr) bool {
	isLinkLocal := gateway.Is6() && gateway.IsLinkLocalUnicast() && n.CIDR.Addr().Is6()
	return n.CIDR.Contains(gateway) || isLinkLocal
}

// gateway returns the gateway that an interface has in this network. The address is invalid if there is none.
func (n Network) gateway(i pve.Interface) netip.Addr {
	gateway := i.Gateway6
	if n.CIDR.Addr().Is4() {
		gateway = i.Gateway4
	}
	// A gateway outside the network needs a route of its own. The file cannot describe that, and apply keeps it as it is.
	if !n.Reaches(gateway) {
		return netip.Addr{}
	}
	return gateway
}

// A Link is a corosync link.
type Link struct {
	Number   int
	Network  string // name in spec.networks, or "" for the management addresses
	Priority int
}

// Links returns the corosync links in the order of their numbers. If no network has a link, link 0 uses the management
// addresses.
func (c *Cluster) Links() []Link {
	var links []Link
	for name, n := range c.Spec.Networks {
		if n.CorosyncLink != nil {
			links = append(links, Link{Number: *n.CorosyncLink, Network: name, Priority: n.Priority})
		}
	}
	if len(links) == 0 {
		return []Link{{}}
	}
	slices.SortFunc(links, func(a, b Link) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), strings.Compare(a.Network, b.Network))
	})
	return links
}

// Host returns the management address, or the name if the address is unknown.
func (n Node) Host() string {
	if n.Management.IsValid() {
		return n.Management.String()
	}
	return n.Name
}

// LinkAddress returns the address of the node on a link. It is invalid if the node has none.
func (n Node) LinkAddress(l Link) netip.Addr {
	if l.Network == "" {
		return n.Management
	}
	return n.NICs[l.Network].Address
}

// NetworkNames returns the names of all networks, sorted.
func (c *Cluster) NetworkNames() []string { return sortedKeys(c.Spec.Networks) }

// findCIDR returns the subnet of the first network that matches. It is invalid if none does.
func (c *Cluster) findCIDR(match func(Network) bool) netip.Prefix {
	for _, name := range c.NetworkNames() {
		if n := c.Spec.Networks[name]; match(n) {
			return n.CIDR.Masked()
		}
	}
	return netip.Prefix{}
}

// CephNetworks returns the public and the cluster network of Ceph. They are invalid if the file does not have them.
func (c *Cluster) CephNetworks() (public, cluster netip.Prefix) {
	return c.findCIDR(func(n Network) bool { return strings.Contains(n.Ceph, "public") }),
		c.findCIDR(func(n Network) bool { return strings.Contains(n.Ceph, "cluster") })
}

// MigrationNetwork returns the network for live migrations. It is invalid if the file does not have one.
func (c *Cluster) MigrationNetwork() netip.Prefix {
	return c.findCIDR(func(n Network) bool { return n.Migration })
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

const byIDFolder = "/dev/disk/by-id/"

// nvmeDisk matches the device name of an NVMe disk, and captures the number of its namespace. Since systemd 254, /dev/nvme0n1 has two links
// in /dev/disk/by-id: NAME and NAME_1.
var nvmeDisk = regexp.MustCompile(`^/dev/nvme\d+n(\d+)$`)

// Choose returns those of a node's disks that this entry selects. taken has the device names of the disks that earlier entries have
// selected, and Choose adds its own. If there are not enough disks, missing says why.
func (o OSD) Choose(disks []pve.Disk, taken map[string]bool) (found []pve.Disk, missing string) {
	if o.Match != nil {
		found, missing = o.Match.choose(disks, taken)
	} else {
		found, missing = o.chooseByName(disks, taken)
	}
	for _, d := range found {
		taken[d.Dev] = true
	}
	return found, missing
}

// chooseByName returns the one disk that dev: or byId: of the entry names, or why there is none.
func (o OSD) chooseByName(disks []pve.Disk, taken map[string]bool) (found []pve.Disk, missing string) {
	d, exists := o.findDisk(disks)
	if !exists {
		missing = "the node has no disk " + o.String()
		if strings.Count(o.String(), "/") > 2 { // a path such as /dev/disk/by-path/…
			missing += " (Proxmox VE knows only names such as /dev/sdb and those in /dev/disk/by-id)"
		}
		return nil, missing
	}

	for _, other := range disks {
		overlaps := other.Dev == d.Dev || other.Dev == d.Parent || other.Parent == d.Dev
		if overlaps && taken[other.Dev] {
			return nil, fmt.Sprintf("another entry of osds: uses %s already; list disks with a name before match:", other.Dev)
		}
	}
	return []pve.Disk{d}, ""
}

// hasLink returns whether a whole disk has a name in /dev/disk/by-id. It has several names there, but the API returns only one of them.
// Another name is recognized by its end, which is the serial number or the World Wide Name of the disk.
func hasLink(d pve.Disk, name string) bool {
	if d.Parent != "" {
		return false
	}
	if d.ByID == byIDFolder+name {
		return true
	}

	// A name has the form KIND-ID, such as wwn-0x5000c500a1b2c3d4 or ata-MODEL_SERIAL.
	kind, id, _ := strings.Cut(name, "-")
	wwn := strings.TrimPrefix(string(d.WWN), "0x")
	isWWN := strings.EqualFold(strings.TrimPrefix(id, "0x"), wwn)
	isSCSIWWN := kind == "scsi" && strings.EqualFold(id, "3"+wwn) // udev writes the type of the SCSI identifier first; 3 is NAA
	namesWWN := isWWN || isSCSIWWN
	if hasValue(wwn) && namesWWN {
		return true
	}

	serial := strings.Join(strings.Fields(string(d.Serial)), "_")
	if !hasValue(serial) {
		return false
	}
	endsWithSerial := func(id string) bool { return id == serial || strings.HasSuffix(id, "_"+serial) }
	if m := nvmeDisk.FindStringSubmatch(d.Dev); m != nil {
		namespace := m[1]
		if short, numbered := strings.CutSuffix(id, "_"+namespace); numbered && endsWithSerial(short) {
			return true
		}
		return namespace == "1" && endsWithSerial(id) // a name without a number belongs to the first namespace
	}
	return endsWithSerial(id)
}

// hasValue returns whether a property of a disk is known. The API returns "unknown" for one that it cannot read.
func hasValue(s string) bool { return s != "" && s != "unknown" }

// choose returns m.Count matching disks that are not taken, or fewer with a message. It prefers disks that are OSDs already to empty ones,
// so that a second run chooses the same disks.
func (m Match) choose(disks []pve.Disk, taken map[string]bool) ([]pve.Disk, string) {
	var fit []pve.Disk
	for _, d := range disks {
		isWholeDisk := d.Parent == ""
		isEmptyOrOSD := d.Empty() || len(d.OSDs()) > 0
		if isWholeDisk && isEmptyOrOSD && !taken[d.Dev] && m.matches(d) {
			fit = append(fit, d)
		}
	}

	rank := func(d pve.Disk) int {
		if len(d.OSDs()) > 0 {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(fit, func(a, b pve.Disk) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), compareDeviceNames(a.Dev, b.Dev))
	})
	if len(fit) < m.Count {
		found := fmt.Sprintf("only %d %s", len(fit), human.Plural(len(fit), "matches", "match"))
		if len(fit) == 0 {
			found = "none matches"
		}
		return fit, fmt.Sprintf("%d %s needed, but %s", m.Count, human.Plural(m.Count, "disk is", "disks are"), found)
	}
	if m.Count > 0 {
		fit = fit[:m.Count]
	}
	return fit, ""
}

// matches returns whether a disk has the type, the model and the size that m requires.
func (m Match) matches(d pve.Disk) bool {
	size := Bytes(d.Size.V)
	switch {
	case m.Type != "" && d.Type != m.Type:
		return false
	case m.Model != "" && !strings.Contains(strings.ToLower(string(d.Model)), strings.ToLower(m.Model)):
		return false
	case m.MaxSize > 0 && size > m.MaxSize:
		return false
	}
	return size >= m.MinSize
}

// compareDeviceNames sorts shorter names first, so that sdz comes before sdaa, and net2 before net10.
func compareDeviceNames(a, b string) int {
	return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}

// CountOSDs returns the number of OSDs that the file gives to some nodes.
func CountOSDs(nodes ...Node) (count int) {
	for _, n := range nodes {
		for _, o := range n.OSDs {
			if o.Match != nil {
				count += o.Match.Count * o.PerDevice()
			} else {
				count += o.PerDevice()
			}
		}
	}
	return count
}

// String returns the disk as it is in the file.
func (o OSD) String() string {
	if o.Match != nil {
		return fmt.Sprintf("match %s %s", o.Match.Type, o.Match.Model)
	}
	return cmp.Or(o.Dev, o.ByID)
}
