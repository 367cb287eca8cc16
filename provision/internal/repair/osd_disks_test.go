package repair

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/internal/nodedisk"
)

func TestAnotherNamespaceIsNotTheAcceptedDisk(t *testing.T) {
	disks := []pve.Disk{
		{Dev: "/dev/nvme0n1", Type: "nvme", Serial: "S1", WWN: "nvme.1b36-01", ByID: "/dev/disk/by-id/nvme-M_S1"},
		{Dev: "/dev/nvme0n2", Type: "nvme", Serial: "S1", WWN: "nvme.1b36-02", ByID: "/dev/disk/by-id/nvme-M_S1_2"},
	}
	r := OSDReplacement{Disk: "/dev/disk/by-id/nvme-M_S1", accepted: &disks[0]}
	if err := r.checkStillUsable(osdView{target: newDisk{Disk: disks[1]}}); err == nil {
		t.Error("the second namespace counts as the first")
	}
}

func TestTheMappingOfADeadOSDIsNoOtherUseOfItsDisk(t *testing.T) {
	uses := nodedisk.Uses{Inventory: nodedisk.Inventory{Disks: []pve.Disk{{Dev: "/dev/sdb", Serial: "OLD", Used: "Device Mapper"}}}}
	if others := usesBesideOSD(uses, osdRecord{UUID: "u", Data: osdDevice{Name: "OLD", Serial: "OLD"}}); len(others) > 0 {
		t.Errorf("the disk also has %q", others)
	}
	if all := uses.Of(uses.Inventory.Disks[0]); !slices.Equal(all, []string{"Device Mapper on /dev/sdb"}) {
		t.Errorf("as a new disk, it has %q", all)
	}
}
