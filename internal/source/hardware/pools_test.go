package hardware

import (
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func poolReader(t *testing.T, all map[string]string) *PoolReader {
	r := NewPoolReader("pve1")
	r.root = files(t, all)
	r.dmsetup = filepath.Join(r.root, "dmsetup")
	return r
}

const thinStatus = `pve-data-tpool: 0 713031680 thin-pool 52 790000/909312 2785280/5570560 - rw no_discard_passdown queue_if_no_space - 1024
my--vg-thin--1: 0 2097152 thin-pool 1 1024/1024 10/16384 - ro discard_passdown queue_if_no_space needs_check 256
vg-nodata-tpool: 0 2097152 thin-pool 1 10/1024 16384/16384 - out_of_data_space discard_passdown error_if_no_space - 256
vg-dead-tpool: 0 2097152 thin-pool Fail
`

func TestPoolsAreReadFromTheKernel(t *testing.T) {
	r := poolReader(t, map[string]string{
		"proc/spl/kstat/zfs/arcstats": "", "proc/spl/kstat/zfs/$import/state": "TRANSITIONING\n",
		"proc/spl/kstat/zfs/rpool/state": "DEGRADED\n", "proc/spl/kstat/zfs/tank/state": "ONLINE\n",
		"sys/block/dm-2/dm/name": "pve-data_tmeta\n",
		"dmsetup":                "#!/bin/sh\n[ \"$*\" = 'status --target thin-pool --noflush' ] && echo '" + thinStatus + "'\n",
	})
	got, err := r.read(t.Context())
	want := Pools{
		Node: "pve1", ReadAt: got.ReadAt,
		ZFS: []ZFSPool{{"rpool", "degraded"}, {"tank", "online"}},
		Thin: []ThinPool{
			{"pve/data", 790000, 909312, false}, {"my-vg/thin-1", 1024, 1024, true}, {"vg/nodata", 10, 1024, false}, {"vg/dead", 0, 0, true},
		},
	}
	if d := cmp.Diff(want, got); d != "" || err != nil || got.ReadAt.IsZero() {
		t.Errorf("%v, read at %v: %s", err, got.ReadAt, d)
	}
}

func TestANodeWithoutPoolsNeedsNoDmsetup(t *testing.T) {
	got, err := poolReader(t, map[string]string{"sys/block/dm-0/dm/name": "pve-root\n"}).read(t.Context())
	if err != nil || got.ReadAt.IsZero() || got.ZFS != nil || got.Thin != nil {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestThinPoolsThatCannotBeReadDoNotHideZFS(t *testing.T) {
	got, err := poolReader(t, map[string]string{
		"proc/spl/kstat/zfs/rpool/state": "SUSPENDED\n", "sys/block/dm-2/dm/name": "pve-data_tmeta\n",
		"dmsetup": "#!/bin/sh\necho '/dev/mapper/control: open failed: Operation not permitted' >&2; exit 1\n",
	}).read(t.Context())
	if err == nil || !strings.Contains(err.Error(), "Operation not permitted") || !got.ReadAt.IsZero() || len(got.ZFS) != 1 {
		t.Errorf("%+v, %v", got, err)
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
		if got, err := parseThinPools(line); err != nil || len(got) != 1 || got[0] != (ThinPool{group + "/" + volume, 3, 4, false}) {
			t.Fatalf("%s: %v, %v", line, got, err)
		}
		if got, _ := parseThinPools(line[:random.IntN(len(line))]); len(got) == 1 && (got[0].Failed || got[0].MetadataTotal != 4) {
			t.Fatalf("a part of %s: %v", line, got)
		}
	}
}

func TestDevicesThatCannotBeListedAreNotANodeWithoutThinPools(t *testing.T) {
	for _, name := range []string{"sys/block", "sys/block/dm-2/dm"} {
		got, err := poolReader(t, map[string]string{name: "a file, not a directory"}).read(t.Context())
		if err == nil || !got.ReadAt.IsZero() {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}
