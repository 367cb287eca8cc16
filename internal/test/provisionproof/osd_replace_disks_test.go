package provisionproof

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func (o outcome) mustNotSay(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(o.said, text) {
			t.Errorf("the command says %q:\n%s", text, o.said)
		}
	}
}

func TestAReplacementStopsWhenItsNewDiskCannotBeUsedAnyMore(t *testing.T) {
	pull := func(w *World) error { return w.Fake.PullDisk(1, "S00103") }
	format := func(w *World) error {
		return w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdd", Used: "ext4"})
	}
	for _, tt := range []struct {
		name, before string
		fault        func(*World) error
		says, never  string
		up           bool // the old OSD afterwards
	}{
		{"gone before the data moves", "quorate-osd-0.json.", pull, "pve1 has no disk S00103", "osd out", true},
		{"gone while the data moves", "safe-to-destroy", pull, "pve1 has no disk S00103", "stop ceph-osd", true},
		{"used while the data moves", "safe-to-destroy", format, "it has ext4 on /dev/sdd", "stop ceph-osd", true},
		{"gone while the OSD stops", "stop ceph-osd@0", pull, "pve1 has no disk S00103", "osd destroy", true},
		{"gone after the last check", "osd destroy", pull, "pve1 has no disk S00103", "zap", false},
		{"gone while the old disk is erased", "zap", pull, "pve1 has no disk S00103", "osd purge", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := smallCluster(t, 3, twoOSDs)
			happened := false
			o := start(t.Context(), t, w, replace(0, "S00103"), func(what string, reads bool) error {
				if happened || !strings.Contains(what, tt.before) {
					return nil
				}
				happened = true
				return tt.fault(w)
			})
			o.must(t, operation.ExitPartial, tt.says)
			o.mustNotSay(t, "pull the old disk")
			w.Fake.Advance(10 * time.Second)
			if old := w.Fake.OSDs()[0]; sent(w.Writes(), tt.never) >= 0 || old.Up != tt.up {
				t.Fatalf("the old OSD is %+v after %v", old, w.Writes())
			}
			w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "NEW1"})
			expect(t, w, replace(0, "NEW1"), operation.ExitOK)
			if osd := osdOn(t, w, "NEW1"); !osd.Up || !osd.In {
				t.Errorf("the new OSD is %+v", osd)
			}
		})
	}
}

func TestTheOldOSDStaysIfTheOneThatWasCreatedFirstFails(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	start(t.Context(), t, w, replace(0, "S00102"), func(what string, _ bool) error {
		if strings.Contains(what, "stop ceph-osd@0") {
			return w.Fake.CrashOSD(osdOn(t, w, "S00102").ID, false)
		}
		return nil
	}).must(t, operation.ExitPartial, "osd.3 on the new disk is down")
	if sent(w.Writes(), "osd destroy") >= 0 {
		t.Error("the old OSD was destroyed")
	}
}

func TestTheOldOSDStaysIfTheDiskForTheNewDBIsUsedMeanwhile(t *testing.T) {
	w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01, db: /dev/sdd, dbSize: 60G}")
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "DB"})
	start(t.Context(), t, w, replaceWithDB(0, "S00102", "DB"), func(what string, _ bool) error {
		if strings.Contains(what, "stop ceph-osd@0") {
			return w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sde", Used: "ext4"})
		}
		return nil
	}).must(t, operation.ExitPartial, "it is in use (ext4)")
	if sent(w.Writes(), "osd destroy") >= 0 {
		t.Error("the old OSD was destroyed")
	}
}

func TestTheRefusalOfAUsedDiskNamesItsUsesAndDoesNotAdviseErasing(t *testing.T) {
	w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01}, {byId: ata-FAKE_SSD_S00N02, db: /dev/sdd}")
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "POOL", Used: "ZFS"})
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sdf", Serial: "FOREIGN"})
	w.Fake.SetForeignOSD(1, "/dev/sdf", 1)
	for serial, uses := range map[string]string{
		"S00100":  "the boot loader on /dev/sda1, the boot loader on /dev/sda2, the volume group pve on /dev/sda3",
		"S00102":  "osd.1",
		"S00103":  "the DB of osd.1",
		"POOL":    "ZFS on /dev/sde",
		"FOREIGN": "osd.1 (not of this cluster)",
	} {
		o := expect(t, w, replace(0, serial), operation.ExitError, "is not empty: it has "+uses+"; name another disk")
		o.mustNotSay(t, "erase it")
	}
}

