package nodedisk

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
)

func TestOnlyAWholeDiskOfAFormerClusterIsErased(t *testing.T) {
	former := func() Erasure {
		e := Erasure{disk: pve.Disk{Dev: "/dev/sdb", Used: "LVM", WWN: "0x5000"}, probe: nodes.DiskProbe{Claimed: true}}
		e.found.Disks = []pve.Disk{e.disk, {Dev: "/dev/sdc"}}
		e.found.OSDs.OSDs = []ceph.OSD{{ID: 4, UUID: "ours"}}
		e.found.Volumes = []nodes.OSDVolume{
			{OSD: 3, UUID: "former", Devices: []string{"/dev/sdb"}},
			{OSD: 4, UUID: "ours", Devices: []string{"/dev/sdc"}, Open: true, DBUUIDs: []string{"db"}},
		}
		return e
	}
	if why := former().WhyNot(); len(why) > 0 {
		t.Errorf("a whole disk is refused: %s", why)
	}

	for name, c := range map[string]struct {
		change func(*Erasure)
		want   cluster.Code
	}{
		"the disk of the system":     {func(e *Erasure) { e.disk.Used = "BIOS boot" }, diskOfSystem},
		"a partition":                {func(e *Erasure) { e.found.Volumes[0].Devices[0] = "/dev/sdb4" }, osdOnPartition},
		"an ID that is in use":       {func(e *Erasure) { e.found.Volumes[0].OSD = 4 }, osdIDInUse},
		"an open volume":             {func(e *Erasure) { e.found.Volumes[0].Open = true }, diskInUse},
		"our volume":                 {func(e *Erasure) { e.found.Volumes[0].UUID = "ours" }, diskInUse},
		"our OSD without LVM":        {func(e *Erasure) { e.probe.OSDs = []string{"ours"} }, diskInUse},
		"our encrypted DB partition": {func(e *Erasure) { e.probe.Partitions = []string{"db"} }, diskInUse},
		"a disk that hangs":          {func(e *Erasure) { e.probe.Unreadable = true }, diskUnreadable},
		"a second path":              {func(e *Erasure) { e.found.Disks[1].WWN = e.disk.WWN }, DiskNameNotUnique},
	} {
		e := former()
		c.change(&e)
		if why := e.WhyNot(); !slices.Equal(why.Codes(), []cluster.Code{c.want}) {
			t.Errorf("%s: the reasons are %q (%s), want %q", name, why.Codes(), why, c.want)
		}
	}
}
