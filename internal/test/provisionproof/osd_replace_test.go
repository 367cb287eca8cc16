package provisionproof

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

// replace is `quorate osd replace ID --disk DISK`.
func replace(id int, disk string) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		return s.ReplaceOSD(ctx, &steps.OSDReplacement{ID: id, Disk: disk, Again: fmt.Sprint("quorate osd replace ", id)})
	}
}

// osdOn returns the OSD on the disk with a serial number.
func osdOn(t *testing.T, w *World, serial string) pvesim.OSD {
	t.Helper()
	all := w.Fake.OSDs()
	i := slices.IndexFunc(all, func(o pvesim.OSD) bool { return o.Serial == serial })
	if i < 0 {
		t.Fatalf("no OSD is on %s: %+v", serial, all)
	}
	return all[i]
}

const listVolumes = "lvs --reportformat json --options lv_uuid,lv_attr,lv_tags,devices"

func osdEnd(_ *testing.T, w *World) string {
	_, volumes, _ := w.Fake.RunCommand(1, listVolumes, "")
	return fmt.Sprintf("%+v\n%d volumes\nfiles %v", w.Fake.OSDs(), strings.Count(volumes, "lv_uuid"), filesBelow(w, 1, "quorate-osd"))
}

func TestADeadDiskIsReplacedDaysLaterWithItsSettings(t *testing.T) {
	w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01, db: /dev/sdd, dbSize: 60G, deviceClass: fast, encrypted: true}")
	must(t, w.Fake.CrashOSD(0, true))
	before := len(w.Writes())
	expect(t, w, replace(0, ""), operation.ExitOK,
		"pve1: the old disk of osd.0: model FAKE_SSD, serial number S00101; the node does not see it any more",
		"class fast, encrypted, DB of 60.0 GiB", "the data cannot move first: the rule of pool .mgr, vms has no other place",
		"erase the volumes of osd.0 (db on S00103)", "run `quorate osd replace 0 --disk SERIAL`")
	if old := w.Fake.OSDs()[0]; !old.Destroyed || !old.In || !old.Noout || old.DBSerial != "" {
		t.Fatalf("%+v, want a destroyed OSD that stays in, without a DB", old)
	}
	expect(t, w, replace(0, ""), operation.ExitOK, "Nothing to change", "--disk SERIAL")

	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sdb", Serial: "NEW1"})
	w.Fake.SwapDiskNames(1, "/dev/sdb", "/dev/sdd") // the node has booted since
	expect(t, w, replace(0, "new1"), operation.ExitOK, "replace `byId: ata-FAKE_SSD_S00101` with `byId: ata-FAKE_SSD_NEW1`")
	want := pvesim.OSD{ID: 0, Node: "pve1", Class: "fast", Serial: "NEW1", DBSerial: "S00103", Up: true, In: true, Encrypted: true}
	if have := osdOn(t, w, "NEW1"); have != want {
		t.Errorf("%+v, want %+v", have, want)
	}
	if _, meta, _ := w.Fake.RunCommand(1, "ceph osd metadata 0 --format json", ""); !strings.Contains(meta, fmt.Sprint(60<<30)) {
		t.Errorf("the DB does not have 60 GiB: %s", meta)
	}
	if writes := w.Writes()[before:]; sent(writes, "osd out") >= 0 || len(filesBelow(w, 1, "quorate-osd")) > 0 {
		t.Errorf("the OSD was marked out, or its record is left: %v", writes)
	}
	expect(t, w, replace(0, "NEW1"), operation.ExitOK, "osd.0 is on the disk NEW1 already", "Nothing to change")
}

func TestTheDataMovesFirstIfItFits(t *testing.T) {
	for _, tt := range []struct {
		name, osds, disk string
		fill             float64
		says             string
		order            []string
		never            string
	}{
		{"room on the other OSD", twoOSDs, "", 0.3, "mark osd.0 out", []string{"osd out 0", "stop ceph-osd@0", "osd destroy 0", "zap"}, "add-noout"},
		{"no room", twoOSDs, "", 0.44, "other OSDs would be 88 % full", []string{"stop ceph-osd@0", "add-noout", "osd destroy 0", "zap"}, "osd out"},
		{"room on the new disk", oneOSD, "S00102", 0.6, "it gets another ID",
			[]string{"POST /nodes/pve1/ceph/osd", "osd out 0", "osd destroy 0", "zap", "udevadm trigger", "osd purge 0"}, "add-noout"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := smallCluster(t, 3, tt.osds)
			w.Fake.FillCeph(tt.fill)
			before := len(w.Writes())
			degraded := false
			start(t.Context(), t, w, replace(0, tt.disk), func(what string, _ bool) error {
				if strings.Contains(what, "osd destroy") {
					_, pgs, _ := w.Fake.RunCommand(2, "ceph pg dump pgs_brief --format json", "")
					degraded = strings.Contains(pgs, "degraded")
				}
				return nil
			}).must(t, operation.ExitOK, tt.says, "pull the old disk of pve1 (model FAKE SSD, serial number S00101)")
			writes := w.Writes()[before:]
			inThisOrder(t, writes, tt.order...)
			if sent(writes, tt.never) >= 0 || degraded != (tt.never == "osd out") {
				t.Errorf("copies were missing at the destruction: %t; sent %v", degraded, writes)
			}
		})
	}
}

