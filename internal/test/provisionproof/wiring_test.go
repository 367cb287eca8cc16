package provisionproof

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

func applyFile(ctx context.Context, s *provision.Session) (int, error) { return s.Apply(ctx, nil) }

func verifyFile(ctx context.Context, s *provision.Session) (int, error) { return s.Verify(ctx, nil) }

func parseFile(t *testing.T, text string) *spec.Cluster {
	t.Helper()
	c, err := spec.Parse("cluster.yaml", []byte(text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return c
}

func readClusterFile(t *testing.T, path string) *spec.Cluster {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return parseFile(t, string(text))
}

// cabledMachines are new installations with the cards that a file names. The installer has used the first card of the management network.
func cabledMachines(t *testing.T, c *spec.Cluster, more ...func(*pvesim.Options)) *World {
	t.Helper()
	cable := func(o *pvesim.Options) {
		o.Real = 0
		for i, n := range c.Spec.Nodes {
			all := c.Wiring(n)
			for _, top := range slices.Concat([]string{all.Holding(n.Management)}, all.Names()) {
				for _, name := range all.Stack(top) {
					card := pvesim.NIC{Name: name}
					if all[name].Kind == "" && !strings.Contains(name, ".") && !slices.Contains(o.Machines[i].NICs, card) {
						o.Machines[i].NICs = append(o.Machines[i].NICs, card)
					}
				}
			}
		}
	}

	w, err := NewWorld(c, pvesim.V93, append(more, cable)...)
	must(t, err)
	t.Cleanup(w.Fake.Close)
	return w
}

// sections returns /etc/network/interfaces of a node with a line for each section. It leaves out lo, unused cards, and what each bridge
// and bond has.
func sections(t *testing.T, w *World, node int) []string {
	t.Helper()
	text, _, _ := w.Fake.FileOf(node, "/etc/network/interfaces")
	usual := regexp.MustCompile(`auto \S+\s+|iface | inet (static|manual)|bridge-stp off|bridge-fd 0|bond-miimon 100|bridge-vids 2-4094`)

	var lines []string
	for section := range strings.SplitSeq(text, "\n\n") {
		words := strings.Fields(usual.ReplaceAllString(section, " "))
		if len(words) < 2 || words[0] == "lo" {
			continue
		}

		line := words[0] + ": " + strings.Join(words[1:], " ")
		if isCard := strings.HasPrefix(words[0], "en") && len(words) == 3; !isCard && !strings.HasPrefix(section, "auto ") {
			line += " (not started)"
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return lines
}

func wantSections(t *testing.T, w *World, node int, want ...string) {
	t.Helper()
	if got := sections(t, w, node); !slices.Equal(got, want) {
		t.Errorf("node %d has\n%s\nwant\n%s", node, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// wiredClusters returns the interfaces of the first node after apply, by the path of the cluster file.
func wiredClusters() map[string][]string {
	const installers = "vmbr0: address 10.0.10.11/24 gateway 10.0.10.1 bridge-ports eno1"
	return map[string][]string{
		"../../../examples/bonds.yaml": {
			"bond0: bond-slaves eno1 eno2 bond-mode active-backup bond-primary eno1",
			"bond1.20: address 10.0.20.11/24 mtu 9000",
			"bond1.21: address 10.0.21.11/24 mtu 1500",
			"bond1: bond-slaves ens1f0 ens1f1 bond-mode 802.3ad bond-xmit-hash-policy layer3+4 mtu 9000",
			"ens1f0: mtu 9000",
			"ens1f1: mtu 9000",
			"vmbr0.10: address 10.0.10.11/24 gateway 10.0.10.1",
			"vmbr0: bridge-ports bond0 bridge-vlan-aware yes",
		},
		"testdata/clusters/three-bridges.yaml": {
			"ens1f0: mtu 9000",
			"ens1f1: mtu 9000",
			"vmbr0.9: address 10.0.9.11/24",
			installers + " bridge-vlan-aware yes",
			"vmbr1: address 10.0.5.11/24 bridge-ports ens1f0 mtu 9000",
			"vmbr2: address 10.0.7.11/24 bridge-ports ens1f1 mtu 9000",
		},
		"testdata/clusters/node-on-a-vlan.yaml": {
			"ens1f0.70: address 10.0.7.11/24 mtu 9000",
			"ens1f0: mtu 9000",
			"vmbr0.20: address 10.0.10.11/24 gateway 10.0.10.1",
			"vmbr0: bridge-ports eno1 bridge-vlan-aware yes",
		},
		"testdata/clusters/bonds-and-vlans.yaml": {
			"bond0: bond-slaves eno1 eno2 bond-mode active-backup",
			"bond1: bond-slaves ens1f0 ens1f1 bond-mode 802.3ad bond-xmit-hash-policy layer2+3 mtu 9000",
			"ens1f0: mtu 9000",
			"ens1f1: mtu 9000",
			"vmbr0: address 10.0.10.11/24 gateway 10.0.10.1 bridge-ports bond0",
			"vmbr1.150: mtu 9000",
			"vmbr1.200: mtu 9000",
			"vmbr150: address 10.0.150.11/24 bridge-ports vmbr1.150 mtu 9000",
			"vmbr1: bridge-ports bond1 bridge-vlan-aware yes mtu 9000",
			"vmbr200: address 10.0.200.11/24 bridge-ports vmbr1.200 mtu 9000",
		},
		"testdata/clusters/firewall.yaml": {installers, "vmbr1: bridge-ports eno2"},
		"testdata/clusters/mesh.yaml": {
			"bond0: address 10.15.15.11/24 bond-slaves eno2 eno3 bond-mode broadcast mtu 9000",
			"eno2: mtu 9000",
			"eno3: mtu 9000",
			installers,
		},
	}
}

func TestClustersWithBondsAndBridgesAreBuiltFromTheirFiles(t *testing.T) {
	testkit.Slow(t)
	for path, want := range wiredClusters() {
		t.Run(strings.TrimPrefix(path, "../../../"), func(t *testing.T) {
			t.Parallel()
			w := machinesOfFile(t, path)
			file := w.Spec
			expect(t, w, applyChecked, operation.ExitOK)
			wantSections(t, w, 1, want...)
			expect(t, w, applyChecked, operation.ExitOK, "Nothing to change")

			wantImport(t, w)
			importedIsEmpty(t, w)

			// The import builds the same on other machines. It also writes an MTU of 1500 that the file has left out.
			rebuilt := cabledMachines(t, file)
			rebuilt.Spec = w.Spec
			rebuilt.Target = []string{"network"}
			apply(t, rebuilt)
			for node := range file.Spec.Nodes {
				plain := func(w *World) string {
					return strings.ReplaceAll(strings.Join(sections(t, w, node+1), "\n"), " mtu 1500", "")
				}
				if plain(rebuilt) != plain(w) {
					t.Errorf("the import builds\n%s\nin place of\n%s", plain(rebuilt), plain(w))
				}
			}
		})
	}
}

// wiredFile returns a file of three nodes with the same bonds, bridges and ports. In node, @ is the number of the node.
func wiredFile(t *testing.T, networks, node string) *spec.Cluster {
	t.Helper()
	text := "apiVersion: quorate/v1\nkind: Cluster\nmetadata: {name: wired}\nspec:\n  access: {api: {password: {env: PVE_ROOT_PASSWORD}}}\n" +
		"  networks: {" + networks + "}\n  nodes:\n"
	for i := 1; i <= 3; i++ {
		text += strings.ReplaceAll("    - {name: pve@, management: 10.0.10.1@, "+node+"}\n", "@", fmt.Sprint(i))
	}
	return parseFile(t, text)
}

// The networks of wiredFile begin with one of these.
const (
	onTheBridge = "mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0}"
	onAVLAN     = "mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, bridge: vmbr0, vlan: 10}"
)

// wiredWorld returns machines with the cards eno1 to eno4, of which only the network is applied. interfaces is as in a layout, or "" for
// the network of the installer.
func wiredWorld(t *testing.T, interfaces, networks, node string) *World {
	t.Helper()
	w, err := NewWorld(wiredFile(t, networks, node), pvesim.V93, func(o *pvesim.Options) {
		o.Real = 0
		for i := range o.Machines {
			o.Machines[i].NICs = []pvesim.NIC{{Name: "eno1"}, {Name: "eno2"}, {Name: "eno3"}, {Name: "eno4"}}
			o.Machines[i].Gateway = "10.0.10.1"
		}
	})
	must(t, err)
	t.Cleanup(w.Fake.Close)

	if interfaces != "" {
		must(t, w.Fake.SetNetwork(layout{interfaces: interfaces}.network()))
	}
	w.Target = []string{"network"}
	return w
}

const (
	managementOnBond = "nics: {mgmt: {address: 10.0.10.1@, port: bond0}"
	handMadeBond     = "auto bond1;iface bond1 inet manual;bond-slaves eno3 eno4;bond-miimon 50;bond-mode 802.3ad;" +
		"bond-xmit-hash-policy layer2+3;bond-lacp-rate fast;"
	taggedPort = "iface eno1 inet manual;auto eno1.10;iface eno1.10 inet manual;" +
		"auto vmbr0;iface vmbr0 inet static;address 10.0.10.1@/24;gateway 10.0.10.1;bridge-ports eno1.10;"
	mgmtAddress = "address 10.0.10.11/24 gateway 10.0.10.1"
)

func TestApplyChangesBondsAndBridges(t *testing.T) {
	testkit.Slow(t)
	const plainManagement = "nics: {mgmt: {address: 10.0.10.1@, port: eno1}"
	const plainBridge = "vmbr0: " + mgmtAddress + " bridge-ports eno1"
	const storage = ", storage: {cidr: 10.0.20.0/24, mtu: 9000}"

	for _, tt := range []struct {
		name, interfaces, networks, node string
		want                             []string
	}{
		{
			name: "the bond replaces a port that is not in it", networks: onTheBridge,
			node: "bonds: {bond0: {ports: [eno3, eno4]}}, " + managementOnBond + "}",
			want: []string{"bond0: bond-slaves eno3 eno4 bond-mode active-backup", "vmbr0: " + mgmtAddress + " bridge-ports bond0"},
		},
		{
			name: "the address moves onto the bond itself", networks: "mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1}",
			node: "bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond + "}",
			want: []string{"bond0: " + mgmtAddress + " bond-slaves eno1 eno2 bond-mode active-backup", "vmbr0: bridge-ports none"},
		},
		{
			name: "a VLAN of the bond becomes the port of a plain bridge", networks: onAVLAN,
			node: "bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond + "}",
			want: []string{"bond0: bond-slaves eno1 eno2 bond-mode active-backup", "vmbr0: " + mgmtAddress + " bridge-ports bond0.10"},
		},
		{
			name: "the address moves onto a VLAN without an entry for the bridge", networks: "mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1, vlan: 10}",
			node: "nics: {mgmt: {address: 10.0.10.1@, port: vmbr0}}",
			want: []string{"vmbr0.10: " + mgmtAddress, "vmbr0: bridge-ports eno1"},
		},
		{
			name: "a bond that was made by hand keeps its options", interfaces: installerBridge + handMadeBond, networks: onTheBridge + storage,
			node: "bonds: {bond1: {ports: [eno2, eno3]}}, " + plainManagement + ", storage: {address: 10.0.20.@, port: bond1}}",
			want: []string{
				"bond1: address 10.0.20.1/24 bond-slaves eno2 eno3 eno4 bond-miimon 50 bond-mode 802.3ad bond-xmit-hash-policy layer2+3 mtu 9000 bond-lacp-rate fast",
				plainBridge,
			},
		},
		{
			name: "the address of Ceph moves from a card onto a bond with it", networks: onTheBridge + storage,
			interfaces: installerBridge + "auto eno2;iface eno2 inet static;address 10.0.20.@/24;mtu 9000",
			node:       "bonds: {bond1: {ports: [eno2, eno3]}}, " + plainManagement + ", storage: {address: 10.0.20.@, port: bond1}}",
			want:       []string{"bond1: address 10.0.20.1/24 bond-slaves eno2 eno3 bond-mode active-backup mtu 9000", "eno2: mtu 9000", "eno3: mtu 9000", plainBridge},
		},
		{
			name: "a smaller MTU reaches the ports of a bond", networks: onTheBridge + ", storage: {cidr: 10.0.20.0/24, mtu: 1500}",
			interfaces: installerBridge + "iface eno2 inet manual;mtu 9000;auto bond1;iface bond1 inet static;address 10.0.20.@/24;bond-slaves eno2 eno3;mtu 9000",
			node:       "bonds: {bond1: {ports: [eno2, eno3]}}, " + plainManagement + ", storage: {address: 10.0.20.@, port: bond1}}",
			want:       []string{"bond1: address 10.0.20.1/24 bond-slaves eno2 eno3 bond-mode balance-rr mtu 1500", "eno2: mtu 1500", plainBridge},
		},
		{
			name: "jumbo frames on one VLAN of a bridge", networks: onAVLAN + ", storage: {cidr: 10.0.20.0/24, bridge: vmbr0, vlan: 20, mtu: 9000}",
			node: "bonds: {bond0: {ports: [eno1, eno2]}}, bridges: {vmbr0: {vlanAware: true}}, " + managementOnBond + ", storage: {address: 10.0.20.@}}",
			want: []string{
				"bond0: bond-slaves eno1 eno2 bond-mode active-backup mtu 9000", "eno1: mtu 9000", "eno2: mtu 9000",
				"vmbr0.10: " + mgmtAddress + " mtu 1500", "vmbr0.20: address 10.0.20.1/24 mtu 9000",
				"vmbr0: bridge-ports bond0 bridge-vlan-aware yes mtu 9000",
			},
		},
		{
			name: "a VLAN moves from a card onto its bond", interfaces: taggedPort, networks: onAVLAN,
			node: "bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond + "}",
			want: []string{"bond0: bond-slaves eno1 eno2 bond-mode active-backup", "vmbr0: " + mgmtAddress + " bridge-ports bond0.10"},
		},
		{
			name: "a VLAN moves from the port onto the bridge", interfaces: taggedPort, networks: onAVLAN,
			node: "bridges: {vmbr0: {vlanAware: true}}, " + plainManagement + "}",
			want: []string{"vmbr0.10: " + mgmtAddress, "vmbr0: bridge-ports eno1 bridge-vlan-aware yes"},
		},
		{
			name: "the VLAN of Ceph moves from the port onto the bridge", networks: onTheBridge + ", storage: {cidr: 10.0.20.0/24, bridge: vmbr0, vlan: 20}",
			interfaces: installerBridge + "auto eno1.20;iface eno1.20 inet static;address 10.0.20.@/24",
			node:       "bridges: {vmbr0: {vlanAware: true}}, " + plainManagement + ", storage: {address: 10.0.20.@}}",
			want:       []string{"vmbr0.20: address 10.0.20.1/24", plainBridge + " bridge-vlan-aware yes"},
		},
		{
			name: "a VLAN keeps its MTU beside a new one with jumbo frames", networks: onTheBridge + ", storage: {cidr: 10.0.20.0/24, vlan: 20, mtu: 9000}",
			interfaces: installerBridge + handMadeBond + "auto bond1.5;iface bond1.5 inet static;address 10.0.5.@/24",
			node:       "bonds: {bond1: {ports: [eno3, eno4]}}, " + plainManagement + ", storage: {address: 10.0.20.@, port: bond1}}",
			want: []string{
				"bond1.20: address 10.0.20.1/24 mtu 9000", "bond1.5: address 10.0.5.1/24 mtu 1500",
				"bond1: bond-slaves eno3 eno4 bond-miimon 50 bond-mode 802.3ad bond-xmit-hash-policy layer2+3 mtu 9000 bond-lacp-rate fast", plainBridge,
			},
		},
		{
			name: "only the bridge names the bond", networks: onTheBridge, node: "bonds: {bond0: {ports: [eno3, eno4]}}, bridges: {vmbr0: {port: bond0}}",
			want: []string{"bond0: bond-slaves eno3 eno4 bond-mode active-backup", "vmbr0: " + mgmtAddress + " bridge-ports bond0"},
		},
		{
			name: "a hash policy that the API would refuse stays", networks: onTheBridge, node: "bonds: {bond1: {ports: [eno2, eno3]}}",
			interfaces: installerBridge + "auto bond1;iface bond1 inet manual;bond-slaves eno3;bond-mode 4;bond-xmit-hash-policy encap3+4",
			want:       []string{"bond1: bond-slaves eno3 eno2 bond-mode 802.3ad bond-xmit-hash-policy encap3+4", plainBridge},
		},
		{
			name: "a port has a larger MTU than its new bond", networks: onTheBridge + storage, interfaces: installerBridge + "iface eno2 inet manual;mtu 9216",
			node: "bonds: {bond1: {ports: [eno2]}}, " + plainManagement + ", storage: {address: 10.0.20.@, port: bond1}}",
			want: []string{"bond1: address 10.0.20.1/24 bond-slaves eno2 bond-mode active-backup mtu 9000", "eno2: mtu 9000", plainBridge},
		},
		{
			name: "a bridge stops being VLAN-aware", interfaces: installerBridge + "bridge-vlan-aware yes", networks: onTheBridge,
			node: "bridges: {vmbr0: {vlanAware: false}}, " + plainManagement + "}",
			want: []string{plainBridge},
		},
		{
			name: "a bridge stays VLAN-aware, and one has no port", interfaces: installerBridge + "bridge-vlan-aware yes;bridge-vids 2-99", networks: onTheBridge,
			node: "bridges: {vmbr0: {}, vmbr5: {}}",
			want: []string{plainBridge + " bridge-vlan-aware yes bridge-vids 2-99", "vmbr5: bridge-ports none"},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := wiredWorld(t, tt.interfaces, tt.networks, tt.node)
			apply(t, w)
			wantSections(t, w, 1, tt.want...)
			if left := planned(t, w); left != "" {
				t.Error(left)
			}
		})
	}
}

func TestThePlanRefusesBondsAndBridgesThatCannotWork(t *testing.T) {
	testkit.Slow(t)
	const (
		onEno23 = "bonds: {bond1: {ports: [eno2, eno3]}}"
		ovs     = "iface eno2 inet manual;ovs_type OVSPort;ovs_bridge vmbr1;auto vmbr1;iface vmbr1 inet manual;ovs_type OVSBridge;ovs_ports eno2"
	)
	for _, tt := range []struct{ name, interfaces, networks, node, want string }{
		{"a card that is missing", "", onTheBridge, "bonds: {bond1: {ports: [eno2, eno9]}}", "the node has no interface eno9; use one of eno1, eno2"},
		{"a bond that the file lacks", "", onTheBridge, managementOnBond + "}", "the node has no interface bond0; add it under bonds:"},
		{"a port with an address", installerBridge + "auto eno2;iface eno2 inet static;address 10.9.0.@/24", onTheBridge, onEno23, "eno2 has the address 10.9.0.1/24"},
		{"a port with DHCP", installerBridge + "auto eno2;iface eno2 inet dhcp", onTheBridge, onEno23, "unmanaged: true"},
		{"a port with a VLAN", installerBridge + "auto eno2.5;iface eno2.5 inet manual", onTheBridge, onEno23, "eno2 has the VLAN eno2.5"},
		{"a port of another bond", installerBridge + handMadeBond, onTheBridge, "bonds: {bond2: {ports: [eno2, eno3]}}", "eno3 is a port of bond1"},
		{"the port of the management bridge", "", onTheBridge, "bonds: {bond0: {ports: [eno1, eno2]}}", "eno1 is a port of vmbr0; write port: bond0"},
		{"a port of Open vSwitch", installerBridge + ovs, onTheBridge, onEno23, "eno2 belongs to Open vSwitch; configure the network by hand, and write unmanaged: true"},
		{"a bridge of Open vSwitch", installerBridge + ovs, onTheBridge, "bridges: {vmbr1: {vlanAware: true}}", "vmbr1 belongs to Open vSwitch; remove it from the bridges"},
		{
			"a move without the gateway", "", "mgmt: {cidr: 10.0.10.0/24, bridge: vmbr0, vlan: 10}",
			"bridges: {vmbr0: {vlanAware: true}}, nics: {mgmt: {address: 10.0.10.1@}}", "add gateway: 10.0.10.1 to network mgmt",
		},
		{"a second address", installerBridge + "address 10.0.10.1@/24;iface eno4 inet static;address 10.8.0.@/24;address 10.9.0.@/24", onTheBridge, onEno23, "would delete 10.8.0.1/24"},
		{
			"a port with an option of its bridge", installerBridge + "bridge-vlan-aware yes;iface eno1 inet manual;bridge-access 5", onTheBridge,
			"bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond + "}", "eno1 has the option bridge-access",
		},
		{"a move without the MTU", installerBridge + "mtu 1400", onAVLAN, ontoLACPAndAVLAN, "add mtu: 1400 to network mgmt"},
		{"a move away from a route", installerBridge + "post-up ip route add 10.9.0.0/24 via 10.0.10.2", onAVLAN, ontoLACPAndAVLAN, "vmbr0 has routes"},
		{"a move away from a short route", installerBridge + "post-up ip -4 r add 10.9.0.0/24 via 10.0.10.2", onAVLAN, ontoLACPAndAVLAN, "vmbr0 has routes"},
		{
			"a VLAN as the port of a VLAN-aware bridge", installerBridge + "bridge-vlan-aware yes", onAVLAN,
			"bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond + "}", "would give its VLANs a second tag",
		},
		{
			"a move that leaves an address without a card", installerBridge + "auto vmbr0.5;iface vmbr0.5 inet static;address 10.0.5.@/24",
			"mgmt: {cidr: 10.0.10.0/24, gateway: 10.0.10.1}", "bonds: {bond0: {ports: [eno1, eno2]}}, " + managementOnBond + "}",
			"vmbr0.5 needs one for the address 10.0.5.1/24",
		},
		{
			"a VLAN of the port that guests use", installerBridge + "auto vmbr10;iface vmbr10 inet manual;bridge-ports eno1.10", onAVLAN,
			"bridges: {vmbr0: {vlanAware: true}}, nics: {mgmt: {address: 10.0.10.1@}}", "eno1.10 would take the packets of vmbr0.10, but it is a port of vmbr10",
		},
		{
			"a VLAN that the bridge filters", installerBridge + "bridge-vlan-aware yes;bridge-vids 2-9 20", onAVLAN,
			"bridges: {vmbr0: {vlanAware: true}}, nics: {mgmt: {address: 10.0.10.1@}}", "vmbr0 carries only the VLANs 2-9 20; add 10",
		},
		{
			"a network on a new bridge without a port", "", onTheBridge + ", storage: {cidr: 10.0.20.0/24, bridge: vmbr1}",
			"bridges: {vmbr1: {}}, nics: {storage: {address: 10.0.20.@}}", "network storage uses it, but it has no port",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := wiredWorld(t, tt.interfaces, tt.networks, tt.node)
			if got := planned(t, w); !strings.Contains(got, tt.want) || strings.Count(got, "forbidden pve1") != 1 {
				t.Errorf("got:\n%s\nwant one refusal with: %s", got, tt.want)
			}
			if _, err := w.Apply(t.Context(), nil); err == nil || len(w.Writes()) > 0 {
				t.Errorf("apply ends with %v, and has sent %v", err, w.Writes())
			}
		})
	}
}

func TestVerifyNoticesABondThatHasLostAPort(t *testing.T) {
	testkit.Slow(t)
	w := cabledMachines(t, readClusterFile(t, "../../../examples/bonds.yaml"))
	expect(t, w, applyFile, operation.ExitOK)

	w.Fake.SetSwitchPort(2, "eno1", pvesim.SwitchPort{NoLink: true})
	w.Fake.SetSwitchPort(3, "ens1f1", pvesim.SwitchPort{NoLACP: true})
	w.Fake.SetSwitchPort(1, "ens1f0", pvesim.SwitchPort{OtherGroup: true})
	byHand(t, w, "PUT /nodes/pve1/network/bond0 type=bond slaves=eno1", "PUT /nodes/pve1/network")
	expect(t, w, verifyFile, operation.ExitVerify,
		"bond0 of pve1 lacks its port eno2", "port eno1 in bond0 of pve2 has no link", "port ens1f1 in bond1 of pve3 gets no LACP answer",
		"port ens1f0 in bond1 of pve1 is in another LACP group")
}
