package build

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestWipingIsNotAdvisedForADiskThatMayBeInUse(t *testing.T) {
	for used, advised := range map[pve.Text]bool{
		"ext4": true, "osd.0 of another Ceph cluster": true,
		"ZFS": false, "LVM": false, "Device Mapper": false, "linux_raid_member": false, "partitions": false,
	} {
		disk := pve.Disk{Dev: "/dev/sdb", OSD: none(), Used: used}
		note := whyNotAllowed(disk, false, false)
		if strings.Contains(note, "wipe") != advised {
			t.Errorf("%s: %s", used, note)
		}
	}
}
