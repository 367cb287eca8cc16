package provisionproof

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

// `provision apply` on machines and clusters that have a past.

func applyWith(change func(*provision.Session)) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		change(s)
		return s.Apply(ctx, nil)
	}
}

func plainApply(ctx context.Context, s *provision.Session) (int, error) { return s.Apply(ctx, nil) }

func TestTheOSDsOfAFormerClusterAreNotTakenForNewOnes(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, "{dev: /dev/sdb}", ""), pvesim.V93)
	for i := range 3 {
		w.Fake.SetForeignOSD(i+1, "/dev/sdb", i)
	}
	checked := applyWith(func(s *provision.Session) { s.Preflight = true })
	expect(t, w, checked, operation.ExitPreflight, "disk /dev/sdb of pve2 is not empty (osd.1 of another Ceph cluster)")
	refused(t, w, plainApply, "the disk is not empty (osd.0 of another Ceph cluster)")

	w.Spec = smallFile(t, pvesim.V93, 3, "{dev: /dev/sdb, wipe: true}", "")
	wipe := applyWith(func(s *provision.Session) { s.AllowWipe = true })
	expect(t, w, wipe, operation.ExitOK, "erase /dev/sdb (1000 GB FAKE SSD) and create an OSD on it", "3 OSDs, 3 up, 3 in")
	inThisOrder(t, w.Writes(), "zap", "udevadm trigger --settle /dev/sdb", "POST /nodes/pve1/ceph/osd")
	expect(t, w, wipe, operation.ExitOK, "Nothing to change")

	// A second-hand disk has the ID of an OSD of the same node.
	w.Fake.AddDisk(1, pvesim.Disk{Dev: "/dev/sdc", Serial: "USED"})
	w.Fake.SetForeignOSD(1, "/dev/sdc", 0)
	expect(t, w, wipe, operation.ExitOK, "Nothing to change")
	w.Spec = smallFile(t, pvesim.V93, 3, "{dev: /dev/sdb, wipe: true}, {dev: /dev/sdc}", "")
	refused(t, w, wipe, "pve1: cannot create an OSD on /dev/sdc", "osd.0 of another Ceph cluster")
}

func TestAWriteAfterAJoinSurvivesWorkersWithTheOldCSRFSecret(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	w.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/nodes/pve3/ceph/mon/*", Status: 401, Reason: "Permission denied - invalid csrf token", Times: 8})
	expect(t, w, plainApply, operation.ExitOK, "in quorum: pve1, pve2, pve3")
}

func TestDataThatMovesAfterApplyIsNoFailure(t *testing.T) {
	w := smallCluster(t, 3, oneOSD)
	w.Fake.SlowBackfill(5 * time.Hour)
	w.Spec = smallFile(t, pvesim.V93, 3, twoOSDs, "")
	expect(t, w, plainApply, operation.ExitOK, "all 33 are active, and data still moves: 33 active+remapped+backfilling")
	w.Spec.Spec.Ceph.Pools[0].PGNum = 64
	refused(t, w, plainApply, "cannot change pg_num of pool vms", "--accept recovery")
	expect(t, w, applyYes("--accept recovery"), operation.ExitOK, "all 65 are active")
	must(t, w.Fake.CrashOSD(0, false))
	w.Spec.Spec.HA.Watchdog = "iTCO_wdt"
	expect(t, w, plainApply, operation.ExitVerify, "65 of 65 are not active and clean")
}

func TestRepositoryLeaveChangesNoRepository(t *testing.T) {
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			w := machinesFor(t, smallFile(t, v, 3, oneOSD, ""), v)
			w.Spec.Spec.PVE.Repository = "leave"
			if v == pvesim.V84 {
				refused(t, w, plainApply, "no repository of this release is enabled")
			}
			repositories := func() (all string) {
				_, text, _ := w.Fake.RunCommand(2, "pvesh get /nodes/pve2/apt/repositories", "")
				for _, name := range []string{"ceph-squid-test", "debian/ceph-squid", `"test"`, `"no-subscription"`} {
					all += fmt.Sprint(name, strings.Count(text, name), " ")
				}
				return all
			}
			for i := 1; i <= 3; i++ {
				w.Fake.RunCommand(i, fmt.Sprintf("pvesh set /nodes/pve%d/apt/repositories --handle ceph-squid-test", i), "")
			}
			before := repositories()
			expect(t, w, plainApply, operation.ExitOK, "install Ceph squid")
			if after := repositories(); after != before || sent(w.Writes(), "no-subscription") >= 0 {
				t.Errorf("the repositories were %s, and are %s", before, after)
			}
		})
	}
}

func TestAPoolGetsTheFailureDomainRackOnlyWithRacks(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	w.Spec.Spec.Ceph.Pools[0].FailureDomain = "rack"
	refused(t, w, plainApply, "it needs 3 racks with OSDs, but there are 0")
	for i := range w.Spec.Spec.Nodes {
		w.Spec.Spec.Nodes[i].Rack = fmt.Sprint("r", i)
	}
	expect(t, w, plainApply, operation.ExitOK, "pve3: change the rack to r2")
	inThisOrder(t, w.Writes(), "crush move pve3 root=default rack=r2", "create-replicated replicated_rack default rack", "POST /nodes/pve1/ceph/pool")
	expect(t, w, plainApply, operation.ExitOK, "Nothing to change")

	// Racks that were made by hand count too.
	for i := range w.Spec.Spec.Nodes {
		w.Spec.Spec.Nodes[i].Rack = ""
	}
	w.Spec.Spec.Ceph.Pools[0].PGNum = 64
	expect(t, w, applyWith(func(s *provision.Session) { s.Preflight = true }), operation.ExitOK, "change pg_num")
}
