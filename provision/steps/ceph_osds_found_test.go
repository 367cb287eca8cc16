package steps

import (
	"strings"
	"testing"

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
		want    string
	}{
		"a whole disk":           {"LVM", []nodes.OSDVolume{former, running(4)}, ""},
		"the disk of the system": {"BIOS boot", []nodes.OSDVolume{former}, "operating system"},
		"a partition":            {"partitions", []nodes.OSDVolume{{OSD: 3, Devices: []string{"/dev/sdb4"}}}, "on a partition"},
		"an ID that is in use":   {"LVM", []nodes.OSDVolume{former, running(3)}, "runs on the node"},
	} {
		disk := pve.Disk{Dev: "/dev/sdb", Used: c.used, OSD: pve.Int{V: 3, Known: true}}.WithForeignOSD()
		found := foundOSDs{nodeDisks: nodeDisks{disks: []pve.Disk{disk}, volumes: c.volumes}}
		if why := found.whyNotErased(disk); (why == "") != (c.want == "") || !strings.Contains(why, c.want) {
			t.Errorf("%s: the reason is %q, want %q", name, why, c.want)
		}
	}
}
