package hardware

import (
	"context"
	"os"
	"strings"
	"testing"
)

func poolReader(t *testing.T, all map[string]string) *PoolReader {
	r := NewPoolReader("pve1")
	r.root = files(t, all)
	r.programs = r.root + "/"
	return r
}

// recordedPools returns an output that the tests in internal/test/vm have recorded on a real kernel.
func recordedPools(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/pools/" + name + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// printing returns a script that prints a text if it gets these arguments, and else fails.
func printing(args, text string) string {
	return "#!/bin/sh\n[ \"$*\" = '" + args + "' ] && cat <<'END'\n" + text + "\nEND\n"
}

func TestPoolsAreUnknownBeforeTheFirstReading(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got, err := poolReader(t, nil).Pools(ctx); err == nil {
		t.Errorf("got %+v", got)
	}
}

func TestANodeWithoutPoolsNeedsNoDmsetup(t *testing.T) {
	got, err := poolReader(t, map[string]string{"sys/block/dm-0/dm/name": "pve-root\n"}).read(t.Context())
	if err != nil || got.ReadAt.IsZero() || got.ZFS != nil || got.Thin != nil || got.RootSpace.Size() == 0 {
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

func TestDevicesThatCannotBeListedAreNotANodeWithoutThinPools(t *testing.T) {
	for _, name := range []string{"sys/block", "sys/block/dm-2/dm"} {
		got, err := poolReader(t, map[string]string{name: "a file, not a directory"}).read(t.Context())
		if err == nil || !got.ReadAt.IsZero() {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestTheRootOfAContainerIsNotMeasured(t *testing.T) {
	for _, marker := range []string{".dockerenv", "run/.containerenv"} {
		got, err := poolReader(t, map[string]string{marker: ""}).read(t.Context())
		if err != nil || got.RootSpace != (Space{}) {
			t.Errorf("with %s: %+v, %v", marker, got.RootSpace, err)
		}
	}
}
