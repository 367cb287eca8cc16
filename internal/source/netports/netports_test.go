package netports

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The files of the kinds of interfaces, as in /sys/class/net. A name without a value is a folder or a link.
const (
	card   = "device flags=0x1003 type=1 mtu=9000 carrier=1 carrier_changes=2 speed=10000 statistics/rx_crc_errors=7"
	dark   = card + " carrier=0 speed=-1"
	bond   = "bonding flags=0x1403 type=1 mtu=9000"
	bridge = "bridge flags=0x1003 type=1 mtu=9000"
	other  = "flags=0x1003 type=1 mtu=9000 ifindex=9 iflink=9 carrier=1"
)

var cephAddress = netip.MustParseAddr("10.0.2.2")

// prepare returns a Reader of a prepared sysfs tree, in which some interfaces have cephAddress.
func prepare(t *testing.T, interfaces map[string]string, config string, holders ...string) Reader {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("package procfs reads sysfs only on Linux")
	}
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for device, files := range interfaces {
		separator := " "
		if strings.Contains(files, "\t") { // a recording, whose values can have spaces
			separator = "\t"
		}
		for file := range strings.SplitSeq(files, separator) {
			name, value, hasValue := strings.Cut(file, "=")
			if !hasValue {
				name += "/uevent"
			}
			write(filepath.Join(dir, "class/net", device, name), value)
		}
	}
	write(filepath.Join(dir, "interfaces"), "source interfaces.d/*")
	write(filepath.Join(dir, "interfaces.d/own"), config)
	return Reader{
		Sys: dir, Interfaces: filepath.Join(dir, "interfaces"),
		HasAltName: func(name string) bool { return name == "enp1s0f0" },
		Addresses: func() (all []Address, _ error) {
			for _, device := range holders {
				all = append(all, Address{Device: device, Addr: cephAddress})
			}
			return all, nil
		},
	}
}

func cephUse() []Use {
	return []Use{{Name: "ceph", Prefixes: []netip.Prefix{netip.MustParsePrefix("10.0.2.0/24")}}}
}

func describe(s Snapshot) string {
	var parts []string
	for _, n := range s.Networks {
		parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s%v %s%s", n.Device, n.Ports, n.Unknown, n.Fault)))
	}
	for _, n := range s.Networks {
		if n.MTUFault != "" {
			parts = append(parts, n.MTUFault)
		}
	}
	for _, b := range s.Bonds {
		parts = append(parts, fmt.Sprintf("%s %d/%d", b.Name, b.Active, b.Ports))
	}
	for _, m := range s.Missing {
		parts = append(parts, fmt.Sprintf("missing %s of %q", m.Name, m.Of))
	}
	return strings.Join(parts, "; ")
}

