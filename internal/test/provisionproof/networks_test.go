package provisionproof

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// A layout is a network that people have. In its texts, @ is the number of the node.
type layout struct {
	name       string
	interfaces string            // /etc/network/interfaces, without lo; a semicolon ends a line
	files      map[string]string // others
	leases     map[string]string
	address    string // of the host name; default 10.0.10.1@
	links      []string
	monitor    string

	public, cluster, migration string

	want []string // the networks in the imported file, see describeNetworks
}

const (
	installerBridge = "iface eno1 inet manual;auto vmbr0;iface vmbr0 inet static;address 10.0.10.1@/24;gateway 10.0.10.1;bridge-ports eno1;"
	includeFiles    = "source /etc/network/interfaces.d/*;"
	meshPorts       = "auto eno2;iface eno2 inet static;mtu 9000;auto eno3;iface eno3 inet static;mtu 9000;"
	plainManagement = "mgmt 10.0.10.0/24 via 10.0.10.1 on vmbr0 mtu 1500 link0: 10.0.10.12 eno1"
)

// layouts follow the Proxmox VE wiki (Full Mesh Network for Ceph Server, Open vSwitch), the chapter on networks in its manual, and
// guides for Thunderbolt rings.
func layouts() []layout {
	return []layout{
		{
			name: "mesh, routed: one address on two ports, and what the web interface writes",
			interfaces: installerBridge + "auto eno2;iface eno2 inet static;address 10.15.15.5@/24;up ip route add 10.15.15.98/32 dev eno2;" +
				"auto eno3;iface eno3 inet static;address 10.15.15.5@/24;up ip route add 10.15.15.99/32 dev eno3",
			links: []string{"10.0.10.1@"}, monitor: "10.15.15.5@",
			public: "10.15.15.51/24", cluster: "10.15.15.51/24", migration: "10.15.15.51/24",
			want: []string{plainManagement, "storage 10.15.15.0/24 public+cluster migration: 10.15.15.52 unmanaged"},
		},
		{
			name:       "mesh, routed with fallback: FRR puts the address on lo",
			interfaces: installerBridge + meshPorts + "post-up /usr/bin/systemctl restart frr.service",
			files:      map[string]string{"/etc/frr/frr.conf": "interface lo;ip address 10.15.15.5@/32;ip router openfabric 1;openfabric passive"},
			links:      []string{"10.0.10.1@", "10.15.15.5@"}, monitor: "10.15.15.5@", public: "10.15.15.0/24",
			want: []string{plainManagement, "storage 10.15.15.0/24 link1 public+cluster: 10.15.15.52 unmanaged"},
		},
		{
			name: "mesh, broadcast bond",
			interfaces: installerBridge + "auto bond0;iface bond0 inet static;address 10.15.15.5@;netmask 255.255.255.0;" +
				"bond-slaves eno2 eno3;bond-mode broadcast",
			links: []string{"10.0.10.1@"}, monitor: "10.15.15.5@", public: "10.15.15.0/24",
			want: []string{plainManagement, "storage 10.15.15.0/24 mtu 1500 public+cluster: 10.15.15.52 bond0"},
		},
		{
			name: "mesh, RSTP loop on Open vSwitch",
			interfaces: installerBridge + "auto eno2;iface eno2 inet manual;ovs_type OVSPort;ovs_bridge vmbr1;ovs_mtu 9000;" +
				"auto eno3;iface eno3 inet manual;ovs_type OVSPort;ovs_bridge vmbr1;ovs_mtu 9000;" +
				"auto vmbr1;iface vmbr1 inet static;address 10.15.15.5@/24;ovs_type OVSBridge;ovs_ports eno2 eno3;ovs_mtu 9000;" +
				"up ovs-vsctl set Bridge ${IFACE} rstp_enable=true",
			links: []string{"10.0.10.1@"}, monitor: "10.15.15.5@", public: "10.15.15.0/24",
			want: []string{plainManagement, "storage 10.15.15.0/24 on vmbr1 mtu 9000 public+cluster: 10.15.15.52"},
		},
		{
			name:       "mesh, SDN fabric in an included file",
			interfaces: installerBridge + includeFiles,
			files: map[string]string{"/etc/network/interfaces.d/sdn": "auto dummy_ceph;iface dummy_ceph inet static;address 10.15.15.@/32;" +
				"link-type dummy;auto eno2;iface eno2 inet static;address 10.15.15.@/32"},
			links: []string{"10.0.10.1@"}, monitor: "10.0.10.1@", public: "10.0.10.0/24", cluster: "10.15.15.0/24",
			want: []string{
				"ceph-cluster 10.15.15.0/24 cluster: 10.15.15.2 unmanaged",
				"mgmt 10.0.10.0/24 via 10.0.10.1 on vmbr0 mtu 1500 link0 public: 10.0.10.12 eno1",
			},
		},
		{
			name: "Thunderbolt ring with aliases of lo, IPv6 in a section for IPv4",
			interfaces: "auto lo:0;iface lo:0 inet static;address 10.0.0.8@/32;auto lo:6;iface lo:6 inet static;address fc00::8@/128;" +
				installerBridge + "allow-hotplug en05;iface en05 inet manual;mtu 65520;allow-hotplug en06;iface en06 inet manual;mtu 65520",
			links: []string{"10.0.10.1@", "10.0.0.8@"}, monitor: "fc00::8@", public: "fc00::/64", migration: "fc00::/64",
			want: []string{
				"link1 10.0.0.80/30 link1: 10.0.0.82 unmanaged", plainManagement,
				"storage fc00::/64 public+cluster migration: fc00::82 unmanaged",
			},
		},
		{
			name: "Open vSwitch with a bond and internal ports",
			interfaces: "auto bond0;iface bond0 inet manual;ovs_type OVSBond;ovs_bridge vmbr0;ovs_bonds eno1 eno2;ovs_mtu 9000;" +
				"auto vmbr0;iface vmbr0 inet manual;ovs_type OVSBridge;ovs_ports bond0 vlan50 vlan55;ovs_mtu 9000;" +
				"auto vlan50;iface vlan50 inet static;address 10.0.10.1@/24;gateway 10.0.10.1;ovs_type OVSIntPort;ovs_bridge vmbr0;ovs_mtu 1500;" +
				"auto vlan55;iface vlan55 inet static;address 10.55.10.@/24;ovs_type OVSIntPort;ovs_bridge vmbr0;ovs_mtu 9000",
			links: []string{"10.0.10.1@"}, monitor: "10.55.10.@", public: "10.55.10.0/24",
			want: []string{
				"mgmt 10.0.10.0/24 via 10.0.10.1 mtu 1500 link0: 10.0.10.12 vlan50",
				"storage 10.55.10.0/24 mtu 9000 public+cluster: 10.55.10.2 vlan55",
			},
		},
		{
			name: "VLAN-aware bridge on an LACP bond, and host names in corosync.conf",
			interfaces: "auto bond0;iface bond0 inet manual;bond-slaves eno1 eno2;bond-mode 802.3ad;mtu 9000;" +
				"auto vmbr0;iface vmbr0 inet manual;bridge-ports bond0;bridge-vlan-aware yes;bridge-vids 2-4094;mtu 9000;" +
				"auto vmbr0.10;iface vmbr0.10 inet static;address 10.0.10.1@/24;gateway 10.0.10.1;mtu 1500;" +
				"auto vmbr0.20;iface vmbr0.20 inet static;address 10.0.20.@/24;mtu 9000;" +
				"auto vmbr0.30;iface vmbr0.30 inet static;address 10.0.30.@/24;mtu 9000;auto eno3;iface eno3 inet static;address 10.0.40.@/29",
			files: map[string]string{"/etc/hosts": "10.0.10.1@ pve@.lab pve@;10.0.40.@ ring-pve@"},
			links: []string{"ring-pve@", "pve@"}, monitor: "10.0.20.@", public: "10.0.20.0/24", cluster: "10.0.30.0/24",
			want: []string{
				"ceph-cluster 10.0.30.0/24 vlan 30 mtu 9000 cluster: 10.0.30.2 vmbr0", "ceph-public 10.0.20.0/24 vlan 20 mtu 9000 public: 10.0.20.2 vmbr0",
				"link0 10.0.40.0/29 mtu 1500 link0: 10.0.40.2 eno3", "mgmt 10.0.10.0/24 via 10.0.10.1 vlan 10 mtu 1500 link1: 10.0.10.12 vmbr0",
			},
		},
		{
			name: "IPv6 only, with a link-local gateway",
			interfaces: "auto vmbr0;iface vmbr0 inet6 static;address 2001:db8:10::@/64;gateway fe80::1;bridge-ports eno1;" +
				"auto eno2;iface eno2;address fd00:100::@/64;mtu 9000",
			files:   map[string]string{"/etc/hosts": "2001:db8:10::@ pve@"},
			address: "2001:db8:10::@", links: []string{"2001:db8:10::@", "fd00:100::@"}, monitor: "fd00:100::@", public: "fd00:100::1/64",
			want: []string{
				"mgmt 2001:db8:10::/64 via fe80::1 on vmbr0 mtu 1500 link0: 2001:db8:10::2 eno1",
				"storage fd00:100::/64 mtu 9000 link1 public+cluster: fd00:100::2 eno2",
			},
		},
		{
			name: "one flat network with three ports and a floating address",
			interfaces: installerBridge + "auto eno2;iface eno2 inet static;address 10.0.10.2@/24;" +
				"auto eno3;iface eno3 inet static;address 10.0.10.3@/24",
			leases: map[string]string{"eno2": "10.0.10.9@/32"},
			links:  []string{"10.0.10.2@", "10.0.10.1@"}, monitor: "10.0.10.3@", public: "10.0.10.0/24",
			want: []string{
				"link0 10.0.10.0/24 mtu 1500 link0: 10.0.10.22 eno2", "mgmt 10.0.10.0/24 via 10.0.10.1 on vmbr0 mtu 1500 link1: 10.0.10.12 eno1",
				"storage 10.0.10.0/24 mtu 1500 public+cluster: 10.0.10.32 eno3",
			},
		},
		{
			name: "a rack for each node, with routed subnets",
			interfaces: "auto vmbr0;iface vmbr0 inet static;address 10.@.10.5/24;gateway 10.@.10.1;bridge-ports eno1;" +
				"auto eno2;iface eno2 inet static;address 10.@.20.5/24",
			files:   map[string]string{"/etc/hosts": "10.@.10.5 pve@"},
			address: "10.@.10.5", links: []string{"10.@.10.5"}, monitor: "10.@.20.5", public: "10.1.20.0/24, 10.2.20.0/24, 10.3.20.0/24",
			want: []string{
				"mgmt 10.1.10.0/24 via 10.1.10.1 on vmbr0 mtu 1500 link0: 10.2.10.5 unmanaged",
				"storage 10.1.20.0/24 mtu 1500 public+cluster: 10.2.20.5 unmanaged",
			},
		},
		{
			name: "a hosted server: an address with /32, and a VLAN with a small MTU below a bridge with a name of its own",
			interfaces: "auto eno1;iface eno1 inet static;address 198.51.100.@0/32;gateway 198.51.100.1;pointopoint 198.51.100.1;" +
				"auto br-ceph;iface br-ceph inet static;address 10.0.100.@/24;bridge-ports eno1.4000;mtu 1400",
			files:   map[string]string{"/etc/hosts": "198.51.100.@0 pve@"},
			address: "198.51.100.@0", links: []string{"10.0.100.@"}, monitor: "10.0.100.@", public: "10.0.100.0/24",
			want: []string{"mgmt 198.51.100.0/27: 198.51.100.20 unmanaged", "storage 10.0.100.0/24 mtu 1400 link0 public+cluster: 10.0.100.2"},
		},
		{
			name:       "hosted servers whose addresses for corosync are far apart",
			interfaces: installerBridge + "auto eno2;iface eno2 inet static;address @9.51.100.7/32;auto eno3;iface eno3 inet static;address 10.0.100.@/24",
			links:      []string{"@9.51.100.7"}, monitor: "10.0.100.@", public: "10.0.100.0/24",
			want: []string{
				"link0 19.51.100.7/32 link0: 29.51.100.7 unmanaged", "mgmt 10.0.10.0/24 via 10.0.10.1 on vmbr0 mtu 1500: 10.0.10.12 eno1",
				"storage 10.0.100.0/24 mtu 1500 public+cluster: 10.0.100.2 eno3",
			},
		},
		{
			name: "DHCP and both families for the host name, and two addresses in one section",
			interfaces: "auto vmbr0;iface vmbr0 inet dhcp;bridge-ports eno1;iface vmbr0 inet6 static;address fd00:10::@/64;" +
				"auto eno2;iface eno2 inet static;address 10.0.100.@/24;address 10.0.101.@/24",
			files:  map[string]string{"/etc/hosts": "10.0.10.1@ pve@;fd00:10::@ pve@"},
			leases: map[string]string{"vmbr0": "10.0.10.1@/24"},
			links:  []string{"10.0.10.1@"}, monitor: "10.0.100.@", public: "10.0.100.0/24", cluster: "10.0.101.0/24",
			want: []string{
				"ceph-cluster 10.0.101.0/24 mtu 1500 cluster: 10.0.101.2 eno2", "ceph-public 10.0.100.0/24 public: 10.0.100.2 unmanaged",
				"mgmt 10.0.10.0/24 link0: 10.0.10.12 unmanaged",
			},
		},
	}
}

