package operate

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func (l *lab) setNodeDown(node int, down bool) {
	l.t.Helper()
	if err := l.fake.SetNodeDown(node, down); err != nil {
		l.t.Fatal(err)
	}
	l.fake.Advance(time.Minute)
}

// leaveMigrationLock runs a maintenance of pve2 that fails, and leaves vm:200 as a migration that has ended with a status.
func (l *lab) leaveMigrationLock(status string) {
	l.t.Helper()
	repair := l.fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "migration aborted"})
	if _, err := l.EnableMaintenance(l.t.Context(), Maintenance{Node: "pve2"}); err == nil {
		l.t.Fatal("the migration has not failed")
	}
	repair()
	l.fake.Advance(time.Minute)
	l.fake.AddTask(2, "qmigrate", "200", "root@pam", status, 10*time.Second, time.Second)
	l.fake.KillGuest(200)
	l.fake.SetLock(200, "migrate")
	l.fake.Advance(time.Minute)
	l.start()
}

func TestMaintenanceStartsAGuestThatACrashHasLeftLocked(t *testing.T) {
	for _, enable := range []bool{true, false} {
		l := newLab(t, pvesim.V92)
		l.leaveMigrationLock("unexpected status")
		do := l.DisableMaintenance
		if enable {
			do = l.EnableMaintenance
		}
		if r, err := do(t.Context(), Maintenance{Node: "pve2"}); err != nil || !r.OK() {
			t.Errorf("enable %v: %v, %+v", enable, err, r)
		}
		l.wantRunning(200, true)
	}
}

// A migration to another cluster leaves such a lock.
func TestMaintenanceKeepsTheLockOfAMigrationThatHasNotFailed(t *testing.T) {
	for _, status := range []string{"OK", ""} {
		l := newLab(t, pvesim.V92)
		l.leaveMigrationLock(status)
		if r, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"}); err != nil || r.OK() || l.reported("unlock") {
			t.Errorf("status %q: %v, %+v", status, err, r)
		}
		l.wantRunning(200, false)
	}
}

func TestMaintenanceThatFailsRemovesTheLockOfItsMigration(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "unexpected status"})
	l.OnEvent = operatelab.OnFirst(l.OnEvent, "unexpected status", func() {
		l.fake.KillGuest(200)
		l.fake.SetLock(200, "migrate")
	})
	_, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2"})
	wantWords(t, fmt.Sprint(err), "unexpected status", "the lock of vm:200 (build) was removed", "pve2 is in maintenance mode")
	l.wantRunning(200, true)
}

func TestMaintenanceNamesAGuestThatHasGoneOffWithItsNode(t *testing.T) {
	l := newLab(t, pvesim.V92)
	m := Maintenance{Node: "pve2", Leave: []int{200}}
	if _, err := l.EnableMaintenance(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, true)
	l.setNodeDown(2, false)
	l.start()
	r, err := l.EnableMaintenance(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, r.Text(), "! vm:200 (build) ran before, and does not run on pve2 now")
}

func TestEndOfTheMaintenanceOfAnOfflineNodeRestoresWhatItCan(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.fake.AddNodeAffinity("licence", map[string]int{"pve2": 1}, true, "vm:101")
	if _, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2", Leave: []int{101, 200}}); err != nil {
		t.Fatal(err)
	}
	list, err := readGuestList(t.Context(), l.core(), "pve2")
	if err == nil {
		err = list.prepareReboot(t.Context(), l.state(), l.core().Log("test"))
	}
	if err != nil {
		t.Fatal(err)
	}
	l.fake.Advance(time.Minute)
	l.setNodeDown(2, true)
	r, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2", Force: true})
	if err != nil || r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	wantWords(t, r.Text(), "pve2 is offline", "! vm:101 (web) ran before", "when pve2 is back, run this command again")
	l.fake.Advance(5 * time.Minute)
	l.setNodeDown(2, false)
	l.fake.Advance(3 * time.Minute)
	l.wantRunning(101, true)
	l.start()
	if r, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"}); err != nil || !r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	l.wantRunning(200, true)
	l.wantNoSavedState()
}

