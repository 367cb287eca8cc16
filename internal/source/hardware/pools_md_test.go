package hardware

import (
	"fmt"
	"strings"
	"testing"
)

// arrayFiles returns the files of a recording, whose lines are PATH:CONTENT. Each change is such a line below sys/block.
func arrayFiles(t *testing.T, recording string, changes ...string) map[string]string {
	lines := recordedPools(t, recording)
	for _, change := range changes {
		lines += "sys/block/" + change + "\n"
	}

	all := map[string]string{}
	for line := range strings.Lines(lines) {
		path, content, _ := strings.Cut(strings.TrimSpace(line), ":")
		all[path] = content
	}
	return all
}

// In md-syncs, the mirror md0 has a faulty disk, md1 is a new mirror, md2 is being checked, md3 is a new RAID 5, and md4
// is a RAID 0. In md-pulled, md0 and md4 have each lost a further disk.
func TestArraysHaveTheirStates(t *testing.T) {
	for _, c := range []struct {
		name  string
		sysfs map[string]string
		want  string
	}{
		{"syncs", arrayFiles(t, "md-syncs"), "[{md0 degraded} {md1 online} {md2 online} {md3 building} {md4 online}]"},
		{"pulled disks", arrayFiles(t, "md-pulled"), "[{md0 failed} {md1 online} {md2 online} {md3 building} {md4 failed}]"},
		{"an idle mirror loses a disk", arrayFiles(t, "md-syncs", "md1/md/dev-loop0/block:-> gone"), "{md1 degraded}"},
		{"a hot spare replaces a disk", arrayFiles(t, "md-syncs", "md3/md/dev-sdx/state:faulty,write_error"), "{md3 degraded}"},
		{"a RAID 5 lacks two disks", arrayFiles(t, "md-syncs", "md3/md/degraded:2"), "{md3 failed}"},
		{"a RAID 6 lacks two disks", arrayFiles(t, "md-syncs", "md3/md/degraded:2", "md3/md/level:raid6"), "{md3 degraded}"},
		{"a RAID 5 is not being rebuilt", arrayFiles(t, "md-syncs", "md3/md/sync_action:idle"), "{md3 degraded}"},
		{"a RAID 10 has two of four disks", arrayFiles(t, "md-syncs", "md1/md/level:raid10", "md1/md/layout:258", "md1/md/degraded:2"), "{md1 degraded}"},
		{"a RAID 10 has one of four disks", arrayFiles(t, "md-syncs", "md0/md/level:raid10", "md0/md/layout:258", "md0/md/degraded:3"), "{md0 failed}"},
		{"on a guest's ZFS volume", arrayFiles(t, "md-syncs", "md0/md/dev-zd16p1/state:in_sync"), "[{md1 online}"},
		{"on a guest's logical volume", arrayFiles(t, "md-syncs", "md0/md/dev-dm-7/block/dm/name:pve-vm--100--disk--1"), "[{md1 online}"},
		{"not started", arrayFiles(t, "md-syncs", "md0/md/array_state:inactive"), "{md0 inactive}"},
		{"stopped", arrayFiles(t, "md-syncs", "md0/md/array_state:clear"), "[{md1 online}"},
	} {
		got, err := poolReader(t, c.sysfs).readArrays()
		if err != nil || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%s: got %v, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestTheRebuildOfAKnownRAID5IsNoFirstSync(t *testing.T) {
	r := poolReader(t, arrayFiles(t, "md-syncs", "md3/md/degraded:0"))
	if _, err := r.readArrays(); err != nil {
		t.Fatal(err)
	}

	r.root = files(t, arrayFiles(t, "md-syncs"))
	if got, err := r.readArrays(); err != nil || !strings.Contains(fmt.Sprint(got), "{md3 degraded}") {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestAnArrayThatCannotBeReadIsUnknown(t *testing.T) {
	got, err := poolReader(t, arrayFiles(t, "md-syncs", "md0/md/degraded:")).read(t.Context())
	if err == nil || !got.ReadAt.IsZero() || len(got.Arrays) != 4 || got.Arrays[0].Name != "md1" {
		t.Errorf("got %+v, %v", got, err)
	}
}