func TestAnOldDiskWithOtherUsesIsNotToBePulled(t *testing.T) {
	for _, tt := range []struct {
		name  string
		share func(*World)
		uses  string
	}{
		{"boot disk", func(w *World) { w.Fake.PartitionDisk(1, "/dev/sdb", "BIOS boot", "ZFS") }, "the boot loader on /dev/sdb1, ZFS on /dev/sdb2"},
		{"raw partition", func(w *World) { w.Fake.PartitionDisk(1, "/dev/sdb", "") }, "the partition /dev/sdb1"},
		{"mount", func(w *World) { w.Fake.PartitionDisk(1, "/dev/sdb", "mounted") }, "a mounted file system on /dev/sdb1"},
		{"logical volume", func(w *World) { w.Fake.AddLogicalVolume(1, "/dev/sdb") }, "the volume group ceph-S00101 on /dev/sdb"},
		{"second namespace", func(w *World) {
			w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "S00101", Type: "nvme", Used: "ZFS"})
		}, "ZFS on /dev/sde"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := smallCluster(t, 3, twoOSDs)
			if tt.name == "second namespace" {
				tt.share(w)
			} else { // only earlier releases begin with these layouts
				beginReplacement(t, w)
				tt.share(w)
				recordPartition(t, w)
			}
			const pull = "pull the old disk of"
			must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdb", Fails: true}))
			expect(t, w, replace(0, ""), operation.ExitPartial, "do not pull the old disk: it also has "+tt.uses).mustNotSay(t, "pull it")
			must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdb"}))
			expect(t, w, replace(0, ""), operation.ExitOK, "do not pull the old disk: it also has "+tt.uses+"\n").mustNotSay(t, pull)
			expect(t, w, replace(0, "S00103"), operation.ExitOK, "do not pull the old disk: it also has "+tt.uses+"\n").mustNotSay(t, pull)
		})
	}
}

func TestAnOldDiskWithTheDBOfAnotherOSDIsNotToBePulled(t *testing.T) {
	w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01}, {byId: ata-FAKE_SSD_S00N02}")
	expect(t, w, replace(0, ""), operation.ExitOK, "pull the old disk of pve1")
	output(t, w, 1, "pvesh create /nodes/pve1/ceph/osd --dev /dev/sdd --db_dev /dev/sdb")
	w.Fake.Advance(5 * time.Minute)
	expect(t, w, replace(0, ""), operation.ExitOK, "do not pull the old disk: it also has the DB of osd.6").mustNotSay(t, "pull the old disk of")
}

func TestAnOldDiskWithPartitionsCannotBeTheNewDisk(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	beginReplacement(t, w)
	w.Fake.PartitionDisk(1, "/dev/sdb", "EFI")
	recordPartition(t, w)
	refused(t, w, replace(0, "S00101"), "is not empty: it has osd.0, the boot loader on /dev/sdb1")
}

// beginReplacement saves the record of osd.0, and changes nothing else.
func beginReplacement(t *testing.T, w *World) {
	start(t.Context(), t, w, replace(0, ""), func(what string, reads bool) error {
		if !reads && strings.Contains(what, "ceph") {
			return operation.ErrInterrupted
		}
		return nil
	})
}

// recordPartition adds the partition of osd.0 to its record, as the releases did that accepted this layout.
func recordPartition(t *testing.T, w *World) {
	volumes := output(t, w, 1, listVolumes)
	partition := regexp.MustCompile(`sdb(\d*)`).FindStringSubmatch(volumes)[1]
	const path = "/etc/pve/priv/quorate-osd-0.json"
	record := strings.Replace(output(t, w, 1, "cat "+path), `"data": {`, `"data": {"partition": "`+partition+`",`, 1)
	if code, _, stderr := w.Fake.RunCommand(1, "tee "+path, record); code != 0 {
		t.Fatal(stderr)
	}
}

func TestARecordWithoutAnOSDIsRefused(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	const path = "/etc/pve/priv/quorate-osd-0.json"
	for _, record := range []string{"null", "{}", `{"start":[100]}`} {
		if code, _, stderr := w.Fake.RunCommand(1, "tee "+path, record); code != 0 {
			t.Fatal(stderr)
		}
		refused(t, w, replace(0, ""), path+" is damaged")
	}
}
