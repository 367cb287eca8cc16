package spec

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

func TestImportNamesEachPartOfTheNetworkThatTheFileLacks(t *testing.T) {
	f := living()
	network := f.Nodes[0].Network.Or(nil)
	for _, i := range []pve.Interface{
		{Name: "eno3", Kind: "eth", MTU: 9000},
		{Name: "eno4", Kind: "eth", Rest: pve.Settings{"method": "dhcp", "method6": "auto"}},
		{Name: "eno4.7", Kind: "vlan", Rest: pve.Settings{"options": "post-up login --password canary"}},
		{Name: "ovs0", Kind: "OVSBridge"},
		{
			Name: "vmbr1", Kind: "bridge", Ports: pve.List{"eno3"}, VLANAware: pve.Bool{V: true, Known: true},
			Address6: netip.MustParsePrefix("fd00::11/64"), Gateway6: netip.MustParseAddr("fd00::1"),
			Rest: pve.Settings{"bridge_vids": "722 733", "bridge_stp": "off", "bridge_fd": "0", "method6": "static"},
		},
	} {
		network[i.Name] = i
	}
	f.Nodes[0].Host.Addresses = nodes.Is([]netip.Prefix{netip.MustParsePrefix("10.0.10.11/24"), netip.MustParsePrefix("10.255.0.1/32")})

	got := slices.DeleteFunc(FromInventory(f).notes, func(note string) bool { return !strings.HasPrefix(note, "on pve") })
	want := []string{
		"on pve1, settings of eno3: mtu 9000",
		"on pve1, settings of eno4: inet dhcp, inet6 auto",
		"on pve1, settings of eno4.7: VLAN 7 on eno4, further lines such as post-up",
		"on pve1, settings of ovs0: Open vSwitch (OVSBridge)",
		"on pve1, settings of vmbr1: address fd00::11/64, gateway fd00::1, bridge-vids 722 733",
		"on pve1, the address 10.255.0.1/32: Proxmox VE does not list it",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
