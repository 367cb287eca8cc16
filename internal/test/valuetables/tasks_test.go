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

// A taskRow is what a type of task means for the verdict and for an operation.
type taskRow struct {
	explainsOff  bool // if it is the last task of a guest
	explainsLock bool // while it runs
	keepsNodeUp  bool // while it runs
}

func taskRows() map[string]taskRow {
	groups := map[taskRow]string{
		{true, true, true}: `qmshutdown qmstop qmsuspend qmrollback qmrestore qmigrate vzshutdown vzstop vzsuspend vzrollback vzrestore vzmigrate`,
		{false, true, true}: `qmstart qmresume qmreboot qmcreate qmdestroy qmclone qmconfig qmdelsnapshot qmmove qmpause qmreset qmsnapshot qmtemplate
			qmtunnel vzstart vzresume vzreboot vzcreate vzdestroy vzclone vzdelsnapshot vzmount vzmtunnel vzsnapshot vztemplate vzumount move_volume
			pull_file push_file resize hastart hastop hashutdown hamigrate startall stopall migrateall suspendall bulk-start bulk-shutdown bulk-migrate
			bulk-suspend ` + unlisted,
		{false, false, true}: `vzdump acmedeactivate acmenewcert acmerefresh acmeregister acmerenew acmerevoke acmeupdate auth-realm-sync
			auth-realm-sync-test cephcreatemds cephcreatemgr cephcreatemon cephcreateosd cephcreatepool cephdestroyfs cephdestroymds cephdestroymgr
			cephdestroymon cephdestroyosd cephdestroypool cephfscreate cephsetflags cephsetpool clustercreate clusterjoin dircreate dirremove diskinit
			download imgcopy imgdel lvmcreate lvmremove lvmthincreate lvmthinremove ociregistrypull pbs-download prunebackups reloadnetworkall srvreload
			srvrestart srvstart srvstop unknownimgdel wipedisk zfscreate zfsremove`,
		{false, false, false}: `vncproxy spiceproxy vncshell spiceshell termproxy aptupdate`,
	}

	rows := map[string]taskRow{}
	for row, types := range groups {
		for _, taskType := range strings.Fields(types) {
			rows[taskType] = row
		}
	}

	return rows
}

func TestEachTypeOfTaskThatHasEnded(t *testing.T) {
	rows := taskRows()
	wantAllRows(t, rows, pve.TaskTypes())

	l := newLab(t)
	vmids := map[string]int{}
	for taskType := range rows {
		vmids[taskType] = l.addGuest(pve.TaskType(taskType).GuestKind() == pve.KindContainer)
		l.addTask(taskType, vmids[taskType], "OK", 5*time.Minute)
		l.Fake.KillGuest(vmids[taskType])
	}

	problems := l.verdict()
	for taskType, want := range rows {
		if p := problemOf(problems, vmids[taskType]); (p.Code != cluster.GuestDown) != want.explainsOff {
			t.Errorf("after %s: got the problem %q", taskType, p.Code)
		}
	}
}

func TestEachTypeOfTaskThatRuns(t *testing.T) {
	l := newLab(t)
	vmid := l.addGuest(false)
	l.Fake.SetLock(vmid, "snapshot")
	l.Fake.Advance(20 * time.Second)
	state := l.State()

	for taskType, want := range taskRows() {
		var running pve.LockingTasks
		running.Add(pve.TaskType(taskType))
		state.Locking = map[string]pve.LockingTasks{"pve3": running}
		if p := problemOf(verdict.Of(state).Risks, vmid); (p.Code != cluster.GuestLockLeftOver) != want.explainsLock {
			t.Errorf("during %s: got the risk %q", taskType, p.Code)
		}

		task := l.addTask(taskType, vmid, "", 0)
		l.Fake.Advance(10 * time.Second) // the other nodes get the list
		reasons, err := l.Cluster.TaskReasons(t.Context(), state, "pve3", nil)
		if err != nil || (len(reasons) > 0) != want.keepsNodeUp {
			t.Errorf("during %s: the reasons to keep its node up are %q, %v", taskType, reasons.Texts(), err)
		}
		if err := l.Fake.FinishTask(task, "OK"); err != nil {
			t.Fatal(err)
		}
	}
}

func TestEachResultOfATask(t *testing.T) {
	type row struct {
		shutdownExplainsOff bool
		startHasFailed      bool // so that an operation names the error
	}
	rows := map[string]row{
		"OK":                                     {true, false},
		"WARNINGS: 2":                            {true, false},
		"unexpected status":                      {false, true},
		"unable to get last line from task log":  {false, true},
		"VM quit/powerdown failed - got timeout": {true, true},
		"VM quit/powerdown failed":               {true, true},
		"container did not stop":                 {true, true},
		"VM 100 already running":                 {false, false},
		"VM is locked (migrate)":                 {false, true},
		unlisted:                                 {false, true},
	}

	l := newLab(t)
	shutDown, started := map[string]int{}, map[string]int{}
	played := map[pve.TaskResult]bool{pve.TaskRuns: true} // by TestEachTypeOfTaskThatRuns
	for result := range rows {
		played[pve.ResultOf(result)] = true
		shutDown[result] = l.addGuest(false)
		started[result] = l.addGuest(false)
		l.addTask("qmshutdown", shutDown[result], result, 5*time.Minute)
		l.addTask("qmstart", started[result], result, 5*time.Minute)
		l.Fake.KillGuest(shutDown[result])
	}
	for result := pve.TaskFailed; result <= pve.TaskFoundMigrationLock; result++ {
		if !played[result] {
			t.Errorf("the test has no row with the result %d", result)
		}
	}

	problems := l.verdict()
	for result, want := range rows {
		got := row{problemOf(problems, shutDown[result]).Code == "", l.Cluster.WhyNotStarted(t.Context(), started[result], "pve3") != ""}
		if got != want {
			t.Errorf("%q: got %+v, want %+v", result, got, want)
		}
	}
}

func TestTheOldCopyOfAGuestInAnotherClusterIsNotMissed(t *testing.T) {
	for _, tt := range []struct {
		name      string
		migration string
		boots     bool
		want      cluster.Code
	}{
		{name: "it has moved", migration: "OK"},
		{name: "a boot tries to start it", migration: "OK", boots: true},
		{name: "its migration has failed", migration: "migration aborted", boots: true, want: cluster.GuestDown},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t)
			vmid := l.addGuest(false)
			l.addTask("qmigrate", vmid, tt.migration, 8*time.Minute)
			l.Fake.KillGuest(vmid)
			l.Fake.SetLock(vmid, "migrate")
			if tt.boots {
				l.addTask("qmstart", vmid, "VM is locked (migrate)", 5*time.Minute)
			}

			p := problemOf(l.verdict(), vmid)
			if p.Code != tt.want {
				t.Errorf("got the problem %q, want %q", p.Sentence(), tt.want)
			}
			if text := p.Sentence() + l.migrateRefusal(vmid); strings.Contains(text, fmt.Sprintf("unlock %d", vmid)) {
				t.Errorf("a text advises to unlock it: %s", text)
			}
		})
	}
}
