package nodes

import (
	"slices"
	"testing"
)

func TestTheVLANsOfGuestsDifferFromThoseOfSDN(t *testing.T) {
	links, err := parseLinks(`[
		{"ifname":"eno1","altnames":["nic0"],"flags":["UP","LOWER_UP"],"mtu":1500,"master":"vmbr0","linkinfo":{"info_slave_kind":"bridge"}},
		{"ifname":"eno2","flags":["BROADCAST"],"mtu":1500,"addr_info":[]},
		{"ifname":"vmbr0","flags":["UP"],"linkinfo":{"info_kind":"bridge","info_data":{"bridge_id":"8000.0:0:0:0:0:0"}}},
		{"ifname":"eno1.30","link":"eno1","master":"vmbr0v30","linkinfo":{"info_kind":"vlan","info_data":{"protocol":"802.1Q","id":30}}},
		{"ifname":"tap100i0","master":"vmbr0v30"},
		{"ifname":"tap101i0","master":"fwbr101i0"},
		{"ifname":"fwpr101p0","link":"fwln101i0","master":"vmbr0v30","linkinfo":{"info_kind":"veth"}},
		{"ifname":"eno1.40","link":"eno1","master":"vmbr0v40","linkinfo":{"info_kind":"vlan","info_data":{"protocol":"802.1Q","id":40}}},
		{"ifname":"pr_office","link":"ln_office","master":"vmbr0v40","linkinfo":{"info_kind":"veth"}}]`)
	if err != nil {
		t.Fatal(err)
	}

	if got := links.Guests("vmbr0v30"); !slices.Equal(got, []int{100, 101}) {
		t.Errorf("vmbr0v30 has the guests %v, want 100 and 101", got)
	}
	for name, want := range map[string]bool{"eno1.30": true, "eno1.40": false} {
		if got := links.IsOnlyForGuests(links.Named(name)); got != want {
			t.Errorf("%s is only for guests: %t", name, got)
		}
	}
	for name, want := range map[string]bool{"nic0": true, "eno2": false, "bond0": false} {
		if got := links.IsUsed(name); got != want {
			t.Errorf("%s is used: %t", name, got)
		}
	}
}
