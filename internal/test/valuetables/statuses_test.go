package valuetables

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

func TestEachStatusOfAGuest(t *testing.T) {
	type row struct {
		problem   cluster.Code
		condition string // on the page
		isLost    bool   // with its node, so a drill refuses
	}
	runs := row{"", "running", true}
	faulted := row{cluster.VMStoppedByError, "stopped by an error", true}
	rows := map[string]row{
		"running":        runs,
		"finish-migrate": runs,
		"save-vm":        runs,
		"restore-vm":     runs,
		"colo":           runs,
		"stopped":        {cluster.GuestDown, "stopped", false},
		"shutdown":       {cluster.GuestDown, "stopped", false},
		"paused":         {"", "paused", true},
		"suspended":      {"", "suspended", true},
		"debug":          {"", "debug", true},
		"prelaunch":      {"", "prelaunch", true},
		"io-error":       faulted,
		"internal-error": faulted,
		"guest-panicked": faulted,
		"watchdog":       faulted,
		"inmigrate":      {cluster.GuestDown, "stopped", true},
		"postmigrate":    {"", "postmigrate", true},
		"unknown":        {"", "unknown", false},
		unlisted:         {cluster.NotRead, "unknown", true},
	}
	wantAllRows(t, rows, pve.GuestStatuses())

	l := newLab(t)
	vmids := map[string]int{}
	for status := range rows {
		vmids[status] = l.addGuest(false)
		l.Fake.Halt(vmids[status], status)
	}

	problems := l.verdict()
	conditions := map[int]string{}
	for _, c := range verdict.GuestConditions(l.State(), problems) {
		conditions[c.VMID] = c.Text
	}
	refusal := l.drillRefusal()

	for status, want := range rows {
		vmid := vmids[status]
		got := row{problemOf(problems, vmid).Code, conditions[vmid], strings.Contains(refusal, fmt.Sprintf("vm:%d ", vmid))}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", status, got, want)
		}
	}
}

func TestAVMThatOnlyABackupHasStartedIsOff(t *testing.T) {
	l := newLab(t)
	vmid := l.addGuest(false)
	l.Fake.KillGuest(vmid)
	l.Fake.StartForBackup(vmid)
	l.addTask("vzdump", vmid, "", 0)

	if p := problemOf(l.verdict(), vmid); p.Code != "" {
		t.Errorf("got the problem %q", p.Sentence())
	}
	if g, _ := l.State().Guest(vmid); g.Status != "prelaunch" || !g.IsOff() {
		t.Errorf("got %+v, want a guest that is off", g)
	}
}

func TestAVMThatAMigrationHasLeftIsAProblemWhenItsTaskHasEnded(t *testing.T) {
	l := newLab(t)
	vmid := l.addGuest(false)
	l.Fake.Halt(vmid, "postmigrate")
	l.Fake.SetLock(vmid, "migrate")
	task := l.addTask("qmigrate", vmid, "", 0)
	if p := problemOf(l.verdict(), vmid); p.Code != "" {
		t.Errorf("during the task: got the problem %q", p.Sentence())
	}

	if err := l.Fake.FinishTask(task, "migration problems"); err != nil {
		t.Fatal(err)
	}
	const want = "vm:1001 (g) does not run: a migration has ended, and has left it in the status postmigrate; " +
		"make sure that it runs on no other node or cluster before you resume or restart it"
	if got := problemOf(l.verdict(), vmid).Sentence(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The status is up to 10 s old, so it can be that of the source when the configuration is on the target.
func TestAVMThatArrivesWithItsOldStatusIsNoProblem(t *testing.T) {
	l := newLab(t)
	vmid := l.addGuest(false)
	l.Fake.Halt(vmid, "postmigrate")
	l.Fake.SetLock(vmid, "migrate")
	l.Fake.AddTask(1, "qmigrate", fmt.Sprint(vmid), "root@pam", "", 0, 0)

	if p := problemOf(l.verdict(), vmid); p.Code != "" {
		t.Errorf("got the problem %q", p.Sentence())
	}
}

// An exporter knows only the tasks of its own node.
func TestThePageOfATargetDoesNotJudgeAnArrivingVM(t *testing.T) {
	l := newLab(t)
	vmid := l.addGuest(false)
	l.Fake.Halt(vmid, "postmigrate")
	l.Fake.SetLock(vmid, "migrate")
	l.Fake.Advance(20 * time.Second)

	state := l.State()
	state.Locking = map[string]pve.LockingTasks{"pve3": {}}
	if p := problemOf(verdict.Problems(state), vmid); p.Code != "" {
		t.Errorf("got the problem %q", p.Sentence())
	}
}
