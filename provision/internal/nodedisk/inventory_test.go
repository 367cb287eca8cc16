package nodedisk

import (
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

// namespaceReads returns what successive reads show of an NVMe disk with two namespaces. Each read has another link of udev.
func namespaceReads() []Inventory {
	onNode := map[string]string{
		ByIDFolder + "nvme-M_S1":         "/dev/nvme0n1",
		ByIDFolder + "nvme-M_S1_1":       "/dev/nvme0n1",
		ByIDFolder + "nvme-M_S1_1-part1": "/dev/nvme0n1p1",
		ByIDFolder + "nvme-M_S1_2":       "/dev/nvme0n2",
	}
	var reads []Inventory
	for _, links := range [][2]string{{"nvme-M_S1", "nvme-M_S1_2"}, {"nvme-M_S1_1", "nvme-nvme.1b36-02"}, {"nvme-nvme.1b36-01", "nvme-M_S1_2"}} {
		reads = append(reads, Inventory{Node: "pve1", links: onNode, Disks: []pve.Disk{
			{Dev: "/dev/nvme0n1", Type: "nvme", Serial: "S1", WWN: "nvme.1b36-01", ByID: "/dev/disk/by-id/" + links[0]},
			{Dev: "/dev/nvme0n2", Type: "nvme", Serial: "S1", WWN: "nvme.1b36-02", ByID: "/dev/disk/by-id/" + links[1]},
		}})
	}
	return reads
}

func TestEachLinkOfADiskFindsItInEachRead(t *testing.T) {
	for link, want := range map[string]string{
		"nvme-M_S1": "/dev/nvme0n1", "nvme-M_S1_1": "/dev/nvme0n1", "nvme-nvme.1b36-01": "/dev/nvme0n1",
		"nvme-M_S1_2": "/dev/nvme0n2", "nvme-nvme.1b36-02": "/dev/nvme0n2",
		"nvme-M_S1_3": "", "nvme-M_S1_1-part1": "", "nvme-M_S2": "", "nvme-OTHER_S1": "",
	} {
		for i, read := range namespaceReads() {
			if disk, why := read.Named("/dev/disk/by-id/" + link); disk.Dev != want {
				t.Errorf("read %d: %s is %q (%s), want %q", i, link, disk.Dev, why, want)
			}
		}
	}
}

func TestTheStableNameOfANamespaceIsTheSameInEachRead(t *testing.T) {
	for i, read := range namespaceReads() {
		if name := read.StableName(read.Disks[1]); name != "/dev/disk/by-id/nvme-nvme.1b36-02" {
			t.Errorf("read %d: %s", i, name)
		}
	}
}

func TestALinkSelectsOneOfTwoDisksWithTheSameSerialNumber(t *testing.T) {
	read := Inventory{Disks: []pve.Disk{
		{Dev: "/dev/sdb", Serial: "0", WWN: "unknown", ByID: "/dev/disk/by-id/ata-A_0"},
		{Dev: "/dev/sdc", Serial: "0", WWN: "unknown", ByID: "/dev/disk/by-id/ata-B_0"},
	}}
	if disk, why := read.Named(read.StableName(read.Disks[1])); disk.Dev != "/dev/sdc" {
		t.Errorf("found %q: %s", disk.Dev, why)
	}
}
