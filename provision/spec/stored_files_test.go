package spec

import (
	// The file has each field of its release, and Parse refuses a key that it does not read.
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestAStoredClusterFileOpensWhole(t *testing.T) {
	c, err := Parse("cluster.yaml", stored.Read(t, "e515c1a/cluster.yaml"))
	if err != nil {
		t.Fatal(err)
	}

	// These values have a unit, a default or several forms, so their meaning could change unnoticed.
	s := c.Spec
	osds := s.Nodes[0].OSDs
	archive := s.Ceph.Pools[1]
	for _, v := range []struct{ got, want string }{
		{fmt.Sprint(len(s.Nodes), len(osds), len(s.Ceph.Pools), len(s.Storage), len(s.Guests), len(s.Backup.Jobs)), "3 3 2 5 1 2"},
		{fmt.Sprintf("%d %d %d", osds[0].DBSize, osds[2].Match.MinSize, osds[2].Match.MaxSize), "42949672960 900000000000 2199023255552"},
		{fmt.Sprintf("%v %v", s.Guests[0].Memory, s.Guests[0].Disks[0].Size), "2048 8G"},
		{fmt.Sprintf("%v %v %v %v %v", archive.Size, archive.MinSize, archive.PGNum, archive.Autoscale, archive.FailureDomain), "3 2 128 off host"},
		{fmt.Sprint(s.Ceph.Config["global"]), "map[mon_allow_pool_delete:false osd_pool_default_ratio:0.5]"},
		{fmt.Sprint(s.Networks["storage"].CIDR, s.HA.Groups[0].Nodes), "fd00:1::/64 map[pve1:2 pve2:1]"},
		{fmt.Sprint(s.Monitoring.Pager.Notify), "[me@example.com ./notify.txt]"},
	} {
		if v.got != v.want {
			t.Errorf("got %q, want %q", v.got, v.want)
		}
	}
}
