package shutdown

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// after calls do once, when the time has passed.
func (l *lab) after(d time.Duration, do func()) {
	due := l.Fake.Now().Add(d)
	done := false
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		if !done && !l.Fake.Now().Before(due) {
			done = true
			do()
		}
	}}
}

// endShutdownAt runs a shutdown until the power returns, in the round after an event.
func (l *lab) endShutdownAt(event string) {
	l.T.Helper()
	asked := false
	l.Cluster.Clock = steppingClock{l.Cluster.Clock, func() {
		if !asked && l.Reported(event) {
			asked = true
			l.request(request{})
		}
	}}
	if _, err := Run(l.T.Context(), l.Cluster, Shutdown{Here: "pve1"}); err == nil {
		l.T.Fatal("the shutdown was not ended")
	}
	l.Restart()
}

func TestStartUsesSSHIfTheAPIFailsItsWrites(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V84)
	l.switchOff()
	l.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/nodes/*/startall", Status: 503, Reason: "Service Unavailable"})
	l.Fake.Inject(pvesim.Rule{Method: "PUT", Path: "/cluster/ha/resources/*", Status: 503, Reason: "Service Unavailable"})
	l.Fake.Inject(pvesim.Rule{Method: "PUT", Path: "/cluster/ceph/flags/*", Status: 503, Reason: "Service Unavailable"})
	l.powerOn(1, 2, 3)
	if r, _ := l.timedStart(nil); !r.OK() {
		t.Error(r.Text())
	}
	l.asBefore()
}

func TestRequestThatFailsIsNoTryToStartAGuest(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	repairAPI := l.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/nodes/pve2/startall", Status: 503, Reason: "Service Unavailable"})
	repairSSH := l.Fake.Inject(pvesim.Rule{Node: 2, Command: "startall", CloseBefore: true})
	l.powerOn(1, 2, 3)
	l.after(7*time.Minute, func() {
		repairAPI()
		repairSSH()
	})
	if r, _ := l.timedStart(nil); !r.OK() {
		t.Error(r.Text())
	}
	l.asBefore()
}

func TestVMThatHasMissedTheShutdownIsNotKilledAfterItsEnd(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.IgnoreShutdown(200)
	l.endShutdownAt("shut down vm:200")
	l.Fake.HeedShutdown(200)
	at := l.watchStops(200)
	l.timedStart(nil)
	if stopped, did := at[200]; !did || stopped > time.Minute {
		t.Errorf("vm:200 has stopped after %v, and its task kills it after 3 minutes", at)
	}
	l.asBefore()
}

func TestGuestThatHangsDoesNotHoldTheLaterOnesForItsWholeTimeout(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.SetConfig(100, "startup", "order=1,down=600")
	l.Fake.IgnoreShutdown(100)
	l.endShutdownAt("shut down vm:100")
	var early, late bool
	l.after(2*time.Minute, func() { early = l.runs(101) })
	l.after(4*time.Minute, func() { late = l.runs(101) })
	l.timedStart(nil)
	if early || !late {
		t.Errorf("vm:101 runs after 2 minutes: %v, after 4 minutes: %v", early, late)
	}
	l.asBefore()
}

func TestBackupThatBeginsDuringTheShutdownIsCancelled(t *testing.T) {
	l := newShutdownLab(t, pvesim.V93)
	l.OnEvent("disarm HA", func() { l.Fake.AddTask(1, "vzdump", "110", "root@pam", "", 0, 0) })
	if r := l.switchOff(); !slices.Equal(r.Cancelled, []string{"vzdump 110 on pve1"}) {
		t.Errorf("cancelled: %q", r.Cancelled)
	}
}

func TestHAIsNotArmedWhileABackupLocksItsGuest(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.endShutdownAt("shut down vm:101")
	l.Fake.SetLock(110, "backup")
	backup := l.Fake.AddTask(1, "vzdump", "110", "root@pam", "", 0, 0)
	if _, err := Start(t.Context(), l.Cluster, StartOptions{}); err == nil || !strings.Contains(err.Error(), "until the backup of ct:110 (mail) has ended") {
		t.Fatal(err)
	}
	if err := l.Fake.FinishTask(backup, ""); err != nil {
		t.Fatal(err)
	}
	l.Fake.SetLock(110, "")
	l.timedStart(nil)
	l.asBefore()
}

// HA restarts a container that it moves.
func TestHAGuestThatIsOffForAMomentIsStartedToo(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Fake.KillGuest(110)
	l.switchOff()
	if r := l.boot(); r.Guests != 4 || !l.runs(110) {
		t.Errorf("ct:110 runs: %v\n%s", l.runs(110), r.Text())
	}
}

// A bootingSet has a node whose systemd has not reached pve-guests.service.
type bootingSet struct {
	nodes.Set
	node string
}

func (s bootingSet) Shell(node string) nodes.Shell {
	answers := map[string]string{"systemctl is-system-running": "starting\n", "systemctl is-active pve-guests.service": "inactive\n"}
	return shellFunc(func(ctx context.Context, c nodes.Command) (nodes.Output, error) {
		if answer, known := answers[c.String()]; known && node == s.node {
			return nodes.Output{Stdout: answer}, &nodes.CommandError{Node: node, Command: c.String(), Code: 1}
		}
		return s.Set.Shell(node).Run(ctx, c)
	})
}

func TestNodeThatStillBootsKeepsItsDropIn(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.switchOff()
	l.powerOn(1, 2, 3)
	l.Cluster.Nodes = bootingSet{l.Cluster.Nodes, "pve3"}
	l.timedStart(nil)
	if _, _, there := l.Fake.FileOf(3, startDropIn); !there {
		t.Fatal("pve3 would start vm:300, which was off")
	}
	l.Restart()
	if _, err := Resume(t.Context(), l.Cluster, "pve3"); err != nil {
		t.Fatal(err)
	}
	l.asBefore()
}

func TestGuestsThatABootWasAboutToStartRunAfterTheShutdown(t *testing.T) {
	testkit.Slow(t)
	l := newShutdownLab(t, pvesim.V93)
	l.Cluster.Nodes = bootingSet{l.Cluster.Nodes, "pve3"}
	l.switchOff()
	if r := l.boot(); !l.runs(300) {
		t.Errorf("vm:300 has \"Start at boot\", and does not run:\n%s", r.Text())
	}
}