func TestRebootDoesNotStartAnHAGuestThatIsOff(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.fake.SetConfig(101, "onboot", "1")
	if exit, _, stderr := l.fake.RunCommand(1, "pvesh set /cluster/ha/resources/vm:101 --state stopped", ""); exit != 0 {
		t.Fatal(stderr)
	}
	l.fake.Advance(2 * time.Minute)
	guests, err := offWithBoot(t.Context(), l.core(), l.state(), "pve2")
	if err != nil || len(guests) != 1 || guests[0].VMID != 101 {
		t.Errorf("%v, %v", guests, err)
	}
}

func TestNewMaintenanceKeepsTheGuestsOfOneThatWasEndedOffline(t *testing.T) {
	l := newLab(t, pvesim.V92)
	m := Maintenance{Node: "pve2", Leave: []int{200}, Force: true}
	if _, err := l.EnableMaintenance(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, true)
	if _, err := l.DisableMaintenance(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, false)
	l.fake.Advance(3 * time.Minute)
	l.start()
	r, err := l.EnableMaintenance(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	wantWords(t, r.Text(), "! vm:200 (build) ran before")
	if list, err := readGuestList(t.Context(), l.core(), "pve2"); err != nil || list.EndedOffline {
		t.Errorf("the new maintenance counts as ended: %v, %+v", err, list.maintenanceGuests)
	}
	if _, err := l.DisableMaintenance(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	l.wantRunning(200, true)
	l.wantNoSavedState()
}

func TestGuestThatWasUnlockedAndStartedStaysOffIfAPersonStopsIt(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "200", TaskStatus: "unexpected status"})
	l.OnEvent = operatelab.OnFirst(l.OnEvent, "unexpected status", func() {
		l.fake.KillGuest(200)
		l.fake.SetLock(200, "migrate")
	})
	if _, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2"}); err == nil {
		t.Fatal("the migration has not failed")
	}
	l.wantRunning(200, true)
	l.fake.KillGuest(200)
	if _, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"}); err != nil {
		t.Fatal(err)
	}
	l.wantRunning(200, false)
}

func TestGuestThatRunsAgainAfterARebootStaysOffIfAPersonStopsIt(t *testing.T) {
	l := newLab(t, pvesim.V92)
	m := Maintenance{Node: "pve2", Leave: []int{200}}
	if _, err := l.EnableMaintenance(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	l.setNodeDown(2, true)
	l.setNodeDown(2, false)
	l.fake.StartGuest(200)
	l.fake.Advance(time.Minute)
	l.wantRunning(200, true)
	l.start()
	if _, err := l.EnableMaintenance(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	l.fake.KillGuest(200)
	if _, err := l.DisableMaintenance(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	l.wantRunning(200, false)
}

// Before it moves the configuration, Proxmox VE writes the names into it that the local disks have on the target.
func TestMaintenanceKeepsTheLockOfAGuestWhoseDisksHaveChanged(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.leaveMigrationLock("unexpected status")
	l.fake.SetConfig(200, "scsi0", "local-lvm:vm-200-disk-1,size=32G")
	r, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"})
	if err != nil || r.OK() || !l.reported("vm:200 (build) stays locked") {
		t.Errorf("%v, %+v", err, r)
	}
	l.wantRunning(200, false)
}

func TestMaintenanceRemovesNoOtherLock(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.leaveMigrationLock("unexpected status")
	const newerThanTheList = `{"data":{"name":"build","status":"stopped","lock":"rollback"}}`
	l.fake.Inject(pvesim.Rule{Method: "GET", Path: "/nodes/pve2/qemu/200/status/current", Status: 200, Body: newerThanTheList})
	if _, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"}); err != nil || l.reported("unlock") {
		t.Errorf("%v; unlocked: %v", err, l.reported("unlock"))
	}
}
