package provisionproof

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A subnet is a range with an address for each of three nodes.
type subnet struct {
	cidr      string // as an option of Ceph: it can be a list
	addresses [3]netip.Addr
	bits      int // on the interfaces
	mtu       int
}

// randomSubnet returns subnet number n. It can be the range of subnet 0 with other addresses, or a subnet for each node.
func randomSubnet(r *rand.Rand, n int) subnet {
	format := "10.%d.%d.%d"
	s := subnet{bits: 24, mtu: pick(r, 1500, 1500, 9000, 1400)}
	wide, single := 8, 32
	if r.IntN(3) == 0 {
		format = "fd00:%d:%d::%d"
		s.bits = 64
		wide, single = 16, 128
	}
	third := pick(r, n, n, 0)
	if third == 0 { // one segment has one MTU
		s.mtu = 1500
	}
	routed := r.IntN(5) == 0
	var list []string
	for node := range 3 {
		rack := 0
		if routed {
			rack = node
		}
		s.addresses[node] = netip.MustParseAddr(fmt.Sprintf(format, rack, third, 10*n+node+11))
		list = append(list, netip.PrefixFrom(s.addresses[node], s.bits).String())
	}
	s.cidr = pick(r, list[0], netip.MustParsePrefix(list[0]).Masked().String())
	if routed {
		s.cidr = pick(r, strings.Join(list, ","), netip.PrefixFrom(s.addresses[0], wide).Masked().String())
	}
	if routed || r.IntN(5) == 0 {
		s.mtu = 1500
		s.bits = pick(r, s.bits, single)
	}
	return s
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// attachments are ways to give a node an address. N is the number of the subnet, and the text after | is in another file.
func attachments() []string {
	const plain = "iface NAME FAMILY static;address CIDR;mtu MTU;GATEWAY"
	named := func(name string) string { return "auto " + name + ";" + strings.Replace(plain, "NAME", name, 1) }
	return []string{
		named("enpN"),
		"auto enpN;iface enpN;address CIDR;mtu MTU",
		"iface enpN inet manual;mtu MTU;" + named("vmbrN") + "bridge-ports enpN",
		"iface enpN inet manual;" + named("vmbrN") + "bridge-ports enpN",
		"iface enpN inet manual;" + named("br-N") + "bridge-ports enpN.7",
		"iface enpN inet manual;iface enqN inet manual;" + named("bondN") + "bond-slaves enpN enqN",
		"iface enpN inet manual;mtu MTU;" + named("enpN.5"),
		"iface enpN inet manual;" + named("vlanN") + "vlan-raw-device enpN",
		"iface enpN inet manual;ovs_type OVSPort;" + named("vmbrN") + "ovs_type OVSBridge;ovs_ports enpN",
		named("intN") + "ovs_type OVSIntPort;ovs_bridge vmbr9",
		named("enpN") + named("enqN"),
		named("enpN:0"),
		"auto enpN;iface enpN FAMILY static;address CIDR;address SPARE;mtu MTU",
		"auto enpN;iface enpN FAMILY manual;mtu MTU;post-up ip address add CIDR dev enpN",
		"iface enpN inet manual;iface enqN inet manual;auto bondN;iface bondN inet manual;bond-slaves enpN enqN;bond-mode 802.3ad;" +
			named("vmbrN") + "bridge-ports bondN.7",
		"iface enpN inet manual;iface enqN inet manual;auto bondN;iface bondN inet manual;bond-slaves enpN enqN;bond-primary enpN;" +
			"auto vmbrN;iface vmbrN inet manual;bridge-ports bondN;bridge-vlan-aware yes;mtu MTU;" + named("vmbrN.7"),
		"iface enpN inet manual;" + named("vmbrN") + "bridge-ports enpN.7 enqN;bridge-vlan-aware yes",
		"|" + named("vnetN"),
	}
}

// randomNetwork returns a network with which a cluster works. The nodes are connected alike, or each in its own way.
func randomNetwork(r *rand.Rand) pvesim.Network {
	var subnets []subnet
	files := [3]struct{ main, included string }{}
	for n := range 1 + r.IntN(4) {
		s := randomSubnet(r, n)
		subnets = append(subnets, s)
		way := pick(r, attachments()...)
		mixed := r.IntN(4) == 0
		withGateway := r.IntN(2) == 0
		for node, a := range s.addresses {
			if mixed {
				way = pick(r, attachments()...)
			}
			family, spare := "inet", fmt.Sprintf("172.16.%d.%d/24", n, node+1)
			if a.Is6() {
				family, spare = "inet6", fmt.Sprintf("fdff:%d::%d/64", n, node+1)
			}
			gateway := ""
			if withGateway {
				gateway = "gateway " + netip.PrefixFrom(a, s.bits).Masked().Addr().Next().String() + ";"
			}
			text := strings.NewReplacer("FAMILY", family, "CIDR", netip.PrefixFrom(a, s.bits).String(), "SPARE", spare,
				"MTU", fmt.Sprint(s.mtu), "GATEWAY", gateway, "N", fmt.Sprint(n)).Replace(way)
			main, included, _ := strings.Cut(text, "|")
			files[node].main += main + ";"
			files[node].included += included + ";"
		}
	}
	public := pick(r, subnets...)
	migration, _, _ := strings.Cut(pick(r, subnets...).cidr, ",")
	network := pvesim.Network{CephPublic: public.cidr, CephCluster: pick(r, "", pick(r, subnets...).cidr), Migration: pick(r, "", migration)}
	links := r.Perm(len(subnets))[:1+r.IntN(len(subnets))]
	for node, f := range files {
		l := layout{
			interfaces: f.main + includeFiles, files: map[string]string{"/etc/network/interfaces.d/more": f.included},
			address: subnets[0].addresses[node].String(), monitor: public.addresses[node].String(),
		}
		for _, n := range links {
			l.links = append(l.links, subnets[n].addresses[node].String())
		}
		network.Nodes = append(network.Nodes, l.node(node+1))
	}
	return network
}

func TestAnyNetworkThatWorksIsImportedAndNeedsNoChange(t *testing.T) {
	testkit.Slow(t)
	w := fourPorts(t)
	apply(t, w)
	var seeds []uint64
	for seed := range uint64(300) {
		seeds = append(seeds, seed)
	}
	for _, seed := range testkit.Sample(t, seeds, 10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			network := randomNetwork(rand.New(rand.NewPCG(seed, 0)))
			defer func() {
				if t.Failed() {
					t.Logf("the network: %+v", network)
				}
			}()
			if err := w.Fake.SetNetwork(network); err != nil {
				t.Fatal(err)
			}
			importedIsEmpty(t, w)
			links := w.Spec.Links()
			if len(links) != len(network.Nodes[0].Links) {
				t.Fatalf("the file has the links %v", links)
			}
			for i, n := range w.Spec.Spec.Nodes {
				for _, l := range links {
					if got, want := n.LinkAddress(l).String(), network.Nodes[i].Links[l.Number]; got != want {
						t.Errorf("%s has %s on link %d, want %s", n.Name, got, l.Number, want)
					}
				}
				for name, net := range w.Spec.Spec.Networks {
					got := n.NICs[name].Address
					if strings.Contains(net.Ceph, "public") && got.String() != network.Nodes[i].Monitor || net.Ceph != "none" && !got.IsValid() {
						t.Errorf("%s has %s in network %s of Ceph; its monitor has %s", n.Name, got, name, network.Nodes[i].Monitor)
					}
				}
			}
		})
	}
}
