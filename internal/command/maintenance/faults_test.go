package maintenance

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func (l *lab) setNodeDown(node int, down bool) {
	l.T.Helper()
	if err := l.Fake.SetNodeDown(node, down); err != nil {
		l.T.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
}

// leaveMigrationLock runs a maintenance of pve2 that fails, and leaves vm:200 as a migration that has ended with a status.
func (l *lab) leaveMigrationLock(status string) {
	l.T.Helper()
	repair := l.Fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "migration aborted"})
	if _, err := Enable(l.T.Context(), l.Cluster, Request{Node: "pve2"}); err == nil {
		l.T.Fatal("the migration has not failed")
	}
	repair()
	l.Fake.Advance(time.Minute)
	l.Fake.AddTask(2, "qmigrate", "200", "root@pam", status, 10*time.Second, time.Second)
	l.Fake.KillGuest(200)
	l.Fake.SetLock(200, "migrate")
	l.Fake.Advance(time.Minute)
	l.Restart()
}

func TestMaintenanceStartsAGuestThatACrashHasLeftLocked(t *testing.T) {
	testkit.Slow(t)
	for _, enable := range []bool{true, false} {
		l := newLab(t, pvesim.V93)
		l.leaveMigrationLock("unexpected status")
		do := Disable
		if enable {
			do = Enable
		}
		if r, err := do(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil || !r.OK() {
			t.Errorf("enable %v: %v, %+v", enable, err, r)
		}
		l.WantRunning(200, true)
	}
}

// A migration to another cluster leaves such a lock.
func TestMaintenanceKeepsTheLockOfAMigrationThatHasNotFailed(t *testing.T) {
	testkit.Slow(t)
	for _, status := range []string{"OK", ""} {
		l := newLab(t, pvesim.V93)
		l.leaveMigrationLock(status)
		if r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil || r.OK() || l.Reported("unlock") {
			t.Errorf("status %q: %v, %+v", status, err, r)
		}
		l.WantRunning(200, false)
	}
}

// Such a migration also fails if only its last steps do, when the guest already runs in the other cluster.
func TestMaintenanceKeepsTheLockOfAFailedMigrationToAnotherCluster(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.leaveMigrationLock("migration aborted")
	task := l.Fake.AddTask(2, "qmigrate", "200", "root@pam", "", 0, 0)
	logErr := l.Fake.LogTask(task, "2026-01-05 10:00:00 remote: started tunnel worker 'UPID:far1:1:1:1:qmtunnel:200:root@pam!move:'")
	if err := errors.Join(logErr, l.Fake.FinishTask(task, "migration problems")); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)

	r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"})
	if err != nil || r.OK() || l.Reported("unlock") || !l.Reported("another cluster") {
		t.Errorf("%v, %+v", err, r)
	}
	l.WantRunning(200, false)
}

func TestMaintenanceThatFailsRemovesTheLockOfItsMigration(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "unexpected status"})
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "unexpected status", func() {
		l.Fake.KillGuest(200)
		l.Fake.SetLock(200, "migrate")
	})
	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
	operatelab.WantWords(t, fmt.Sprint(err), "unexpected status", "the lock of vm:200 (build) was removed", "pve2 is in maintenance mode")
	l.WantRunning(200, true)
}

func TestMaintenanceNamesAGuestThatHasGoneOffWithItsNode(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	m := Request{Node: "pve2", Leave: []int{200}}
	if _, err := l.enableWithoutStop(m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, true)
	l.setNodeDown(2, false)
	l.Restart()
	r, err := l.enableWithoutStop(m)
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, r.Text(), "! vm:200 (build) ran before, and does not run on pve2 now")
}

func TestEndOfTheMaintenanceOfAnOfflineNodeRestoresWhatItCan(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.AddNodeAffinity("licence", map[string]int{"pve2": 1}, true, "vm:101")
	if _, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2", Leave: []int{101, 200}}); err != nil {
		t.Fatal(err)
	}
	list, err := ReadGuestList(t.Context(), l.Cluster, "pve2")
	if err == nil {
		_, err = list.PrepareReboot(t.Context(), l.State(), l.Cluster.Log("test"))
	}
	if err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(time.Minute)
	l.setNodeDown(2, true)
	r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2", Force: true})
	if err != nil || r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	operatelab.WantWords(t, r.Text(), "pve2 is offline", "! vm:101 (web) ran before", "when pve2 is back, run this command again")
	l.Fake.Advance(5 * time.Minute)
	l.setNodeDown(2, false)
	l.Fake.Advance(3 * time.Minute)
	l.WantRunning(101, true)
	l.Restart()
	if r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil || !r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	l.WantRunning(200, true)
	l.WantNoSavedState()
}