func TestAReplacementIsRefusedBeforeItsFirstChange(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "SMALL", Bytes: 500e9})
	refused(t, w, replace(7, ""), "there is no osd.7")
	refused(t, w, replace(0, "S00202"), "pve1 has no disk S00202; its empty disks: /dev/sdc")
	refused(t, w, replace(0, "S00100"), "is not empty: it has the boot loader on /dev/sda1")
	refused(t, w, replace(0, "SMALL"), "the new disk has 500 GB, but the old OSD had 1000 GB")
	w.Fake.RunCommand(1, "pvesh set /cluster/ceph/flags/nodown --value 1", "")
	refused(t, w, replace(0, ""), "ceph osd unset nodown")
	w.Fake.RunCommand(1, "pvesh set /cluster/ceph/flags/nodown --value 0", "")
	must(t, w.Fake.CrashOSD(1, false))
	w.Fake.Advance(time.Minute)
	refused(t, w, replace(0, ""), "has 1 of the 2 complete copies that it needs on other OSDs")
	must(t, w.Fake.SetNodeDown(2, true))
	w.Fake.Advance(time.Minute)
	refused(t, w, replace(1, ""), "the OSD is on pve2, which is not online")
}

func TestASecondFaultStopsAReplacement(t *testing.T) {
	for _, tt := range []struct {
		name, osds, before string // the second OSD dies before this command
		silent             bool   // the OSD map still shows it as up
		never              string
		up                 bool // the old OSD afterwards
	}{
		{"while the data moves", twoOSDs, "safe-to-destroy", false, "osd destroy", true},
		{"before the OSD stops", oneOSD, "ceph tell", true, "stop ceph-osd", true},
		{"while the OSD stops", oneOSD, "stop ceph-osd@0", false, "osd destroy", true},
		{"before the disk is erased", oneOSD, "osd destroy", false, "zap", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := smallCluster(t, 3, tt.osds)
			second, died := osdOn(t, w, "S00201").ID, false
			start(t.Context(), t, w, replace(0, ""), func(what string, _ bool) error {
				if died || !strings.Contains(what, tt.before) {
					return nil
				}
				died = true
				if tt.silent {
					w.Fake.RunCommand(1, "pvesh set /cluster/ceph/flags/nodown --value 1", "")
					defer w.Fake.RunCommand(1, "pvesh set /cluster/ceph/flags/nodown --value 0", "")
				}
				return w.Fake.CrashOSD(second, true)
			}).must(t, operation.ExitPartial, fmt.Sprintf("osd.%d failed while this command ran", second))
			w.Fake.Advance(10 * time.Second)
			if old := osdOn(t, w, "S00101"); sent(w.Writes(), tt.never) >= 0 || old.Up != tt.up {
				t.Errorf("the old OSD is %+v after %v", old, w.Writes())
			}
		})
	}
}

func TestOSDsWithADeadDiskForTheirDBsGetANewOne(t *testing.T) {
	w := smallCluster(t, 3, "{byId: ata-FAKE_SSD_S00N01, db: /dev/sdd}, {byId: ata-FAKE_SSD_S00N02, db: /dev/sdd}")
	must(t, w.Fake.PullDisk(1, "S00103"))
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sde", Serial: "DB2"})
	for id := range 2 {
		expect(t, w, replace(id, ""), operation.ExitOK)
	}
	refused(t, w, replace(0, "S00101"), "serial number S00103) is not there; name a disk for the DB with --db-disk")
	withDB := func(id int, disk string) command {
		return func(ctx context.Context, s *provision.Session) (int, error) {
			return s.ReplaceOSD(ctx, &steps.OSDReplacement{ID: id, Disk: disk, DBDisk: "DB2"})
		}
	}
	expect(t, w, withDB(0, "S00101"), operation.ExitOK, "osd.1 is still down")
	expect(t, w, withDB(1, "S00102"), operation.ExitOK)
	for _, serial := range []string{"S00101", "S00102"} {
		if o := osdOn(t, w, serial); !o.Up || o.DBSerial != "DB2" {
			t.Errorf("%+v, want an OSD that is up, with its DB on DB2", o)
		}
	}
}

func TestADiskThatCannotBeErasedIsPulledInstead(t *testing.T) {
	w := smallCluster(t, 3, twoOSDs)
	must(t, w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdb", Fails: true}))
	expect(t, w, replace(0, "S00103"), operation.ExitPartial, "pull it (model FAKE SSD, serial number S00101) and run the command again")
	must(t, w.Fake.PullDisk(1, "S00101"))
	expect(t, w, replace(0, "S00103"), operation.ExitOK)
	if o := osdOn(t, w, "S00103"); o.ID != 0 || !o.Up {
		t.Errorf("%+v", o)
	}
}

func osdScenarios() []scenario {
	world := func(osds string, dead bool) func(*testing.T) *World {
		return func(t *testing.T) *World {
			w := smallCluster(t, 3, osds)
			if dead {
				must(t, w.Fake.CrashOSD(0, true))
			}
			return w
		}
	}
	return []scenario{
		{"DB on a partition", withDBOnPartition, replace(0, "S00102"), osdEnd},
		{"living OSD of two", world(twoOSDs, false), replace(0, "S00103"), osdEnd},
		{"dead OSD of two", world(twoOSDs, true), replace(0, "S00103"), osdEnd},
		{"living OSD of one", world(oneOSD, false), replace(0, "S00103"), osdEnd},
		{"dead OSD of one", world(oneOSD, true), replace(0, "S00103"), osdEnd},
	}
}

func TestKilledAnywhereAReplacementConverges(t *testing.T) {
	for _, s := range testkit.Sample(t, osdScenarios(), testkit.Effort()) {
		t.Run(s.name, func(t *testing.T) { proveKills(t, s) })
	}
}

func TestAFailedReadStopsAReplacement(t *testing.T) {
	for _, s := range testkit.Sample(t, osdScenarios(), 1) {
		t.Run(s.name, func(t *testing.T) { proveFailedReads(t, s, "stop ceph-osd", "osd destroy", "zap", "osd purge") })
	}
}