func TestAnAddressIsFollowedToItsPorts(t *testing.T) {
	type tree = map[string]string
	stack := func(first, second string) tree {
		return tree{
			"vmbr0.50": other + " lower_vmbr0", "vmbr0": bridge + " lower_bond0 lower_tap100i0 lower_fwpr101p0", "tap100i0": other,
			"bond0": bond + " lower_eno1 lower_eno2", "eno1": first, "eno2": second, "eno3": dark,
		}
	}
	const renamed = "auto vmbr0\niface vmbr0 inet static\n\taddress 10.0.2.2/24\n\tbridge-ports enp3s0\n"
	for _, tt := range []struct {
		name    string
		tree    tree
		config  string
		holders string
		want    string
	}{
		{"the ports of guests keep the carrier of a bridge", stack(dark, card+" flags=0x1002"), "", "vmbr0",
			"vmbr0[eno1 eno2] eno1 has no carrier, eno2 is switched off; bond0 0/2"},
		{"the bond has given up a port", stack(dark, card+" bonding_slave/mii_status=down"), "", "bond0",
			"bond0[eno1 eno2] eno1 has no carrier, eno2 does not work in bond0; bond0 0/2"},
		{"a VLAN is switched off", tree{"vlan5": other + " flags=0x1002 lower_eno1", "eno1": card}, "", "vlan5", "vlan5[eno1] vlan5 is switched off"},
		{"a mesh has the address on two ports", tree{"eno1": card, "eno2": dark}, "", "eno1 eno2", "eno1[eno1 eno2]"},
		{"a mesh has the address on lo", tree{"lo": "flags=0x9 type=772 mtu=65536"}, "", "lo", "lo[] routed"},
		{"a mesh has the address on a dummy", tree{"dummy0": other + " flags=0x83"}, "", "dummy0", "dummy0[] routed"},
		{"Open vSwitch", tree{"ceph0": other, "ovs-system": other, "eno1": card},
			"auto vmbr0\niface vmbr0 inet manual\n ovs_type OVSBridge\n ovs_ports bond0 ceph0\niface bond0 inet manual\n ovs_bonds eno1 eno2\n" +
				"iface ceph0 inet static\n ovs_type OVSIntPort", "ceph0", `ceph0[] openvswitch; missing eno2 of "bond0"`},
		{"a port has a lower MTU than its bridge", tree{"vmbr0": bridge + " lower_eno1", "eno1": card + " mtu=1500"}, "", "vmbr0",
			"vmbr0[eno1]; eno1 has 1500, but vmbr0 above it has 9000"},
		{"the MTUs of a guest and of a spare port do not count", tree{"vmbr0": bridge + " lower_eno1 lower_eno2 lower_tap100i0",
			"eno1": card, "eno2": dark + " mtu=1500", "tap100i0": other + " mtu=1500"}, "", "vmbr0", "vmbr0[eno1 eno2]"},
		{"each port of a mesh has its own MTU", tree{"eno1": card, "eno2": card + " mtu=1500"}, "", "eno1 eno2", "eno1[eno1 eno2]"},
		{"a VRF does not send with its MTU", tree{"red": other + " flags=0x481 mtu=65575 lower_eno1", "eno1": card}, "", "red", "red[eno1]"},
		{"a VNet", tree{"vnet": bridge + " lower_ln_vnet", "ln_vnet": other}, "", "vnet", "vnet[] virtual"},
		{"sysfs is of another namespace", tree{}, "", "eth0", "eth0[] unreadable"},
		{"a driver does not report its carrier", tree{"eno1": "device flags=0x1003"}, "", "eno1", "eno1[eno1] unreadable"},
		{"a new card has renamed the port of a bridge", tree{"vmbr0": bridge, "enp4s0": card}, renamed, "vmbr0",
			`vmbr0[] enp3s0 does not exist; missing enp3s0 of "vmbr0"`},
		{"the bridge has not got its address then", tree{"enp4s0": card}, renamed, "", `[] enp3s0 does not exist; missing enp3s0 of "vmbr0"`},
		{"the address was removed", tree{"vmbr0": bridge, "enp3s0": card}, renamed, "", "[] no interface has the address 10.0.2.2"},
		{"a bridge of guests names a port with a new name", tree{"eno1": card},
			"auto vmbr1 vmbr2 vmbr3\niface vmbr1\n bridge_ports eno1 \\\n eno9.7 enp1s0f0 # eno8\niface vmbr2\n bridge-ports none\n" +
				"iface vmbr3\n bridge-ports regex eth.* glob swp1-4\niface unused\n bridge-ports eno7\nauto eno6\niface eno6 inet manual", "",
			`missing eno9 of "eno9.7"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, err := prepare(t, tt.tree, tt.config, strings.Fields(tt.holders)...).Read(cephUse())
			if got := describe(s); err != nil || got != tt.want {
				t.Errorf("got  %s (%v)\nwant %s", got, err, tt.want)
			}
		})
	}
}

func TestANetworkNamesThePortsThatItLacks(t *testing.T) {
	const renamed = "auto vmbr0 vmbr1\niface vmbr0 inet static\n address 10.0.2.2/24\n bridge-ports enp3s0\niface vmbr1\n bridge-ports eno9\n"
	for _, holders := range [][]string{{"vmbr0"}, nil} { // without its port, a bridge may not get its address
		s, err := prepare(t, map[string]string{"vmbr0": bridge}, renamed, holders...).Read(cephUse())
		if err != nil || len(s.Networks) != 1 || !slices.Equal(s.Networks[0].Missing, []string{"enp3s0"}) {
			t.Errorf("address on %v: %+v (%v)", holders, s.Networks, err)
		}
	}
}

func TestAPortOfTwoNetworksIsReadOnceAndHasNoValueThatItsDriverLacks(t *testing.T) {
	r := prepare(t, map[string]string{"bond0": bond + " lower_eno1 lower_eno2", "eno1": card, "eno2": dark}, "", "bond0")
	s, err := r.Read(append(cephUse(), Use{Name: "corosync0", Address: cephAddress}))
	n := func(v int64) *int64 { return &v }
	want := []Port{
		{Name: "eno1", Bond: "bond0", Carrier: n(1), CarrierChanges: n(2), Speed: n(10000), MTU: n(9000), CRCErrors: n(7)},
		{Name: "eno2", Bond: "bond0", Fault: "eno2 has no carrier", Carrier: n(0), CarrierChanges: n(2), MTU: n(9000), CRCErrors: n(7)},
	}
	if diff := cmp.Diff(want, s.Ports); err != nil || diff != "" || len(s.Bonds) != 1 || len(s.Networks) != 2 {
		t.Errorf("%v, %s\n%s", err, describe(s), diff)
	}
}

func TestAMeshHasNotTheMTUOfItsLoopbackInterface(t *testing.T) {
	s, err := prepare(t, map[string]string{"lo": "flags=0x9 type=772 mtu=65536", "nic0": card}, "", "lo", "nic0").Read(cephUse())
	if err != nil || describe(s) != "lo[nic0]" || s.Networks[0].MTU != 0 {
		t.Errorf("%+v (%v)", s.Networks, err)
	}
}

func TestOnlyThePortsOfAMeshAreDirect(t *testing.T) {
	for _, tt := range []struct {
		mode    string
		holders []string
		want    bool
	}{
		{"broadcast", []string{"bond0"}, true},
		{"active-backup", []string{"bond0"}, false},
		{"", []string{"eno1", "eno2"}, true},
		{"", []string{"eno1"}, false},
	} {
		all := map[string]string{"bond0": bond + " lower_eno1 lower_eno2 bonding/mode=" + tt.mode, "eno1": card, "eno2": card}
		s, err := prepare(t, all, "", tt.holders...).Read(cephUse())
		if err != nil || len(s.Ports) == 0 || s.Ports[0].Direct != tt.want {
			t.Errorf("mode %q, address on %v: %+v (%v), want Direct %t", tt.mode, tt.holders, s.Ports, err, tt.want)
		}
	}
}

func TestTheKernelHasItsLoopbackInterface(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	all, err := kernelAddresses()
	if _, devices := (Use{Address: netip.MustParseAddr("127.0.0.1")}).Find(all); err != nil || fmt.Sprint(devices) != "[lo]" {
		t.Errorf("127.0.0.1 is on %v (%v)", devices, err)
	}
	if !kernelHasName("lo") || kernelHasName("no-such-port") {
		t.Error("the kernel's names are wrong")
	}
}

func TestAnyConfigurationHasOnlyPortsWithPlainNames(t *testing.T) {
	words := strings.Fields(`auto iface bridge-ports bond-slaves bond-master ovs_ports address a b a.1 a.1.2 a:0 ../x regex none # \ 10.0.2.2/24 . ""`)
	r := rand.New(rand.NewPCG(1, 2))
	found := 0
	for range 2000 {
		var text strings.Builder
		for range 60 {
			text.WriteString(words[r.IntN(len(words))] + []string{" ", " ", "\n"}[r.IntN(3)])
		}
		c := config{}
		c.parse(text.String())
		for name := range c {
			for _, p := range c.ports(name) {
				if found++; p.Of != "" && !portName.MatchString(p.Name) && c[p.Of] != nil && c[p.Of].lower != nil {
					t.Fatalf("port %q in:\n%s", p.Name, &text)
				}
			}
		}
	}
	if found == 0 {
		t.Error("no configuration has a port")
	}
}

func TestOnlyTheActiveAggregatorCarriesTraffic(t *testing.T) {
	const (
		inUse      = card + " bonding_slave/ad_actor_oper_port_state=61"
		waiting    = card + " bonding_slave/ad_actor_oper_port_state=13"
		unanswered = card + " bonding_slave/ad_actor_oper_port_state=69"
		notInSync  = "bond0[eno1 eno2] eno1 is not in sync with its LACP partner"
	)
	for _, tt := range []struct{ name, active, second, want string }{
		{"in use, with a standby", inUse, waiting, "bond0[eno1 eno2]; bond0 2/2"},
		{"not in sync, with a standby", waiting, waiting, notInSync + "; bond0 1/2"},
		{"not in sync, and no answer on the second port", waiting, unanswered,
			notInSync + ", eno2 gets no LACP answer from the switch; bond0 0/2"},
		{"no answer, and no cable in the second port", unanswered, dark, "bond0[eno1 eno2] lacp; bond0 0/2"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s, err := prepare(t, map[string]string{
				"bond0": bond + " carrier=1 lower_eno1 lower_eno2 bonding/ad_aggregator=1",
				"eno1":  tt.active + " bonding_slave/ad_aggregator_id=1",
				"eno2":  tt.second + " bonding_slave/ad_aggregator_id=2",
			}, "", "bond0").Read(cephUse())
			if got := describe(s); err != nil || got != tt.want {
				t.Errorf("got  %s (%v)\nwant %s", got, err, tt.want)
			}
		})
	}
}

func TestASparePortCausesNoMTUFaultWhenTheUplinkFails(t *testing.T) {
	for _, tt := range []struct {
		uplinkMTU string
		wantFault bool
	}{{"9000", false}, {"1500", true}} {
		s, err := prepare(t, map[string]string{
			"vmbr0.5": other + " lower_vmbr0",
			"vmbr0":   bridge + " lower_eno1 lower_eno2",
			"eno1":    dark + " mtu=" + tt.uplinkMTU,
			"eno2":    dark + " mtu=1500",
		}, "", "vmbr0.5").Read(cephUse())
		// If the MTUs of the ports differ, it is unknown which one counts.
		if n := s.Networks[0]; err != nil || n.MTUCompared != tt.wantFault || (n.MTUFault != "") != tt.wantFault {
			t.Errorf("the uplink has %s: %+v (%v)", tt.uplinkMTU, n, err)
		}
	}
}