func TestRebootDoesNotStartAnHAGuestThatIsOff(t *testing.T) {
	l := newLab(t, pvesim.V93)
	l.Fake.SetConfig(101, "onboot", "1")
	if exit, _, stderr := l.Fake.RunCommand(1, "pvesh set /cluster/ha/resources/vm:101 --state stopped", ""); exit != 0 {
		t.Fatal(stderr)
	}
	l.Fake.Advance(2 * time.Minute)
	guests, err := stoppedOnBootGuests(t.Context(), l.Cluster, l.State(), "pve2")
	if err != nil || len(guests) != 1 || guests[0].VMID != 101 {
		t.Errorf("%v, %v", guests, err)
	}
}

func TestNewMaintenanceKeepsTheGuestsOfOneThatWasEndedOffline(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	m := Request{Node: "pve2", Leave: []int{200}, Force: true}
	if _, err := l.enableWithoutStop(m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, true)
	if _, err := Disable(t.Context(), l.Cluster, m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, false)
	l.Fake.Advance(3 * time.Minute)
	l.Restart()
	r, err := l.enableWithoutStop(m)
	if err != nil {
		t.Fatal(err)
	}
	operatelab.WantWords(t, r.Text(), "! vm:200 (build) ran before")
	if list, err := ReadGuestList(t.Context(), l.Cluster, "pve2"); err != nil || list.EndedOffline {
		t.Errorf("the new maintenance counts as ended: %v, %+v", err, list.maintenanceGuests)
	}
	if _, err := Disable(t.Context(), l.Cluster, m); err != nil {
		t.Fatal(err)
	}
	l.WantRunning(200, true)
	l.WantNoSavedState()
}

func TestGuestThatWasUnlockedAndStartedStaysOffIfAPersonStopsIt(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "unexpected status"})
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "unexpected status", func() {
		l.Fake.KillGuest(200)
		l.Fake.SetLock(200, "migrate")
	})
	if _, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"}); err == nil {
		t.Fatal("the migration has not failed")
	}
	l.WantRunning(200, true)
	l.Fake.KillGuest(200)
	if _, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil {
		t.Fatal(err)
	}
	l.WantRunning(200, false)
}

func TestGuestThatRunsAgainAfterARebootStaysOffIfAPersonStopsIt(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	m := Request{Node: "pve2", Leave: []int{200}}
	if _, err := l.enableWithoutStop(m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, true)
	l.setNodeDown(2, false)
	l.Fake.StartGuest(200)
	l.Fake.Advance(time.Minute)
	l.WantRunning(200, true)
	l.Restart()
	if _, err := l.enableWithoutStop(m); err != nil {
		t.Fatal(err)
	}
	l.Fake.KillGuest(200)
	if _, err := Disable(t.Context(), l.Cluster, m); err != nil {
		t.Fatal(err)
	}
	l.WantRunning(200, false)
}

// Before it moves the configuration, Proxmox VE writes the names into it that the local disks have on the target.
func TestMaintenanceKeepsTheLockOfAGuestWhoseDisksHaveChanged(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.leaveMigrationLock("unexpected status")
	l.Fake.SetConfig(200, "scsi0", "local-lvm:vm-200-disk-1,size=32G")
	r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"})
	if err != nil || r.OK() || !l.Reported("vm:200 (build) stays locked") {
		t.Errorf("%v, %+v", err, r)
	}
	l.WantRunning(200, false)
}

func TestMaintenanceRemovesNoOtherLock(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.leaveMigrationLock("unexpected status")
	const newerThanTheList = `{"data":{"name":"build","status":"stopped","lock":"rollback"}}`
	l.Fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve2/qemu/200/status/current", Status: 200, Body: newerThanTheList})
	if _, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil || l.Reported("unlock") {
		t.Errorf("%v; unlocked: %v", err, l.Reported("unlock"))
	}
}

func TestAnUnlockedGuestIsStartedOrNamedAfterAFailedRead(t *testing.T) {
	testkit.Slow(t)
	for _, failures := range []int{1, 100} {
		l := newLab(t, pvesim.V93)
		l.leaveMigrationLock("unexpected status")
		list, err := ReadGuestList(t.Context(), l.Cluster, "pve2")
		if err != nil {
			t.Fatal(err)
		}
		l.Fake.Inject(pvesim.Rule{Command: "boot_id", Times: failures, Status: 1, Reason: "Input/output error"})
		err = list.afterFailedMove(t.Context(), errors.New("migration aborted"), l.Cluster.Log("test"))
		operatelab.WantWords(t, err.Error(), "the lock of vm:200 (build) was removed")
		l.WantRunning(200, failures == 1)
		if warned := l.Reported("Input/output error"); warned != (failures > 1) {
			t.Errorf("%d failures: warned: %t", failures, warned)
		}
	}
}