// node returns the network of one node. Its /etc/hosts has only its own name, as the installer leaves it.
func (l layout) node(number int) pvesim.NodeNetwork {
	fill := strings.NewReplacer("@", fmt.Sprint(number), ";", "\n").Replace
	n := pvesim.NodeNetwork{Address: fill("10.0.10.1@"), Monitor: fill(l.monitor), Leases: map[string]string{}}
	if l.address != "" {
		n.Address = fill(l.address)
	}
	n.Files = map[string]string{
		"/etc/network/interfaces": fill("auto lo;iface lo inet loopback;" + l.interfaces + ";"),
		"/etc/hosts":              fill("127.0.0.1 localhost;" + n.Address + " pve@.lab pve@;"),
	}
	for name, text := range l.files {
		n.Files[name] = fill(text + ";")
	}
	for name, address := range l.leases {
		n.Leases[name] = fill(address)
	}
	for _, link := range l.links {
		n.Links = append(n.Links, fill(link))
	}
	return n
}

func (l layout) network() pvesim.Network {
	nodes := []pvesim.NodeNetwork{l.node(1), l.node(2), l.node(3)}
	return pvesim.Network{Nodes: nodes, CephPublic: l.public, CephCluster: l.cluster, Migration: l.migration}
}

// describeNetworks returns a line for each network of a file as import has written it, with the address of the second node.
func describeNetworks(c *spec.Cluster) []string {
	var lines []string
	for _, name := range c.NetworkNames() {
		n := c.Spec.Networks[name]
		line := name + " " + n.CIDR.String()
		add := func(given bool, text string) {
			if given {
				line += " " + text
			}
		}
		add(n.Gateway.IsValid(), "via "+n.Gateway.String())
		add(n.Bridge != "", "on "+n.Bridge)
		add(n.VLAN != 0, fmt.Sprint("vlan ", n.VLAN))
		add(c.Given("spec.networks."+name+".mtu", n.MTU), fmt.Sprint("mtu ", n.MTU))
		if n.CorosyncLink != nil {
			line += fmt.Sprint(" link", *n.CorosyncLink)
		}
		add(n.Ceph != "none", n.Ceph)
		add(n.Migration, "migration")
		nic := c.Spec.Nodes[1].NICs[name]
		line += ": " + nic.Address.String()
		add(nic.Port != "", nic.Port)
		add(nic.Unmanaged, "unmanaged")
		lines = append(lines, line)
	}
	return lines
}

