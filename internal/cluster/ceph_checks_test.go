package cluster

import "testing"

func TestAHealthCheckIsExplained(t *testing.T) {
	for _, c := range []struct {
		check Check
		want  string
	}{
		{Check{Code: "MON_DOWN", Message: "1/3 mons down, quorum pve1,pve2"}, "1/3 mons down, quorum pve1,pve2"},
		{Check{Code: "MON_DOWN"}, "a monitor is not in quorum"},
		{Check{Code: "MDS_ALL_DOWN", Message: "1 filesystem is offline"}, "CephFS is offline: no metadata server is active (1 filesystem is offline)"},
		{Check{Code: "A_NEW_CHECK"}, "see `ceph health detail`"},
	} {
		if got := c.check.Explanation(); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.check, got, c.want)
		}
	}
}
