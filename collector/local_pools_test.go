package collector

import (
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/source/hardware"
)

func TestPoolsAreCompleteOnlyIfNoStorageLacksOne(t *testing.T) {
	for _, c := range []struct {
		name   string
		read   bool
		uptime time.Duration
		kind   string // of a storage that is not available; "" if the API lists no storages
		want   bool
	}{
		{"only a file server is away", true, time.Hour, "nfs", true},
		{"a ZFS pool is not imported", true, time.Hour, "zfspool", false},
		{"a thin pool is not active", true, time.Hour, "lvmthin", false},
		{"the API does not answer", true, time.Hour, "", false},
		{"the node has just booted", true, time.Minute, "nfs", false},
		{"the pools are not read", false, time.Hour, "nfs", false},
	} {
		var m Metrics
		m.Add(sourceUp, boolean(c.kind != ""), "pve")
		if c.read {
			m.Add(poolsReadAt, 900, "pve1")
		}
		if c.kind != "" {
			m.Add(pveStorageInfo, 1, "storage/pve1/vms", "pve1", "vms", c.kind, "images")
			m.Add(pveStorageInfo, 1, "storage/pve1/tank", "pve1", "tank", "zfspool", "images")
			m.Add(pveUp, 1, "storage/pve1/tank")
			m.Add(pveStorageInfo, 1, "storage/pve2/tank", "pve2", "tank", "zfspool", "images")
		}
		families, err := m.Gather()
		if err != nil {
			t.Fatal(err)
		}
		if got := NewMetricSet(families).hasAllPools("pve1", c.uptime); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}

func TestTheVerdictGetsTheFaultsOfEachPool(t *testing.T) {
	var m Metrics
	m.addZFSPool(hardware.ZFSPool{Name: "a", State: "online", Errors: hardware.ZFSErrors{Known: true, Checksum: 1}}, "pve1")
	m.addZFSPool(hardware.ZFSPool{Name: "b", State: "online", Errors: hardware.ZFSErrors{Known: true, Data: 1}}, "pve1")
	m.addZFSPool(hardware.ZFSPool{Name: "c", State: "online", Space: hardware.Space{Used: 1 << 30}}, "pve1")
	m.addThinPool(hardware.ThinPool{Name: "pve/data", MetadataTotal: 10, Full: true}, "pve1")
	m.Add(mdArrayState, 1, "pve1", "md0", "failed")
	families, err := m.Gather()
	if err != nil {
		t.Fatal(err)
	}

	want := []cluster.LocalPool{
		{Node: "pve1", Name: "a", ZFSState: "online", DeviceErrors: true},
		{Node: "pve1", Name: "b", ZFSState: "online", DataErrors: true},
		{Node: "pve1", Name: "c", ZFSState: "online", NoSpace: true},
		{Node: "pve1", Name: "pve/data", NoSpace: true},
		{Node: "pve1", Name: "md0", ArrayState: "failed"},
	}
	if got := NewMetricSet(families).ClusterPools(); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}