func TestNetworksThatPeopleHaveAreImportedAndNeedNoChange(t *testing.T) {
	testkit.Slow(t)
	w := fourPorts(t)
	apply(t, w)
	for _, l := range layouts() {
		t.Run(l.name, func(t *testing.T) {
			if err := w.Fake.SetNetwork(l.network()); err != nil {
				t.Fatal(err)
			}
			importedIsEmpty(t, w)
			if got := describeNetworks(w.Spec); !slices.Equal(got, l.want) {
				t.Errorf("networks:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(l.want, "\n"))
			}
		})
	}
}

// monitorHosts returns the line mon_host of ceph.conf.
func monitorHosts(t *testing.T, w *World) string {
	t.Helper()
	_, conf, _ := w.Fake.RunCommand(1, "cat /etc/ceph/ceph.conf", "")
	_, rest, _ := strings.Cut(conf, "mon_host = ")
	hosts, _, _ := strings.Cut(rest, "\n")
	return hosts
}

// unmanagedStorage makes the addresses of the file in the storage network unmanaged.
func unmanagedStorage(w *World) {
	storage(func(net *spec.Network, nic *spec.NIC) {
		net.MTU = 0
		*nic = spec.NIC{Address: nic.Address, Unmanaged: true}
	})(&w.Spec.Spec)
}

func TestMonitorsGetTheAddressesOfTheFile(t *testing.T) {
	testkit.Slow(t)
	for _, tt := range []struct {
		layout    layout
		unmanaged bool
	}{
		{layout: layout{
			name: "a second address in the network", interfaces: installerBridge + "auto eno3;iface eno3 inet static;address 10.0.100.@/24;mtu 9000",
		}},
		{layout: layout{
			name: "addresses from FRR, and a floating one", interfaces: installerBridge + meshPorts,
			files:  map[string]string{"/etc/frr/frr.conf": "interface lo;ip address 10.0.100.1@/32"},
			leases: map[string]string{"eno2": "10.0.100.10@/32"},
		}, unmanaged: true},
	} {
		t.Run(tt.layout.name, func(t *testing.T) {
			w := fourPorts(t)
			if err := w.Fake.SetNetwork(tt.layout.network()); err != nil {
				t.Fatal(err)
			}
			if tt.unmanaged {
				unmanagedStorage(w)
			}
			apply(t, w)
			if got, want := monitorHosts(t, w), "10.0.100.11 10.0.100.12 10.0.100.13"; got != want {
				t.Errorf("the monitors are at %q, want %q", got, want)
			}
		})
	}
}

func TestANewMonitorGetsAnAddressOfEachFamily(t *testing.T) {
	testkit.Slow(t)
	w := fourPorts(t)
	w.Spec.Spec.Ceph.Monitors = []string{"pve1"}
	apply(t, w)
	both := layout{
		interfaces: installerBridge + "auto eno2;iface eno2 inet static;address 10.0.100.1@/24;mtu 9000;iface eno2 inet6 static;address fd00::@/64",
		links:      []string{"10.0.10.1@", "10.0.100.1@"}, monitor: "10.0.100.1@", public: "10.0.100.0/24,10.0.200.0/24,fd00::/64",
	}
	network := both.network()
	network.Nodes[2].Leases["eno2"] = "fd00::99/128"
	if err := w.Fake.SetNetwork(network); err != nil {
		t.Fatal(err)
	}
	w.Spec.Spec.Ceph.Monitors = []string{"pve1", "pve2", "pve3"}
	_, err := w.Apply(t.Context(), nil)
	if want := "several addresses in the public network fd00::/64 of Ceph: fd00::3, fd00::99"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %q", err, want)
	}
	if got, want := monitorHosts(t, w), "10.0.100.11 10.0.100.12 fd00::2"; got != want {
		t.Errorf("the monitors are at %q, want %q", got, want)
	}
}

