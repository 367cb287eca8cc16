package nodes

import (
	"strings"
	"testing"
)

func TestTheDifferenceOfAPendingNetwork(t *testing.T) {
	const active = "iface eno1 inet manual\n\nauto vmbr0\niface vmbr0 inet static\n\taddress 10.0.0.1/24\n\tbridge-ports eno1\n"
	for pending, want := range map[string]string{
		strings.Replace(active, "ports eno1", "ports eno1.10", 1):                      `vmbr0: removes "bridge-ports eno1", adds "bridge-ports eno1.10"`,
		strings.Replace(active, "auto vmbr0\n", "", 1):                                 `vmbr0: removes "auto vmbr0"`,
		strings.Replace(active, "manual\n", "manual\n  mtu  9000\n", 1) + "source x\n": `eno1: adds "mtu 9000"; adds "source x"`,
		"# a comment\n" + active:                                                       "only comments or the order of lines differ",
		"": `eno1: removes "iface eno1 inet manual"; vmbr0: removes "auto vmbr0", removes "iface vmbr0 inet static", ` +
			`removes "address 10.0.0.1/24", removes "bridge-ports eno1"`,
	} {
		if got := interfacesDifference(active, pending); got != want {
			t.Errorf("%q: got %s, want %s", pending, got, want)
		}
	}
}
