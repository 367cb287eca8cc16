package operate

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestMaintenanceGivesUpOnAMigrationThatKeepsFailing(t *testing.T) {
	for _, back := range []bool{false, true} {
		l := newLab(t, pvesim.V92)
		do := l.EnableMaintenance
		if back { // without such a rule, the HA manager tries only once
			l.fake.AddNodeAffinity("prefers2", map[string]int{"pve1": 1, "pve2": 2, "pve3": 1}, false, "vm:101")
			if _, err := do(t.Context(), Maintenance{Node: "pve2"}); err != nil {
				t.Fatal(err)
			}
			do = l.DisableMaintenance
		}
		l.fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "101", TaskStatus: "migration aborted"})
		began := l.Clock.Now()
		_, err := do(t.Context(), Maintenance{Node: "pve2"})
		if took := l.Clock.Now().Sub(began); ExitCode(err, nil) != 5 || took > 5*time.Minute {
			t.Fatalf("back %v: %v, after %s", back, err, took)
		}
		wantWords(t, err.Error(), "the migration of vm:101 (web) from pve", "has failed 3 times: migration aborted")
	}
}

func TestMaintenanceGivesUpIfNothingMoves(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.OnEvent = operatelab.OnFirst(l.OnEvent, "put the node into maintenance mode", func() { l.fake.SetLock(200, "migrate") })
	_, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2"})
	wantWords(t, fmt.Sprint(err), "no guest has moved for 10m0s", "vm:200 (migrate)", "pve2 is in maintenance mode")
}

func TestMaintenanceNamesAGuestThatDoesNotRunOnItsNewNode(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.OnEvent = operatelab.OnFirst(l.OnEvent, "2 of 2 guests moved", func() { l.fake.RunCommand(3, "qm stop 200 --skiplock 1", "") })
	r, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2"})
	if err != nil || r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	wantWords(t, r.Text(), "! vm:200 (build) ran before, and does not run on pve3 now")
}

func TestTheEndOfAMaintenanceStartsOnlyWhatARebootHasStopped(t *testing.T) {
	for command, starts := range map[string]bool{"systemctl reboot": true, "qm stop 200 --skiplock 1": false} {
		l := newLab(t, pvesim.V92)
		if _, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve2", Leave: []int{200}}); err != nil {
			t.Fatal(err)
		}
		l.fake.RunCommand(2, command, "")
		l.fake.Advance(5 * time.Minute)
		l.wantRunning(200, false)
		l.start()
		r, err := l.DisableMaintenance(t.Context(), Maintenance{Node: "pve2"})
		if err != nil || r.OK() != starts {
			t.Errorf("after %s: %v, %+v", command, err, r)
		}
		l.wantRunning(200, starts)
		l.wantNoSavedState()
	}
}

func TestAResumedOperationWaitsForTheStartAfterAShutdown(t *testing.T) {
	l := newLab(t, pvesim.V92)
	const state = "/etc/pve/priv/quorate-shutdown.json"
	l.fake.RunCommand(1, "tee "+state, `{"began":"2026-01-01T00:00:00Z","nodes":["pve1"]}`)
	waited := false
	l.OnEvent = operatelab.OnFirst(l.OnEvent, "the cluster is shut down, or starts", func() {
		waited = len(l.writes()) == 0 && len(l.fake.Locks(1)) == 0
		l.fake.RunCommand(1, "rm -f "+state, "")
	})
	l.Job = operation.Job{ID: "a", AtBoot: true, Resumed: true}
	if _, err := l.EnableMaintenance(t.Context(), Maintenance{Node: "pve3"}); err != nil || !waited {
		t.Errorf("%v; waited without the lock: %v", err, waited)
	}
}
