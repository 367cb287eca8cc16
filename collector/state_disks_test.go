package collector

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/source/hardware"
)

func TestTheVerdictOfANodeWhoseRootFileSystemHasFailed(t *testing.T) {
	disks := []hardware.Disk{
		{Node: "pve1", Device: "sda", Model: "M", Serial: "A", Use: "osd.4", State: hardware.DiskMissing},
		{Node: "pve1", Device: "sda", Serial: "B", Use: "osd.5", State: hardware.DiskUnknown, IOErrors: 2, IOErrorsKnown: true},
	}
	var m Metrics
	m.addRoot("pve1", hardware.RootFailed)
	m.Add(collectorSuccess, 0, "pools")
	for _, d := range disks {
		m.addDiskState(d)
	}

	var got []string
	for _, p := range verdict.Problems(factsOf(&m).ClusterState(time.Unix(900, 0))) {
		got = append(got, string(p.Severity)+": "+p.Text)
	}
	for _, want := range []string{
		"critical: the root file system of pve1 is read-only or has errors",
		"warning: sda on pve1 (M, serial A, used for osd.4) is missing or cannot be read",
		"warning: sda on pve1 (serial B, used for osd.5) has had 2 I/O errors",
		"unknown: the disks of pve1: the collector disk fails; run `quorate check` there",
		"unknown: the local pools of this node: the collector pools fails; run `quorate check` there",
	} {
		if !slices.Contains(got, want) {
			t.Errorf("%q is not in %q", want, got)
		}
	}

	const lost = `quorate_osd_disk_lost{ceph_daemon="osd.4",disk="A",node="pve1"} 1`
	if d := cmp.Diff(lost, diskLines(t, "quorate_osd_disk_lost", nil, disks...)); d != "" {
		t.Error(d)
	}
}

func TestADiskWithoutAReportIsListedButAnEmptyDriveIsNot(t *testing.T) {
	var m Metrics
	m.addDiskState(hardware.Disk{Device: "sda", State: hardware.DiskNoData})
	m.addDiskState(hardware.Disk{Device: "sdb", State: hardware.DiskVirtual})
	if got := factsOf(&m).ClusterDisks(); len(got) != 1 || got[0].Device != "sda" || !got[0].NoHealth {
		t.Errorf("got %+v", got)
	}
}
