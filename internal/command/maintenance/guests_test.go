package maintenance

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestMaintenanceGivesUpOnAMigrationThatKeepsFailing(t *testing.T) {
	testkit.Slow(t)
	for _, back := range []bool{false, true} {
		l := newLab(t, pvesim.V93)
		do := Enable
		if back { // without such a rule, the HA manager tries only once
			l.Fake.AddNodeAffinity("prefers2", map[string]int{"pve1": 1, "pve2": 2, "pve3": 1}, false, "vm:101")
			if _, err := do(t.Context(), l.Cluster, Request{Node: "pve2"}); err != nil {
				t.Fatal(err)
			}
			do = Disable
		}
		l.Fake.Inject(pvesim.Rule{TaskType: "qmigrate", TaskID: "101", TaskStatus: "migration aborted"})
		began := l.Cluster.Clock.Now()
		_, err := do(t.Context(), l.Cluster, Request{Node: "pve2"})
		if took := l.Cluster.Clock.Now().Sub(began); operation.ExitCode(err, nil) != 5 || took > 5*time.Minute {
			t.Fatalf("back %v: %v, after %s", back, err, took)
		}
		operatelab.WantWords(t, err.Error(), "the migration of vm:101 (web) from pve", "has failed 3 times: migration aborted")
	}
}

func TestMaintenanceGivesUpIfNothingMoves(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "put the node into maintenance mode", func() { l.Fake.SetLock(200, "migrate") })
	_, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
	operatelab.WantWords(t, fmt.Sprint(err), "no guest has moved for 10m0s", "vm:200 (build) is locked for a migration", "pve2 is in maintenance mode")
}

func TestMaintenanceNamesAGuestThatDoesNotRunOnItsNewNode(t *testing.T) {
	testkit.Slow(t)
	l := newLab(t, pvesim.V93)
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "2 of 2 guests moved", func() { l.Fake.RunCommand(3, "qm stop 200 --skiplock 1", "") })
	r, err := Enable(t.Context(), l.Cluster, Request{Node: "pve2"})
	if err != nil || r.OK() {
		t.Fatalf("%v, %+v", err, r)
	}
	operatelab.WantWords(t, r.Text(), "! vm:200 (build) ran before, and does not run on pve3 now")
}

func TestTheEndOfAMaintenanceStartsOnlyWhatARebootHasStopped(t *testing.T) {
	testkit.Slow(t)
	for command, starts := range map[string]bool{"systemctl reboot": true, "qm stop 200 --skiplock 1": false} {
		l := newLab(t, pvesim.V93)
		if _, err := l.enableWithoutStop(Request{Node: "pve2", Leave: []int{200}}); err != nil {
			t.Fatal(err)
		}
		l.Fake.RunCommand(2, command, "")
		l.Fake.Advance(5 * time.Minute)
		l.WantRunning(200, false)
		l.Restart()
		r, err := Disable(t.Context(), l.Cluster, Request{Node: "pve2"})
		if err != nil || r.OK() != starts {
			t.Errorf("after %s: %v, %+v", command, err, r)
		}
		l.WantRunning(200, starts)
		l.WantNoSavedState()
	}
}

func TestAResumedOperationWaitsForTheStartAfterAShutdown(t *testing.T) {
	l := newLab(t, pvesim.V93)
	const state = "/etc/pve/priv/quorate-shutdown.json"
	l.Fake.RunCommand(1, "tee "+state, `{"began":"2026-01-01T00:00:00Z","nodes":["pve1"]}`)
	waited := false
	l.Cluster.OnEvent = operatelab.OnFirst(l.Cluster.OnEvent, "the cluster is shut down, or starts", func() {
		waited = len(l.Writes()) == 0 && len(l.Fake.Locks(1)) == 0
		l.Fake.RunCommand(1, "rm -f "+state, "")
	})
	l.Cluster.Job = operation.Job{ID: "a", AtBoot: true, Resumed: true}
	if _, err := Enable(t.Context(), l.Cluster, Request{Node: "pve3"}); err != nil || !waited {
		t.Errorf("%v; waited without the lock: %v", err, waited)
	}
}

func TestGuestsToLeaveAreFoundByEachForm(t *testing.T) {
	l := newLab(t, pvesim.V93)
	for text, want := range map[string]int{"200": 200, "vm:200 (build)": 200, "qemu/101": 101, "build": 200, "999": 999, "ct:200": 0} {
		selector, err := pve.ParseGuestSelector(text)
		if err != nil {
			t.Fatal(err)
		}
		got, err := l.Cluster.VMIDs(t.Context(), []pve.GuestSelector{selector})
		if want == 0 && operation.ExitCode(err, nil) == operation.ExitUsage {
			continue
		}
		if err != nil || len(got) != 1 || got[0] != want {
			t.Errorf("%s: got %v, %v; want %d", text, got, err, want)
		}
	}
}

func TestAContainerThatAPersonCanHaveStoppedIsNotStranded(t *testing.T) {
	task := func(kind string, status pve.Text) pve.Task {
		return pve.Task{Type: pve.TaskType(kind), ID: "110", Status: status, EndTime: pve.Int{V: 1, Known: true}}
	}
	failed := task("vzmigrate", "migration problems")
	for newer, want := range map[pve.Task]bool{
		task("vzdump", "OK"):                 true,
		task("vzstart", "unexpected status"): true,
		task("vzstart", "OK"):                false,
		task("vzshutdown", "OK"):             false,
		task("vzmigrate", "OK"):              false,
		{Type: "vzmigrate", ID: "110"}:       false,
	} {
		if _, got := offSinceFailedMigration([]pve.Task{newer, failed}, 110); got != want {
			t.Errorf("after %s with the status %q: got %t", newer.Type, newer.Status, got)
		}
	}
}
