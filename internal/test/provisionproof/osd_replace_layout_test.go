package provisionproof

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

const osdWithDB = "{byId: ata-FAKE_SSD_S00N01, db: /dev/sdd, dbSize: 60G}"

func withDBOnPartition(t *testing.T) *World {
	w := smallCluster(t, 3, osdWithDB)
	w.Fake.PartitionDisk(1, "/dev/sdd", "ZFS")
	return w
}

func TestTheNewDBGetsThePartitionOfTheOldOne(t *testing.T) {
	for _, dead := range []bool{false, true} {
		w := withDBOnPartition(t)
		if dead {
			must(t, w.Fake.CrashOSD(0, true))
			expect(t, w, replace(0, ""), operation.ExitOK, "create a volume group for the new DB on /dev/sdd2")
		}
		expect(t, w, replace(0, "S00102"), operation.ExitOK)
		if osd := osdOn(t, w, "S00102"); !osd.Up || osd.DBSerial != "S00103" {
			t.Errorf("dead %t: the new OSD is %+v", dead, osd)
		}
	}
}

func TestOtherLayoutsAreRefusedWithTheManualSteps(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	w.Fake.PartitionDisk(1, "/dev/sdb", "EFI")
	refused(t, w, replace(0, ""), "not supported: the disk of the OSD also has the boot loader on /dev/sdb1", "Replace the disk by hand")
	w.Fake.AddLogicalVolume(2, "/dev/sdb")
	refused(t, w, replace(1, "S00202"), "not supported: the disk of the OSD also has the volume group", "pveceph osd destroy 1 --cleanup")

	w.Fake.PartitionDisk(3, "/dev/sdd", "ext4")
	output(t, w, 3, "pvesh create /nodes/pve3/ceph/osd --dev /dev/sdc --db_dev /dev/sdd --db_dev_size 30")
	w.Fake.Advance(5 * time.Minute)
	refused(t, w, replace(3, "S00303"), "not supported: the DB is not in a logical volume")
	must(t, w.Fake.CrashOSD(3, true))
	w.Fake.Advance(time.Minute)
	refused(t, w, replace(3, ""), "not supported: the DB is not in a logical volume on /dev/sdd")
}

func TestANewDiskForTheDBNeedsRoomForAVolumeGroup(t *testing.T) {
	w := smallCluster(t, 3, osdWithDB)
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "EXACT", Bytes: 60 << 30})
	refused(t, w, replaceWithDB(0, "S00102", "EXACT"), "it is smaller than 60.0 GiB plus the header of LVM")
	refused(t, w, replaceWithDB(0, "S00102", "S00100"), "it has partitions")
}

func TestALinkOfTheNewDiskIsResolvedOnTheNode(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "S00103", Model: "TWIN"})
	w.Fake.AddDiskLinks(1, "/dev/sdd", "scsi-36001", "scsi-0FAKE_slot3")
	refused(t, w, replace(0, "/dev/disk/by-id/ata-OTHER_S00103"), "pve1 has no disk")
	expect(t, w, replace(0, "/dev/disk/by-id/scsi-36001"), operation.ExitOK)
	if volumes := output(t, w, 1, listVolumes); !strings.Contains(volumes, "sdd") {
		t.Errorf("the new OSD is not on /dev/sdd: %s", volumes)
	}
}

func TestTheNewOSDDoesNotInheritTheMeasuredIOPS(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	output(t, w, 1, "ceph config set osd.0 osd_mclock_max_capacity_iops_hdd 11")
	output(t, w, 1, "ceph config set osd.0 osd_mclock_max_capacity_iops_ssd 12")
	output(t, w, 1, "ceph config set osd.1 osd_mclock_max_capacity_iops_ssd 13")
	expect(t, w, replace(0, "S00103"), operation.ExitOK)
	if config := output(t, w, 1, "pvesh get /nodes/pve1/ceph/cfg/db"); strings.Contains(config, "osd.0") || !strings.Contains(config, "osd.1") {
		t.Errorf("want only the option of osd.1: %s", config)
	}
}

func TestANodeThatCannotCreateAnOSDKeepsTheOldOne(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	start(t.Context(), t, w, replace(2, "S00203"), func(what string, _ bool) error {
		if strings.Contains(what, "safe-to-destroy") {
			w.Fake.SetFile(2, "/etc/ceph/ceph.conf", "[global]\n")
		}
		return nil
	}).must(t, operation.ExitPartial, "/etc/ceph/ceph.conf is not a link")
	if sent(w.Writes(), "osd destroy") >= 0 {
		t.Error("the old OSD was destroyed")
	}
	must(t, w.Fake.SetNetwork(pvesim.Network{CephCluster: "192.0.2.0/24"}))
	refused(t, w, replace(0, ""), "the node has no address in 192.0.2.0/24")
	must(t, w.Fake.SetNetwork(pvesim.Network{CephPublic: "192.0.2.0/24, 127.0.0.0/8"}))
	refused(t, w, replace(0, "S00103"), "only one network")
	w.Fake.RemoveCephVolume(1)
	refused(t, w, replace(0, "S00103"), "apt install ceph-volume")
}

