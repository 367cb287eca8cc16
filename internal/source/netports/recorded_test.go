package netports

import (
	"os"
	"strings"
	"testing"
)

// recorded returns the interfaces in a file of testdata. TestVMNetwork records these files on a real kernel.
func recorded(t *testing.T, name string) map[string]string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name + ".txt")
	if err != nil {
		t.Fatal(err)
	}

	interfaces := map[string]string{}
	for line := range strings.Lines(string(text)) {
		device, files, _ := strings.Cut(strings.TrimSpace(line), "\t")
		interfaces[device] = files
	}
	return interfaces
}

func TestRecordedNetworks(t *testing.T) {
	for _, tt := range []struct{ recording, holder, want string }{
		{"healthy", "bond0", "bond0[nic1 nic2]; bond0 2/2"},
		{"healthy", "vmbr1.50", "vmbr1.50[nic3 nic4]; bond1 2/2"},
		{"one-cable-out", "bond0", "bond0[nic1 nic2]; bond0 1/2"},
		{"both-cables-out", "bond0", "bond0[nic1 nic2] nic1 has no carrier, nic2 has no carrier; bond0 0/2"},
		{"low-mtu", "vmbr1.50", "vmbr1.50[nic3 nic4]; bond1 has 1500, but vmbr1.50 above it has 9000; bond1 2/2"},
		{"lacp-on-one-port", "vmbr1.50", "vmbr1.50[nic3 nic4]; bond1 1/2"},
		{"min-links", "vmbr1.50", "vmbr1.50[nic3 nic4] bond1 has no carrier, nic4 gets no LACP answer from the switch; bond1 1/2"},
		{"no-lacp", "vmbr1.50", "vmbr1.50[nic3 nic4] lacp; bond1 0/2"},
		{"lacp-standby", "vmbr1.50", "vmbr1.50[nic3 nic4]; bond1 2/2"},
		{"lacp-not-in-sync", "vmbr1.50",
			"vmbr1.50[nic3 nic4] nic3 is not in sync with its LACP partner, nic4 is not in sync with its LACP partner; bond1 0/2"},
		{"openvswitch", "vmbr2", "vmbr2[] openvswitch"},
	} {
		t.Run(tt.recording+" "+tt.holder, func(t *testing.T) {
			s, err := prepare(t, recorded(t, tt.recording), "", tt.holder).Read(cephUse())
			if got := describe(s); err != nil || got != tt.want {
				t.Errorf("got  %s (%v)\nwant %s", got, err, tt.want)
			}
		})
	}
}

func TestOnlyALowerMTUBelowTheAddressIsAFault(t *testing.T) {
	for device, want := range map[string]string{
		"vmbr1.50": "",
		"bond1":    "bond1 has 1500, but vmbr1.50 above it has 9000",
		"nic4":     "nic4 has 1500, but vmbr1.50 above it has 9000",
	} {
		interfaces := recorded(t, "healthy")
		interfaces[device] += "\tmtu=1500"
		s, err := prepare(t, interfaces, "", "vmbr1.50").Read(cephUse())
		if err != nil || !s.Networks[0].MTUCompared || s.Networks[0].MTUFault != want {
			t.Errorf("%s has 1500: %+v (%v), want the fault %q", device, s.Networks, err, want)
		}
	}
}

func TestTheMTUsBelowOpenVSwitchAreUnknown(t *testing.T) {
	s, err := prepare(t, recorded(t, "openvswitch"), "", "vmbr2").Read(cephUse())
	if err != nil || s.Networks[0].MTUCompared {
		t.Errorf("%+v (%v)", s.Networks, err)
	}
}
