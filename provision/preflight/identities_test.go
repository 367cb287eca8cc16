package preflight

import (
	"net/netip"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/spec"
)

func TestAnIdentityThatIsInUseStopsApply(t *testing.T) {
	const ownMAC, otherMAC = "BC:24:11:00:00:01", "BC:24:11:00:00:02"
	add := func(name string, card spec.Interface, address string) func(*spec.Spec) {
		return func(s *spec.Spec) {
			card.Bridge = "vmbr0"
			ci := &spec.CloudInit{Address: address, Gateway: netip.MustParseAddr("10.0.10.1")}
			s.Guests = append(s.Guests, spec.Guest{VMID: 110, Name: name, Node: "pve1", Net: []spec.Interface{card}, CloudInit: ci})
		}
	}
	for _, tt := range []struct {
		name string
		edit func(*spec.Spec)
		want string
	}{
		{"nothing", func(*spec.Spec) {}, ""},
		{"a free address", add("new", spec.Interface{MAC: "BC:24:11:00:00:09"}, "10.0.10.99/24"), ""},
		{"the MAC of an entry", add("new", spec.Interface{MAC: ownMAC}, ""), "error"},
		{"the MAC of a container", add("new", spec.Interface{MAC: otherMAC}, ""), "error"},
		{"the MAC of a template", add("new", spec.Interface{MAC: "BC:24:11:00:00:03"}, ""), ""},
		{"a MAC that its VM gives up", func(s *spec.Spec) {
			s.Guests[0].Net[0].MAC = "BC:24:11:00:00:09"
			add("new", spec.Interface{MAC: ownMAC}, "")(s)
		}, ""},
		{"one MAC on two cards", func(s *spec.Spec) { s.Guests[0].Net = append(s.Guests[0].Net, s.Guests[0].Net[0]) }, "error"},
		{"the address of a VM", add("new", spec.Interface{}, "10.0.10.60/24"), "error"},
		{"that address in another VLAN", add("new", spec.Interface{VLAN: 30}, "10.0.10.60/24"), ""},
		{"the IPv6 address of a container", add("new", spec.Interface{}, "FD00:0::61/64"), "error"},
		{"the address of a node", add("new", spec.Interface{}, "10.0.10.12/24"), "error"},
		{"the address of a NAS", add("new", spec.Interface{}, "10.0.10.50/24"), "error"},
		{"the address of the quorum device", add("new", spec.Interface{}, "10.0.10.5/24"), "error"},
		{"a node with the address of a VM", func(s *spec.Spec) { s.Nodes[2].Management = netip.MustParseAddr("10.0.10.60") }, "error"},
		{"the name of a container", add("Mail", spec.Interface{}, ""), "warning"},
	} {
		c, f := built(t)
		c.Spec.Guests[0].Net = []spec.Interface{{Bridge: "vmbr0", MAC: ownMAC}}
		f.Guests = nodes.Is([]pve.Guest{
			{VMID: 100, Name: "dns", Kind: pve.KindVM}, {VMID: 101, Name: "mail", Kind: pve.KindContainer}, {VMID: 102, Kind: pve.KindVM, Template: true},
		})
		f.GuestConfigs = nodes.Is(map[int]pve.Settings{
			100: {"net0": "virtio=" + ownMAC + ",bridge=vmbr0", "ipconfig0": "ip=10.0.10.60/24"},
			101: {"net0": "name=eth0,bridge=vmbr0,hwaddr=" + otherMAC + ",ip=dhcp,ip6=fd00::61/64"},
			102: {"net0": "virtio=BC:24:11:00:00:03,bridge=vmbr0"},
		})
		f.Storages = nodes.Is([]pve.Storage{{ID: "nas", Type: "nfs", Server: "10.0.10.50"}})
		f.QDevice = nodes.Is(pve.Settings{"QNetd host": "10.0.10.5:5403"})

		tt.edit(&c.Spec)
		if got := worst(t, "GuestAddresses", c, f); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}
