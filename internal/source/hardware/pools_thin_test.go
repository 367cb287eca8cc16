package hardware

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestThinPoolsHaveTheirFaults(t *testing.T) {
	full := recordedPools(t, "thin-data-full")
	for _, c := range []struct {
		name, status, pool string
		failed, full       bool
	}{
		{name: "healthy", status: full, pool: "pve/small-meta"},
		{name: "no space for data", status: full, pool: "pve/data", full: true},
		{name: "full, and no write yet", status: strings.ReplaceAll(full, "out_of_data_space", "rw"), pool: "pve/data", full: true},
		{name: "no space for metadata", status: recordedPools(t, "thin-metadata-full"), pool: "pve/small-meta", failed: true},
		{name: "needs a repair", status: strings.ReplaceAll(full, "space - ", "space needs_check "), pool: "pve/small-meta", failed: true},
		{name: "failed", status: "vg-dead-tpool: 0 2097152 thin-pool Fail", pool: "vg/dead", failed: true},
	} {
		pools, err := parseThinPools(c.status)
		isWanted := func(p ThinPool) bool { return p.Name == c.pool && p.Failed == c.failed && p.Full == c.full }
		if err != nil || !slices.ContainsFunc(pools, isWanted) {
			t.Errorf("%s: %+v, %v", c.name, pools, err)
		}
	}
}

func TestAThinPoolFailsWithADiskThatItNeeds(t *testing.T) {
	const first, second = "sys/block/dm-1/slaves/first", "sys/block/dm-1/slaves/second"
	const good, offline, pulled = "-> sys/block/sda", "-> sys/block/sdb/sdb3", "-> sys/block/sdc"
	for _, c := range []struct {
		name   string
		sysfs  map[string]string
		failed bool
	}{
		{"a good disk", map[string]string{first: good}, false},
		{"a pulled disk", map[string]string{first: pulled}, true},
		{"a partition of an offline disk", map[string]string{first: offline}, true},
		{"one of two disks", map[string]string{first: good, second: pulled}, true},
		{"one of two paths", map[string]string{first: good, second: pulled, "sys/block/dm-1/dm/uuid": "mpath-36"}, false},
		{"both paths", map[string]string{first: offline, second: pulled, "sys/block/dm-1/dm/uuid": "mpath-36"}, true},
		{"half of a mirror", map[string]string{
			first: "-> sys/block/dm-2", "sys/block/dm-2/dm/name": "pve-data_tdata_rimage_0", "sys/block/dm-2/slaves/sda": good,
			second: "-> sys/block/dm-3", "sys/block/dm-3/dm/name": "pve-data_tdata_rimage_1", "sys/block/dm-3/slaves/sdc": pulled,
		}, false},
		{"a failed array", map[string]string{first: "-> sys/block/md0", "sys/block/md0/md/array_state": "broken"}, true},
	} {
		maps.Copy(c.sysfs, map[string]string{
			"dmsetup":                      printing("status --target thin-pool --noflush", recordedPools(t, "thin-data-full")),
			"sys/block/dm-1/dm/name":       "pve-data_tdata",
			"sys/block/sda/device/state":   "running",
			"sys/block/sdb/device/state":   "offline",
			"sys/block/sdb/sdb3/partition": "3",
		})
		got, err := poolReader(t, c.sysfs).read(t.Context())
		if err != nil || len(got.Thin) != 2 || got.Thin[0].Failed != c.failed || got.Thin[1].Failed {
			t.Errorf("%s: %+v, %v", c.name, got.Thin, err)
		}
	}
}

func TestNamesOfThinPoolsSurviveTheDeviceMapper(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	name := func() string {
		text := "a" // LVM allows no hyphen at the start
		for range random.IntN(6) {
			text += string("b-_.+"[random.IntN(5)])
		}
		return text
	}
	for range 500 {
		group, volume := name(), name()
		mapped := strings.ReplaceAll(group, "-", "--") + "-" + strings.ReplaceAll(volume, "-", "--") + "-tpool"
		line := mapped + ": 0 8 thin-pool 1 3/4 1/2 - rw discard_passdown queue_if_no_space - 1"
		if got, err := parseThinPools(line); err != nil || len(got) != 1 || got[0] != (ThinPool{group + "/" + volume, 3, 4, false, false}) {
			t.Fatalf("%s: %v, %v", line, got, err)
		}
		if got, _ := parseThinPools(line[:random.IntN(len(line))]); len(got) == 1 && (got[0].Failed || got[0].MetadataTotal != 4) {
			t.Fatalf("a part of %s: %v", line, got)
		}
	}
}
