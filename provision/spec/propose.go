package spec

import (
	"bytes"
	_ "embed"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"text/template"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/plaintext"
)

//go:embed proposal.yaml
var proposalText string

//go:embed starter.yaml
var starter []byte

//go:embed schema.json
var schema []byte

// Starter returns an example of a cluster file, for the user to edit.
func Starter() []byte { return slices.Clone(starter) }

// Schema returns the JSON Schema of the cluster file.
func Schema() []byte { return slices.Clone(schema) }

// A Machine is a new installation of Proxmox VE that is not in a cluster.
type Machine struct {
	Name    string
	Address netip.Addr // its management address, which one of its interfaces must have
	API     string     // host:port, if the machine is not reached at its address
	SSH     string
	Version pve.Version
	Network pve.Network
	Speeds  map[string]int // Mbit/s of the ports that have a link
	Disks   []pve.Disk
	Ceph    string // the version of the installed Ceph package, or ""
}

// Propose writes a commented cluster file for new machines. The first machine creates the cluster.
func Propose(cluster string, password Secret, machines []Machine) ([]byte, error) {
	p := &proposal{Cluster: cluster, Password: fmt.Sprintf("{%s: %q}", password.kind, password.place)}
	p.Major, _ = machines[0].Version.Numbers()
	p.Release = DefaultCeph(p.Major).Name
	for _, m := range machines {
		if r, installed := CephReleaseOf(m.Ceph); installed {
			p.Release = r.Name
		}
	}

	if err := p.managementNetwork(machines); err != nil {
		return nil, err
	}
	p.storageNetwork(machines)

	hosts := 0
	for i, m := range machines {
		if err := p.addWiring(&p.Nodes[i]); err != nil {
			return nil, err
		}
		p.Nodes[i].classifyDisks()
		p.OSDs += len(p.Nodes[i].Disks)
		if len(p.Nodes[i].Disks) > 0 {
			hosts++
		}
		if i < 3 {
			p.Monitors = append(p.Monitors, m.Name)
		}
	}

	p.Copies = min(hosts, 3)
	p.PGs = proposedPGNum(p.OSDs, p.Copies)

	t, err := template.New("proposal").Funcs(template.FuncMap{"join": strings.Join}).Parse(proposalText)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, p); err != nil {
		return nil, err
	}

	if _, err := Parse(cluster+".yaml", b.Bytes()); err != nil {
		return nil, fmt.Errorf("cannot write a cluster file for these machines: %w", err)
	}
	return b.Bytes(), nil
}

// proposedPGNum returns the pg_num for a single pool. It starts at 32, and doubles it up to 1024 as long as each OSD gets at most 128
// placement groups.
func proposedPGNum(osds, copies int) int {
	const minPGNum, maxPGNum, maxPerOSD = 32, 1024, 128
	pgNum := minPGNum
	for copies > 0 && pgNum < maxPGNum && 2*pgNum*copies <= maxPerOSD*osds {
		pgNum *= 2
	}
	return pgNum
}

// A proposal is the data for the template of the cluster file that Propose writes.
type proposal struct {
	Cluster, Password   string
	Major               int
	Release             string // the release of Ceph
	Management, Storage Network
	NewStorage          bool     // the machines have no addresses in Storage yet
	Unused              []string // for each machine whose unused ports have no link: its name and these ports
	Nodes               []proposedNode
	Monitors            []string
	OSDs, Copies, PGs   int
}

type proposedNode struct {
	Machine
	Management, Storage NIC
	Bonds, Bridges      []string // lines for the file
	Disks, OtherDisks   []string // lines for the file: the disks for OSDs, and the others with why they are not used
}

// Speed returns the speed of a port, or of the first port of a bridge, such as "10 Gbit/s". It is "" if the port has no link.
func (m Machine) Speed(port string) string {
	if mbit := m.Speeds[portOf(m.Network[port])]; mbit > 0 {
		return fmt.Sprintf("%g Gbit/s", float64(mbit)/1000)
	}
	return ""
}

// addWiring describes the bonds and bridges that a machine has already.
func (p *proposal) addWiring(n *proposedNode) (err error) {
	c := &Cluster{Spec: Spec{Networks: map[string]Network{"mgmt": p.Management}}}
	node := Node{Name: n.Name, NICs: map[string]NIC{"mgmt": n.Management}}
	if p.Storage.CIDR.IsValid() {
		c.Spec.Networks["storage"] = p.Storage
		node.NICs["storage"] = n.Storage
	}
	c.addWiring(&node, n.Network) // what the file cannot say stays as it is on the machine

	if n.Bonds, err = flowEntries(node.Bonds); err != nil {
		return err
	}
	n.Bridges, err = flowEntries(node.Bridges)
	return err
}

// minOSDSize is the minimum size of a disk for an OSD in bytes. Smaller disks are soon full.
const minOSDSize = 20e9

