package nodedisk

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

func TestOnlyAWholeDiskOfAFormerClusterIsErased(t *testing.T) {
	former := nodes.OSDVolume{OSD: 3, UUID: "former", Devices: []string{"/dev/sdb"}}
	running := func(id int) nodes.OSDVolume {
		return nodes.OSDVolume{OSD: id, UUID: "ours", Devices: []string{"/dev/sdc"}, Open: true}
	}
	for name, c := range map[string]struct {
		used    pve.Text
		volumes []nodes.OSDVolume
		want    []cluster.Code
	}{
		"a whole disk":           {"LVM", []nodes.OSDVolume{former, running(4)}, nil},
		"the disk of the system": {"BIOS boot", []nodes.OSDVolume{former}, []cluster.Code{diskOfSystem}},
		"a partition":            {"partitions", []nodes.OSDVolume{{OSD: 3, Devices: []string{"/dev/sdb4"}}}, []cluster.Code{osdOnPartition}},
		"an ID that is in use":   {"LVM", []nodes.OSDVolume{former, running(3)}, []cluster.Code{osdIDInUse}},
	} {
		disk := pve.Disk{Dev: "/dev/sdb", Used: c.used, OSD: pve.Int{V: 3, Known: true}}.WithForeignOSD()
		found := FoundOSDs{Inventory: Inventory{Disks: []pve.Disk{disk}, Volumes: c.volumes}}
		if why := found.whyNotErased(disk); !slices.Equal(why.Codes(), c.want) {
			t.Errorf("%s: the reasons are %q (%s), want %q", name, why.Codes(), why, c.want)
		}
	}
}