func TestOnlyNewNodesGetAllNamesInTheirHostsFile(t *testing.T) {
	w := fourPorts(t)
	w.Spec.Spec.PVE.Hosts = spec.HostsOfNewNodes
	w.Target = []string{"hosts"}
	if got := planned(t, w); strings.Count(got, "/etc/hosts") != 3 {
		t.Errorf("the plan for new machines:\n%s", got)
	}
}

func TestAQuorumDeviceWithIPv6IsImported(t *testing.T) {
	w := fourPorts(t)
	w.Spec.Spec.Corosync.QDevice = "fd00:10::5"
	w.Target = []string{"hosts", "network", "cluster-create", "join", "qdevice"}
	apply(t, w)
	if text := imported(t, w); !strings.Contains(text, "fd00:10::5") {
		t.Errorf("the quorum device is missing:\n%s", text)
	}
}

// With an API token and no SSH, the addresses that the API does not list come from the monitors, the OSDs and corosync.
func TestImportWithoutSSHUsesTheAddressesOfTheMonitors(t *testing.T) {
	testkit.Slow(t)
	w := fourPorts(t)
	w.Spec.Spec.Ceph.Monitors = []string{"pve1", "pve2"}
	apply(t, w)
	frr := layouts()[1]
	frr.links = frr.links[:1]
	if err := w.Fake.SetNetwork(frr.network()); err != nil {
		t.Fatal(err)
	}
	s, _, _ := newSession(t, w, provision.FormatText)
	targets := nodes.Targets(w.Spec.NodeNames(), s.Nodes)
	for i := range targets {
		targets[i].Shell = nil
	}
	c := spec.FromInventory(nodes.TakeInventory(t.Context(), targets, nodes.Want{}))
	want := spec.NIC{Address: netip.MustParseAddr("10.15.15.52"), Unmanaged: true}
	if got := c.Spec.Nodes[1].NICs["storage"]; got != want {
		t.Errorf("pve2 has %v, want %v", got, want)
	}
	if got := c.Spec.Nodes[2].NICs["storage"].Address.String(); got != "10.15.15.53" {
		t.Errorf("pve3 has %s, want the address of its OSDs", got)
	}

	for _, osd := range w.Fake.OSDs() {
		if osd.Node == "pve3" {
			must(t, w.Fake.CrashOSD(osd.ID, false))
		}
	}
	w.Fake.Advance(time.Minute)
	c = spec.FromInventory(nodes.TakeInventory(t.Context(), targets, nodes.Want{}))
	text, err := spec.Marshal(c)
	if err != nil || !strings.Contains(string(text), "# address of pve3 in 10.15.15.0/24: the API lists none") {
		t.Errorf("%v, the unknown address of pve3 is not listed:\n%s", err, text)
	}
}