// classifyDisks sorts the disks of the machine into Disks, which become OSDs, and OtherDisks. Partitions and the system disk are left out.
func (n *proposedNode) classifyDisks() {
	for _, d := range n.Machine.Disks {
		size := strings.TrimSpace(fmt.Sprintf("%d GB %s", d.Size.V/1e9, plaintext.Line(string(d.Model))))
		why := ""
		switch {
		case d.Parent != "" || d.OfSystem():
			continue
		case !d.Empty() && d.Used != "":
			why = fmt.Sprintf("not empty (%s)", plaintext.Line(string(d.Used)))
		case !d.Empty():
			why = "not empty"
		case d.GPT.V:
			why = "it has a partition table, so it may contain data"
		case d.Type == "usb":
			why = "USB disks are too slow and unreliable for Ceph"
		case d.Size.V < minOSDSize:
			why = "smaller than 20 GB"
		}

		name := "dev: " + d.Dev
		if d.ByID != "" {
			name = "byId: " + strings.TrimPrefix(d.ByID, byIDFolder)
		}
		if why != "" {
			n.OtherDisks = append(n.OtherDisks, fmt.Sprintf("%s, %s: %s", d.Dev, size, why))
		} else {
			n.Disks = append(n.Disks, fmt.Sprintf("{%s} # %s, %s, %s", name, d.Dev, d.Type, size))
		}
	}
}

// managementNetwork sets the management network from the addresses of the machines, and adds a node for each machine. All addresses must be
// in one subnet.
func (p *proposal) managementNetwork(machines []Machine) error {
	bridge := machines[0].Network.Holding(machines[0].Address)
	isNotOnBridge := func(m Machine) bool {
		return m.Network.Holding(m.Address) != bridge || m.Network[bridge].Kind != "bridge"
	}
	if slices.ContainsFunc(machines, isNotOnBridge) {
		bridge = "" // the addresses are on network cards, bonds or VLANs
	}

	for i, m := range machines {
		name := m.Network.Holding(m.Address)
		if name == "" {
			return fmt.Errorf("%s has no interface with the address %s", m.Name, m.Address)
		}

		iface := m.Network[name]
		// The subnet of the interface's address with the same IP version as m.Address.
		network := iface.Family(netip.PrefixFrom(m.Address, 0)).Masked()
		if i == 0 {
			p.Management = Network{CIDR: network, Bridge: bridge}
			p.Management.Gateway = p.Management.gateway(iface)
		}
		if network != p.Management.CIDR {
			return fmt.Errorf("%s is in network %s and %s is in %s, but init needs one network for all. If the machines share a private network, "+
				"give init their addresses in it. Otherwise write the file by hand: see \"Rented servers\" in docs/reference/provision.md",
				machines[0].Name, p.Management.CIDR, m.Name, network)
		}

		port := name
		if bridge != "" {
			port = portOf(iface)
		}
		p.Nodes = append(p.Nodes, proposedNode{Machine: m, Management: NIC{Address: m.Address, Port: port}})
	}
	return nil
}

// portOf returns the first port of a bridge, or the interface itself.
func portOf(i pve.Interface) string {
	if len(i.Ports) > 0 {
		return i.Ports[0]
	}
	return i.Name
}

// storageNetwork chooses the network for Ceph: a second network in which all machines have an address, or else a new one if each machine
// has an unused port with a link. Otherwise p.Storage stays empty.
func (p *proposal) storageNetwork(machines []Machine) {
	for _, name := range machines[0].Network.Names() {
		for _, a := range machines[0].Network[name].Addresses() {
			if a.Masked() != p.Management.CIDR && p.useExistingNetwork(a.Masked()) {
				return
			}
		}
	}

	// The machines share no second network. Propose a new one, with addresses from .11, on the fastest unused port of each.
	network := netip.MustParsePrefix("10.10.10.0/24")
	if network.Overlaps(p.Management.CIDR) {
		network = netip.MustParsePrefix("172.31.10.0/24")
	}
	address := network.Addr().As4()
	complete := len(machines) <= 200 // whether each machine gets an address; more than 200 are too many for the /24

	for i, m := range machines {
		free := m.unusedPorts()
		slices.SortStableFunc(free, func(a, b string) int { return m.Speeds[b] - m.Speeds[a] })
		if len(free) > 0 && m.Speeds[free[0]] > 0 {
			address[3] = byte(11 + i)
			p.Nodes[i].Storage = NIC{Address: netip.AddrFrom4(address), Port: free[0]}
			continue
		}
		complete = false
		if len(free) > 0 {
			p.Unused = append(p.Unused, m.Name+" "+strings.Join(free, " "))
		}
	}

	if complete {
		p.Storage = Network{CIDR: network}
		p.NewStorage = true
	}
}

// useExistingNetwork makes a network the storage network if all machines have an address in it, and returns whether they have.
func (p *proposal) useExistingNetwork(network netip.Prefix) bool {
	mtu := 0 // the smallest of all machines
	for i := range p.Nodes {
		n := &p.Nodes[i]
		n.Storage = NIC{}
		for _, name := range n.Network.Names() {
			if a := n.Network[name].Family(network); a.Masked() == network {
				n.Storage = NIC{Address: a.Addr(), Port: name}
				if own := n.Network.MTU(name); mtu == 0 || own < mtu {
					mtu = own
				}
			}
		}
		if !n.Storage.Address.IsValid() {
			return false
		}
	}
	p.Storage = Network{CIDR: network, MTU: mtu}
	return true
}

// unusedPorts returns the network cards and bonds without an address that no other interface uses.
func (m Machine) unusedPorts() []string {
	used := map[string]bool{}
	for _, i := range m.Network {
		for _, below := range slices.Concat([]string(i.Ports), i.OVSPorts, i.Slaves, []string{i.Below}) {
			used[below] = true
		}
	}
	return slices.DeleteFunc(m.Network.Names(), func(name string) bool {
		i := m.Network[name]
		isPort := i.Kind == "eth" || i.Kind == "bond"
		return !isPort || len(i.Addresses()) > 0 || used[name]
	})
}
