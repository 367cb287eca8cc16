package cephconf

import (
	"net/netip"
	"testing"
)

func TestAMonitorIsRemovedFromCephConfInEachForm(t *testing.T) {
	gone := []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("fd00::1")}
	for have, want := range map[string]string{
		"\tmon_host = 10.0.0.1 10.0.0.11 10.0.0.2\n":                                    "\tmon_host = 10.0.0.11 10.0.0.2\n",
		"mon host=10.0.0.2:6789,10.0.0.1:6789 # by hand\n":                              "mon host=10.0.0.2:6789 # by hand\n",
		"mon_host = [v2:10.0.0.1:3300/0,v1:10.0.0.1:6789/0] [v2:10.0.0.2:3300/0]\n":     "mon_host = [v2:10.0.0.2:3300/0]\n",
		"mon_host = [v2:[fd00::1]:3300],fd00:0::1 [fd00::1]:6789 [fd00::1] fd00::11\n":  "mon_host = fd00::11\n",
		"mon_host = 10.0.0.1 10.0.0.2 ; was 10.0.0.3\n":                                 "mon_host = 10.0.0.2 ; was 10.0.0.3\n",
		"mon_host = 10.0.0.2\\;10.0.0.1\\;10.0.0.3 ; by hand\n":                         "mon_host = 10.0.0.2 10.0.0.3 ; by hand\n",
		"mon_host = 10.0.0.2,  mon.example\n":                                           "mon_host = 10.0.0.2,  mon.example\n",
		"[mon.pve1]\n\tpublic_addr = 10.0.0.1\n\n[mon.pve10]\n\tx = 1\n[mds.pve1]\ny=1": "[mon.pve10]\n\tx = 1\n",
	} {
		if got := Without(have, []string{"mon.pve1", "mds.pve1"}, gone); got != want {
			t.Errorf("%q became %q, want %q", have, got, want)
		}
	}
}
