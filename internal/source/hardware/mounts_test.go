package hardware

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const backupMount = "40 1 8:16 / /mnt/backup rw shared:9 - ext4 /dev/sdb rw\n"

func TestMountsAndArraysAreUses(t *testing.T) {
	m := newMachine(t, map[string]string{
		"proc/1/mountinfo": `21 1 8:1 /srv /mnt/bound rw - ext4 /dev/root rw
20 1 8:1 / / rw - ext4 /dev/root rw
22 1 9:0 / /mnt/md rw - ext4 /dev/md0 rw
23 1 0:40 / /mnt/a,\040b rw - btrfs /dev/sdc rw
24 1 253:0 / /mnt/volume rw - ext4 /dev/dm-0 rw
`,
		"sys/block/sda/sda1/dev": "8:1", "sys/dev/block/8:1": "-> sys/block/sda/sda1",
		"sys/block/sdb/holders/md0": "", "dev/md0": "",
		"sys/fs/btrfs/id/devices/sdc": "", "sys/fs/btrfs/id/devices/sdd": "", "dev/sdc": "",
		"sys/block/sde/holders/md1": "", "sys/block/md1/md1p1/holders/dm-0": "", "dev/dm-0": "",
	})
	m.udev("dm-0", "E:DM_VG_NAME=pve\n")
	points, err := m.reader.findMountPoints()
	if err != nil {
		t.Fatal(err)
	}

	for disk, want := range map[string]string{
		"sda": "file system /",
		"sdb": "md array md0",
		"sdd": `file system /mnt/a,\040b`,
		"sde": "LVM group pve, md array md1",
		"sdf": "",
	} {
		if got, err := m.reader.findUse(disk, nil, points); got != want || err != nil {
			t.Errorf("%s is used for %q, %v; want %q", disk, got, err, want)
		}
	}
}

func TestAMountedDiskWithoutHealthDataCanBeMissing(t *testing.T) {
	m := newMachine(t, map[string]string{"proc/1/mountinfo": backupMount, "dev/sdb": ""})
	m.expect("sdb  no_data", "sdb", smartArray)
	m.remove("proc/1/mountinfo", "dev/sdb")
	m.restart()
	m.expect("sdb  missing")
}

func TestAUSBDiskIsMissingOnlyWhileItIsMounted(t *testing.T) {
	pulled := func() *machine {
		m := withUSBDisk(t, "")
		m.write("proc/1/mountinfo", backupMount)
		m.write("dev/sdb", "")
		m.write("answers/sdb", recordedAnswer(t, "usb-stick"))
		m.expect("sdb  virtual") // the scan of smartctl does not list it
		m.remove("sys/block/sdb", "dev/sdb")
		return m
	}

	m := pulled()
	m.expect("sdb  missing")
	m.remove("proc/1/mountinfo")
	m.expect("")

	rebooted := pulled()
	rebooted.remove("proc/1/mountinfo")
	rebooted.restart()
	rebooted.expect("")

	swapped := pulled()
	swapped.write("proc/1/mountinfo", strings.ReplaceAll(backupMount, "sdb", "sdc"))
	swapped.write("dev/sdc", "")
	swapped.expect("sdc N ok", "sdc", healthy("N"))
}

func TestADamagedLineOfMountsCostsNoOther(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		damaged := []byte(backupMount[:1+random.IntN(len(backupMount))])
		damaged[random.IntN(len(damaged))] = " -\n\xff"[random.IntN(4)]

		all := parseMounts(string(damaged) + "\n1 1 0:1 / /x ro " + strings.Repeat("tag:1 ", random.IntN(3)) + "- xfs  rw,a\n")
		if last := all[len(all)-1]; last.point != "/x" || last.kind != "xfs" || !slices.Equal(last.options, []string{"rw", "a"}) {
			t.Fatalf("after %q: %+v", damaged, last)
		}
	}
}

func TestAMountedDiskReplacesOneThatWasStoredWithoutItsMount(t *testing.T) {
	m := newMachine(t, map[string]string{"dev/sdb": ""})
	m.expect("sdb A ok", "sdb", healthy("A"))
	m.write("proc/1/mountinfo", backupMount)
	m.expect("sdb N ok", "sdb", healthy("N"))
}