func TestANodeWithoutCephDoesNotHideItFromSetup(t *testing.T) {
	w := fourPorts(t)
	findCeph := func() (bool, []string, error) {
		s, _, _ := newSession(t, w, provision.FormatText)
		file := *w.Spec
		file.Spec.Ceph = spec.Ceph{}
		s.Spec = &file
		found, err := s.FindCeph(t.Context())
		return found, file.Spec.Ceph.Monitors, err
	}
	if found, _, err := findCeph(); found || err != nil {
		t.Errorf("before Ceph is installed: %v, %v", found, err)
	}
	w.Spec.Spec.Nodes[0].OSDs = nil
	w.Spec.Spec.Ceph.Monitors = []string{"pve2", "pve3"}
	w.Spec.Spec.Ceph.Managers = w.Spec.Spec.Ceph.Monitors
	w.Target = []string{"hosts", "network", "repositories", "cluster-create", "join", "ceph-install", "ceph-init", "ceph-mons"}
	apply(t, w)
	if found, monitors, err := findCeph(); !found || err != nil || !slices.Equal(monitors, []string{"pve2", "pve3"}) {
		t.Errorf("pve1 has no Ceph: %v, %v, %v", found, monitors, err)
	}
	for _, node := range []int{2, 3} {
		if err := w.Fake.SetServicesDown(node, true); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := findCeph(); err == nil {
		t.Error("only the node without Ceph answers, and there is no error")
	}
}