// withWAL adds osd.3 on /dev/sdc, with its DB on /dev/sdd and its WAL on a partition of /dev/sde.
func withWAL(t *testing.T) *World {
	w := smallCluster(t, 3, oneOSD)
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "WAL"})
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sdf", Serial: "NEW"})
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sdg", Serial: "NEWDB"})
	output(t, w, 1, "pvesh create /nodes/pve1/ceph/osd --dev /dev/sdc --db_dev /dev/sdd --wal_dev /dev/sde --wal_dev_size 2 --encrypted 1")
	w.Fake.Advance(5 * time.Minute)
	w.Fake.PartitionDisk(1, "/dev/sde", "ZFS")
	return w
}

func TestTheWALKeepsItsDiskWhenThatGetsTheNameOfTheDeadDBDisk(t *testing.T) {
	w := withWAL(t)
	w.Fake.SwapDiskNames(1, "/dev/sdd", "/dev/sde")
	must(t, w.Fake.PullDisk(1, "S00103"))
	w.Fake.Advance(time.Minute)
	expect(t, w, replace(3, ""), operation.ExitOK, "create a volume group for the new WAL on /dev/sdd2")
	w.Fake.SwapDiskNames(1, "/dev/sdd", "/dev/sdf")
	expect(t, w, replaceWithDB(3, "NEW", "NEWDB"), operation.ExitOK)
	if meta := output(t, w, 1, "ceph osd metadata 3 --format json"); !strings.Contains(meta, `"bluefs_wal_devices":"sdf"`) {
		t.Errorf("the WAL is not on its disk: %s", meta)
	}
}

func TestAWALDiskThatIsLostBetweenTwoRunsGetsTheManualSteps(t *testing.T) {
	w := withWAL(t)
	expect(t, w, replace(3, ""), operation.ExitOK)
	must(t, w.Fake.PullDisk(1, "WAL"))
	expect(t, w, replace(3, "NEW"), operation.ExitError, "Replace the disk by hand").mustNotSay(t, "--db-disk")
}

func TestDisksThatShareASerialNumberAreNotRefused(t *testing.T) {
	for kind, prefix := range map[string]string{"nvme": "/dev/nvme0n", "hdd": "/dev/cciss/c0d"} { // namespaces, RAID volumes
		w := smallCluster(t, 3, oneOSD)
		for _, number := range []string{"1", "10", "2"} {
			w.Fake.AddDisk(1, pvesim.Disk{Dev: prefix + number, Serial: "SAME", Type: kind})
			w.Fake.AddDiskLinks(1, prefix+number, "the-link-of-a-volume-of-the-controller-"+number)
		}
		output(t, w, 1, "pvesh create /nodes/pve1/ceph/osd --dev "+prefix+"1 --db_dev "+prefix+"10")
		w.Fake.Advance(5 * time.Minute)
		w.Fake.RenameVolumeGroup(1, prefix+"10", "ceph-db") // the simulator names a group after the serial number
		expect(t, w, replace(3, prefix+"2"), operation.ExitOK, "do not pull the old disk")
	}
}

func TestThePlanSaysThatAWALBecomesAPartOfTheDB(t *testing.T) {
	w := withWAL(t)
	w.Fake.PartitionDisk(1, "/dev/sde") // a whole disk again
	expect(t, w, replaceWithDB(3, "NEW", "WAL"), operation.ExitOK, "DB of 93.2 GiB, which includes the WAL)")
}

func TestTheDataDiskCanStayIfOnlyTheDBDiskHasDied(t *testing.T) {
	w := withWAL(t)
	must(t, w.Fake.PullDisk(1, "S00103"))
	w.Fake.Advance(time.Minute)
	expect(t, w, replace(3, ""), operation.ExitOK, "--disk can be the old data disk").mustNotSay(t, "pull the old disk")
	expect(t, w, replaceWithDB(3, "S00102", "NEWDB"), operation.ExitOK)
}

func TestADeadDiskWithTwoOSDsIsRefusedBeforeOneIsDestroyed(t *testing.T) {
	w := mixedWorld(t, "{dev: /dev/nvme0n1, osdsPerDevice: 2}, {dev: /dev/sdb}")
	apply(t, w)
	must(t, w.Fake.PullDisk(1, "FAST"))
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/nvme1n1", Serial: "NEW", Type: "nvme", Bytes: 2000e9})
	w.Fake.Advance(20 * time.Minute)

	refused(t, w, replace(0, "NEW"), "not supported: the disk of the OSD also had osd.1", "--osds-per-device 2", "Replace the disk by hand")
	refused(t, w, replace(1, ""), "not supported: the disk of the OSD also had osd.0")
}
